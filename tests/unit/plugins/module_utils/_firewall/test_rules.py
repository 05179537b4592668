# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands for firewalld and ufw change only the rules of the collection."""

from __future__ import annotations

from collections.abc import Sequence

from ansible_collections.kubeadm.ha.plugins.module_utils._firewall import firewalld, ufw
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall.request import Edit, Request


def zone(name: str, **settings: str) -> str:
    return "\n  ".join([name, *(f"{key}: {value}" for key, value in settings.items()), "rich rules: \n\n"])


def edit(request: Request, runtime: str, permanent: str | None = None, owned: Sequence[str] = ()) -> Edit:
    listings = {"runtime": runtime, "permanent": runtime if permanent is None else permanent}
    scopes = {scope: firewalld.parse(zone("trusted", target="ACCEPT") + text) for scope, text in listings.items()}
    return firewalld.edit(scopes, "public", request, owned)


def at_runtime(found: Edit) -> list[str]:
    return [" ".join(command[1:]) for command in found.commands if "--permanent" not in command]


def test_ports_of_the_user_stay_when_firewalld_merges_ranges() -> None:
    opened = edit(Request(ports=["30000-32767/tcp"]), zone("public (active)", ports="30080/tcp"))
    closed = edit(Request(), zone("public (active)", ports="30000-32767/tcp"), owned=opened.after)
    assert at_runtime(closed) == ["--zone=public --remove-port=30000-30079/tcp --remove-port=30081-32767/tcp"]
    assert closed.after == []


def test_rule_of_the_user_in_one_configuration_is_completed_and_stays() -> None:
    request = Request(ports=["1/tcp", "3/tcp"])
    found = edit(request, zone("public", ports="1/tcp"), zone("public", ports="3/tcp"))
    assert at_runtime(found) == ["--zone=public --add-port=3/tcp"]
    assert found.after == ["permanent public port 1/tcp"]


def test_ports_open_in_the_zones_in_which_other_hosts_arrive() -> None:
    zones = (
        zone("public") + zone("work", interfaces="eth1") + zone("home", sources="192.0.2.0/24 ipset:x", forward="no")
    )
    request = Request(ports=["1/tcp"], interfaces=["eth1"], address="192.0.2.1", pod_interface="cni0")
    assert at_runtime(edit(request, zones)) == [
        "--zone=home --add-forward",
        "--zone=home --add-interface=cni0",
        "--zone=home --add-port=1/tcp",
        "--zone=work --add-port=1/tcp",
    ]


def test_subnet_stays_in_the_zone_that_the_user_chose() -> None:
    found = edit(Request(subnets=["10.244.0.0/16", "10.96.0.0/12"]), zone("public", sources="10.244.0.0/16"))
    assert at_runtime(found) == ["--zone=trusted --add-source=10.96.0.0/12"]


def test_ufw_keeps_rules_of_the_user_that_it_would_replace() -> None:
    added = (
        "Added user rules (see 'ufw status' for running firewall):\n"
        "ufw limit 1/tcp\nufw deny log 2/tcp comment 'mine'\nufw allow 3/tcp comment 'kubeadm.ha'\n"
        "ufw route allow to 10.244.0.0/16 comment 'kubeadm.ha'\n"
    )
    wanted = ufw.rules(Request(ports=["1/tcp", "2/tcp", "3/tcp", "4-5/udp"]), knows_vrrp=True)
    assert [" ".join(command) for command in ufw.edit(added, wanted).commands] == [
        "ufw allow 4:5/udp comment kubeadm.ha",
        "ufw route delete allow to 10.244.0.0/16",
    ]


def test_old_ufw_accepts_all_packets_of_the_other_load_balancer() -> None:
    assert ufw.rules(Request(vrrp_peers=["192.0.2.2"]), knows_vrrp=False) == {"allow from 192.0.2.2"}
