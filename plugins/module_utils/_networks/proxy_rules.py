# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each mode of kube-proxy has in the kernel of a node.

kube-proxy removes nothing between ipvs and iptables, and ignores errors otherwise. Its option --cleanup would also
remove the rules that serve, and the IPVS entries of other programs.
"""

from __future__ import annotations

import functools
import os
import re
from collections.abc import Callable, Collection, Iterator

from .._common import wait
from .._common.changes import Change, ChangeFailed
from .._common.files import find_program
from .._system import netlink
from .._system.commands import Runner, output_of
from . import iptables

_LINK = "kube-ipvs0"
# kube-router's sets also begin with KUBE-.
_SETS = re.compile(r"KUBE-(6-)?(LOOP-BACK|CLUSTER-IP|EXTERNAL-IP|LOAD-BALANCER|NODE-PORT|HEALTH-CHECK-NODE|IPVS-IPS)")
# Both modes replace this chain in one step.
_WRITTEN = {"iptables": r"-A KUBE-SERVICES .*-j KUBE-NODEPORTS", "ipvs": r"-A KUBE-SERVICES .*KUBE-(6-)?CLUSTER-IP"}


def are_written(run: Runner, mode: str) -> bool:
    if mode == "nftables":
        return any(tables())
    return any(re.search(_WRITTEN[mode], saved) for _tool, saved in _saved(run))


def of_other_modes(run: Runner, mode: str, node_ports: Callable[[], Collection[tuple[str, int]]]) -> Iterator[Change]:
    """Yield the changes that remove what the other modes have left.

    Their order matters: rules refer to sets, and the link shows which IPVS entries are the cluster's.
    """
    if mode != "nftables":
        yield from tables()
    yield from rules(run, functools.partial(iptables.of_other_modes, mode=mode))
    if mode != "ipvs":
        yield from sets()
    if mode != "ipvs" and os.path.exists(f"/sys/class/net/{_LINK}"):
        output, ports = output_of(run, "ip", "-oneline", "address", "show", "dev", _LINK), node_ports()
        addresses = {*re.findall(r" inet6? ([^/]+)", output)}
        for server, delete in netlink.virtual_servers().items():
            if server.address in addresses or (server.protocol, server.port) in ports:
                yield Change(
                    f"IPVS entry {server.protocol} {server.address} port {server.port}", "there", "removed", delete
                )
        yield Change(f"link {_LINK}", "there", "removed", lambda: _change(run, "ip", "link", "delete", _LINK))


def rules(run: Runner, select: Callable[[str], str]) -> Iterator[Change]:
    """Yield the removal of the rules of iptables that a function such as ``iptables.of_policies`` selects."""
    for tool, saved in _saved(run):
        if removal := select(saved):
            argv = (f"{tool}-restore", "--noflush", "--wait=10")
            remove = functools.partial(_change, run, *argv, data=removal)
            yield Change(f"rules of {tool}", iptables.names(removal), "", remove)


def tables(other_tables: Collection[str] = (), *, of_proxy: bool = True) -> Iterator[Change]:
    for name, delete in netlink.tables().items():
        if name in other_tables or (of_proxy and name in ("ip kube-proxy", "ip6 kube-proxy")):
            yield Change(f"table {name} of nftables", "there", "removed", delete)


def sets(other_patterns: Collection[str] = (), *, of_proxy: bool = True) -> Iterator[Change]:
    for name, delete in netlink.sets().items():
        if (of_proxy and _SETS.match(name)) or any(re.fullmatch(pattern, name) for pattern in other_patterns):
            yield Change(f"ipset {name}", "there", "removed", functools.partial(_destroy_set, name, delete))


def _destroy_set(name: str, delete: netlink.Delete) -> None:
    """Destroy an ipset, in several attempts: with nftables, the kernel releases the sets of deleted rules later."""

    def error_number() -> int:
        try:
            delete()
        except OSError as error:
            return error.errno or -1
        return 0

    if number := wait.result(error_number, 5, done=lambda number: not number):
        raise ChangeFailed(
            f"ipset {name}: found the kernel's error {number}, expected its removal [CommandFailed]. "
            "Remove your rules that use this set."
        )


def _saved(run: Runner) -> Iterator[tuple[str, str]]:
    """Yield each variant of iptables with its saved rules. kube-proxy can use another variant than the host."""
    variants = [tool for tool in iptables.VARIANTS if find_program(f"{tool}-save")]
    for tool in variants or iptables.FAMILIES:
        if program := find_program(f"{tool}-save"):
            yield tool, run([program])[1]


def _change(run: Runner, *argv: str, data: str | None = None) -> None:
    output_of(run, *argv, data=data)
