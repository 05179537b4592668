# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes whose bridge has the pod range of a former Node object. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some

from .observation import Observation

CODE = "StalePodRange"

# Other networks have their own pools of addresses. A bridge that is left on their nodes has no effect.
_ACTIONS = {
    "bridge": "Run recover.yml, which restarts its pods with new addresses.",
    "flannel": "Reboot this host.",
}


def stale(network: str, observations: Mapping[str, Observation], nodes: Mapping[str, Any]) -> Iterator[Problem]:
    """Yield a problem for each node whose bridge has a subnet outside of the pod range of its Node object."""
    if network not in _ACTIONS:
        return
    for host, observation in observations.items():
        assigned = nodes.get(observation.node_name, {}).get("pod_cidr")
        if not observation.has_run or not assigned:
            continue
        used = [subnet for subnet in observation.machine.get("bridge_subnets", ()) if _is_outside(subnet, assigned)]
        if not used:
            continue
        action = f"No pod starts here, and other nodes do not reach those that run. {_ACTIONS[network]}"
        yield Problem(host, "range of the pod bridge", some(used), f"{assigned}, as in its Node object", action, CODE)


def _is_outside(subnet: str, assigned: str) -> bool:
    """Compare subnets of one family only. With dual stack, only the range of the first family is known."""
    used, pod_range = ipaddress.ip_network(subnet), ipaddress.ip_network(assigned)
    return used.version == pod_range.version and not used.overlaps(pod_range)
