# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove one pod network from a node on which another one goes on working. Its agent has to have ended."""

from __future__ import annotations

import functools
import glob
import json
import os
from collections.abc import Iterator

from .._common import constants
from .._common.changes import Change
from .._system import mounts, systemd
from .._system.commands import Runner, output_of
from . import cilium_bpf, descriptions, iptables, leftovers, network_removal, proxy_rules

_BRIDGE_SERVICE = "bridge-network.service"
_BRIDGE_FILES = (f"/etc/systemd/system/{_BRIDGE_SERVICE}", "/opt/kubeadm-ha/bridge_network.py")
_ENFORCER_SETS = r"(inet6:)?(KUBE-(SRC|DST)-|kube-router-local-pods).*"
_CILIUM_TABLES = ("2004", "2005")  # its routes to the proxy for layer 7


def remove(run: Runner, name: str, subnet: str) -> list[Change]:
    """Remove the network with this value of ``cluster_network``, and return what has changed."""
    done = []
    for change in _changes(run, descriptions.OF_NODES[name], subnet):
        change.apply()  # before the next look, because the bridge's service would bring back what follows
        done.append(change)
    return done


def _changes(run: Runner, network: descriptions.Network, subnet: str) -> Iterator[Change]:
    if network == descriptions.BRIDGE:
        yield from _bridge_service(run)
    if network == descriptions.CILIUM:
        yield from cilium_bpf.removal(run)
        yield from _routing_rules(run)
    masquerade = subnet if network == descriptions.BRIDGE else ""
    yield from proxy_rules.rules(run, lambda saved: iptables.of_network(saved, network, masquerade))
    if "cni0" in network.bridges:
        yield from proxy_rules.rules(run, iptables.of_policies)
        yield from proxy_rules.sets([_ENFORCER_SETS], of_proxy=False)
    yield from proxy_rules.tables(network.tables, of_proxy=False)
    yield from proxy_rules.sets([network.ip_sets], of_proxy=False)
    for protocol in network.route_protocols:
        yield from routes(run, protocol, subnet)
    for link in leftovers.links(os.listdir("/sys/class/net"), (*network.interfaces, *network.bridges)):
        # The end of one interface of a pair takes the other one with it.
        if os.path.exists(f"/sys/class/net/{link}"):
            yield _command(run, f"link {link}", "ip", "link", "delete", link)
    if network == descriptions.CALICO:
        yield from ip_in_ip(run)
    yield from network_removal.files(run, [network])
    configurations = glob.glob(f"{constants.CNI_CONFIGURATIONS}/*")
    own = [path for path in configurations if descriptions.of_configuration(os.path.basename(path)) == network.name]
    for path in filter(os.path.exists, (*own, *network.leases)):
        yield Change(path, "there", "removed", functools.partial(mounts.remove, path))


def routes(run: Runner, protocol: str, subnet: str) -> Iterator[Change]:
    """Yield the removal of the routes that use no interface of a pod network.

    The others end with their interface, or belong to the network that stays. Calico's have the protocol ``boot``, too.
    """
    shown = json.loads(output_of(run, "ip", "-json", "route", "show", "root", subnet, "proto", protocol) or "[]")
    targets = [route["dst"] for route in shown if not leftovers.links([route.get("dev", "")])]
    if targets:
        commands = "".join(f"route delete {target} proto {protocol}\n" for target in targets)
        yield _command(run, f"routes into {subnet}, proto {protocol}", "ip", "-batch", "-", data=commands)


def ip_in_ip(run: Runner) -> Iterator[Change]:
    """Yield the change that turns Calico's tunnel off. The interface itself belongs to the kernel."""
    if os.path.exists("/sys/class/net/tunl0") and output_of(run, "ip", "link", "show", "up", "dev", "tunl0").strip():
        yield _command(run, "address of tunl0", "ip", "address", "flush", "dev", "tunl0")
        yield _command(run, "link tunl0", "ip", "link", "set", "tunl0", "down")


def _bridge_service(run: Runner) -> Iterator[Change]:
    if os.path.exists(_BRIDGE_FILES[0]):
        yield Change(_BRIDGE_SERVICE, "there", "removed", functools.partial(_remove_service, run))


def _remove_service(run: Runner) -> None:
    systemd.control(run, "disable", "--now", _BRIDGE_SERVICE)
    for path in reversed(_BRIDGE_FILES):
        mounts.remove(path)
    systemd.control(run, "daemon-reload")


def _routing_rules(run: Runner) -> Iterator[Change]:
    for table in _CILIUM_TABLES:
        if output_of(run, "ip", "rule", "show", "table", table).strip():
            yield _command(run, f"rules for the routing table {table}", "ip", "rule", "flush", "table", table)
            yield _command(run, f"routing table {table}", "ip", "route", "flush", "table", table)


def _command(run: Runner, subject: str, *argv: str, data: str | None = None) -> Change:
    def apply() -> None:
        output_of(run, *argv, data=data)

    return Change(subject, "there", "removed", apply)
