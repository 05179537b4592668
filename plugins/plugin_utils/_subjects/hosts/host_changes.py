# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of a host that stop its node, such as swap after a reboot, and another address from DHCP. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common import yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.machine import RESOLVER

from ..._input.machine_needs import OWN_ADDRESS
from ..._input.wanted import Wanted
from ..._state.node_registration import KEEP_ADDRESS, has_own_name, lost_address, restore_name
from ..._state.observation import Observation
from . import open_firewalls
from .machine_checks import check_firewall

_RESOLV_CONF = "/run/systemd/resolve/resolv.conf"


def check(wanted: Wanted, seen: Mapping[str, Observation | None]) -> list[Problem]:
    """What has changed on the hosts of nodes and etcd members since they joined.

    Args:
        wanted: the state that the user wants.
        seen: all hosts.
    """
    looks = {host: look for host, look in seen.items() if look and look.is_member}
    return [
        problem
        for host, look in sorted(looks.items())
        for problem in (
            *_swap(wanted, host, look),
            *_address(wanted, host, look),
            *_name(host, look),
            *_resolver(host, look),
        )
    ]


def since_last_run(wanted: Wanted, seen: Mapping[str, Observation | None]) -> list[Problem]:
    """Programs, services and files of control planes and etcd hosts that have changed since a run prepared them.

    If no API server answers, one of them can be the reason, for example after an upgrade of the system. Another reason
    is a firewall that blocks etcd.
    """
    problems = []
    for host in sorted(wanted.control_plane | wanted.etcd):
        look = seen.get(host)
        differences = (look.preparation or {}).get("differences", ()) if look else ()
        names = [name for name in differences if name.startswith("/") or name.endswith(".service")]
        if names:
            names.sort(key=lambda name: (name.startswith("/etc/"), name))
            action = (
                "An upgrade of the system can be the reason. See `journalctl -u kubelet` and the runtime's journal."
            )
            problems.append(Problem(host, "changes since the last run", some(names), "none", action, "ChangedHost"))
        if look and look.is_member:
            problems += _firewall(wanted, host, look)
    return problems


def since_preparation(look: Observation) -> list[str]:
    """The kernel settings and services of a host that have changed since a run prepared it, without files."""
    differences = (look.preparation or {}).get("differences", ())
    return [name for name in differences if re.fullmatch(r"swap|sysctl \S+|[\w-]+\.service", name)]


def _firewall(wanted: Wanted, host: str, look: Observation) -> list[Problem]:
    candidate = open_firewalls.candidate(wanted, host, look)
    return [finding.problem for finding in check_firewall(candidate, wanted.needs, is_new=False)]


def _swap(wanted: Wanted, host: str, look: Observation) -> Iterator[Problem]:
    devices = look.machine.get("swap", ())
    if devices and not wanted.needs.swap and not _runs_with_swap(look):
        action = "Run `swapoff --all` on this host. site.yml keeps swap off after a reboot."
        expected = "none, because the kubelet does not start with swap"
        yield Problem(host, "swap", ", ".join(devices), expected, action, "Swap")


def _runs_with_swap(look: Observation) -> bool:
    if look.kubelet.get("values", {}).get("fail-swap-on") == "false":
        return True
    try:
        return yaml_text.load(look.kubelet.get("configuration"), "kubelet").get("failSwapOn") is False
    except yaml_text.Malformed:
        return False


def _resolver(host: str, look: Observation) -> Iterator[Problem]:
    """The file of systemd-resolved in the kubelet's configuration. Without the service, a reboot removes it."""
    # The flag takes precedence. It can also be in the unit, or in /etc/default/kubelet.
    flag = "--resolv-conf" in look.kubelet.get("flags", "") or "resolv-conf" in look.kubelet.get("names", ())
    used = _RESOLV_CONF in look.kubelet.get("configuration", "") and not flag
    if used and RESOLVER not in look.machine.get("services", (RESOLVER,)):
        action = f"Run `systemctl enable --now {RESOLVER}`."
        expected = f"running, because no pod starts without {_RESOLV_CONF}"
        yield Problem(host, RESOLVER, "not running", expected, action, "Resolver")


def _name(host: str, look: Observation) -> Iterator[Problem]:
    """A new host name that cluster_node_name hides. Without it, ``conflicts.renamed`` refuses the run."""
    name = look.machine.get("hostname", "").lower()
    if name and look.identity == look.node_name != name and not has_own_name(look):
        expected = f"{look.identity}, with which the node joined"
        yield Problem(host, "host name", name, expected, restore_name(look.identity), "ChangedHostname")


def _address(wanted: Wanted, host: str, look: Observation) -> Iterator[Problem]:
    """A control plane or etcd host with another address. For workers, the run corrects the kubelet's ``--node-ip``."""
    lost = lost_address(look)
    if lost and host in wanted.control_plane | wanted.etcd and not wanted.needs.ignores(OWN_ADDRESS):
        found, expected = ", ".join(look.machine["addresses"]) or "none", f"{lost}, with which the host joined"
        yield Problem(host, "address", found, expected, KEEP_ADDRESS, "ChangedAddress")
