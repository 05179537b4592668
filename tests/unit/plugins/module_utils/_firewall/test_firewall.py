# SPDX-License-Identifier: GPL-3.0-or-later
"""The ports that a firewall blocks for other hosts.

The files in fixtures/firewall are output of ``nft --json list ruleset`` (1.0.6) and ``iptables --list-rules`` (1.8.9).
They come from hosts with firewalld 1.3.3, ufw 0.36.2 and custom rules. The blocked ports were found with connections
from other hosts.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._firewall import firewall
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall.firewall import POD_TRAFFIC, VRRP, Packet

FIXTURES = Path(__file__).parents[3] / "fixtures" / "firewall"
PORTS = ("22/tcp", "2379/tcp", "2380/tcp", "6443/tcp", "10250/tcp", "30000/tcp", "8472/udp")
POLICY = "-P INPUT DROP\n"
API = Packet("host0", 6443)


def answer(monkeypatch: pytest.MonkeyPatch, *, iptables: str = "", nft: str = "") -> list[str]:
    """Let the programs show these rules. Returns the tables that are read with nft."""
    read = []

    def output(program: str, *arguments: str) -> str:
        if program != "nft":
            return {"iptables": iptables}.get(program, "")
        objects = json.loads(nft)["nftables"] if nft else []
        if arguments[-1] != "list tables":
            _list, _table, family, name = arguments[-1].split()
            read.append(f"{family} {name}")
            objects = [entry for entry in objects for one in entry.values() if one.get("table") == name]
        return json.dumps({"nftables": objects})

    monkeypatch.setattr(firewall, "_output", output)
    return read


@pytest.mark.parametrize(
    ("name", "closed"),
    [
        # Only 10.210.0.32 may connect to port 10250.
        ("ufw.rules", [POD_TRAFFIC, "30000/tcp", "8472/udp"]),
        ("firewalld.json", [POD_TRAFFIC, "30000/tcp", "8472/udp"]),
        ("nftables.json", [POD_TRAFFIC, "30000/tcp", "8472/udp"]),
        ("maps.json", ["2380/tcp", "30000/tcp", "8472/udp"]),
    ],
)
def test_blocked_ports_of_real_rules(name: str, closed: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    answer(monkeypatch, **{"iptables" if name.endswith(".rules") else "nft": (FIXTURES / name).read_text()})
    assert firewall.blocked(PORTS, "host0") == closed


@pytest.mark.parametrize("name", ["ufw.rules", "firewalld.json", "nftables.json"])
def test_firewalls_block_vrrp_by_default(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    answer(monkeypatch, **{"iptables" if name.endswith(".rules") else "nft": (FIXTURES / name).read_text()})
    assert firewall.blocked((), "host0", "host0") == [POD_TRAFFIC, VRRP]


@pytest.mark.parametrize("protocol", ["vrrp", 112])
def test_rules_name_vrrp_or_its_number(protocol: str | int) -> None:
    """Without /etc/protocols, programs print numbers."""
    packet = Packet("host0", 65535, "vrrp")
    chain = {"family": "inet", "table": "filter", "name": "input", "hook": "input", "policy": "drop"}
    test = {"match": {"op": "==", "left": {"meta": {"key": "l4proto"}}, "right": protocol}}
    rule = {"family": "inet", "table": "filter", "chain": "input", "expr": [test, {"accept": None}]}
    assert firewall.nft_blocks([{"chain": chain}, {"rule": rule}], packet) is False
    assert firewall.iptables_blocks(f"{POLICY}-A INPUT -p {protocol} -j ACCEPT\n", packet) is False
    assert firewall.iptables_blocks(f"{POLICY}-A INPUT -p tcp -j ACCEPT\n", packet) is True


def test_tables_that_grow_with_the_cluster_are_not_read(monkeypatch: pytest.MonkeyPatch) -> None:
    names = [("ip", "nat"), ("ip", "kube-proxy"), ("ip6", "filter"), ("ip", "filter"), ("inet", "firewalld")]
    tables = [{"table": {"family": family, "name": name}} for family, name in names]
    read = answer(monkeypatch, nft=json.dumps({"nftables": tables}))
    assert firewall.blocked(PORTS, "host0") == []
    assert read == ["ip filter", "inet firewalld"]


def test_rules_of_kube_proxy_do_not_open_a_firewall_for_pods() -> None:
    rules = (
        "-P FORWARD DROP\n-A FORWARD -j KUBE-FORWARD\n"
        "-A KUBE-FORWARD -m conntrack --ctstate INVALID -j DROP\n"
        '-A KUBE-FORWARD -m comment --comment "kubernetes forwarding rules" -m mark --mark 0x4000/0x4000 -j ACCEPT\n'
        "-A KUBE-FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n"
    )
    pods = Packet("host0", 65535, hook="forward")
    assert firewall.iptables_blocks(rules, pods) is True
    assert firewall.iptables_blocks(f"{rules}-A FORWARD -s 10.244.0.0/16 -j ACCEPT\n", pods) is False


@pytest.mark.parametrize(
    "rules",
    [
        "",
        "-P INPUT ACCEPT\n",
        f"{POLICY}-A INPUT -p tcp -j ACCEPT\n",
        "# Table `filter' contains incompatible base-chains, use 'nft' tool to list them.\n-P INPUT ACCEPT\n",
    ],
)
def test_rules_that_block_no_port(rules: str) -> None:
    assert firewall.iptables_blocks(rules, API) is False
    assert firewall.nft_blocks(firewall.nft_objects(""), API) is False


@pytest.mark.parametrize(
    ("rule", "is_blocked"),
    [
        ("-i lo -j ACCEPT", True),
        ("! -i lo -j ACCEPT", False),
        ("-i eth1 -j ACCEPT", True),
        ("-i host+ -j ACCEPT", False),
        ("-p udp -m udp --dport 6443 -j ACCEPT", True),
        ("-p tcp -m tcp ! --dport 6443 -j ACCEPT", True),
        ("-p tcp -m tcp --dport 6000:65535 -j ACCEPT", False),
        ('-s 192.0.2.0/24 -m comment --comment "all -j of them" -j ACCEPT', False),
        ("-m conntrack ! --ctstate NEW -j ACCEPT", True),
        ("-j LOG --log-prefix ACCEPT", True),
    ],
)
def test_unknown_conditions_count_as_open(rule: str, is_blocked: bool) -> None:
    assert firewall.iptables_blocks(f"{POLICY}-A INPUT {rule}\n", API) is is_blocked


def test_drop_for_some_packets_blocks_nothing() -> None:
    """kube-proxy and kubelets have such rules."""
    rules = "-P INPUT ACCEPT\n-A INPUT -j KUBE-FIREWALL\n-A KUBE-FIREWALL -m mark --mark 0x8000/0x8000 -j DROP\n"
    assert firewall.iptables_blocks(rules, API) is False
    assert firewall.iptables_blocks(f"{rules}-A INPUT -j REJECT --reject-with icmp-host-prohibited\n", API) is True
