# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the newer releases of Calico need, and what they no longer do. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some

from ..._state.findings import FAIL, Finding
from ..._state.observation import Observation
from .rollout import numbers

# Sources: GOAMD64 in Calico's lib.Makefile, and the release notes of v3.32.0.
_NEEDS_X86_64_V2 = (3, 31)
_WITHOUT_ADMIN_POLICIES = (3, 32)
_CODE = "NetworkPolicyIgnored"
_ADMIN_POLICIES = "admin network policies"


def can_object(network: Mapping[str, Any], nodes: Mapping[str, Observation]) -> bool:
    """Return whether ``check`` can find anything. Otherwise, nobody has to read the release from its manifest."""
    has_old_processors = any(node.machine.get("lacking_cpu_flags") for node in nodes.values())
    return has_old_processors or network.get("admin_policies", []) != []


def check(
    release: str, running: str, network: Mapping[str, Any], nodes: Mapping[str, Observation]
) -> Iterator[Finding]:
    """Find what breaks if these nodes get this release. ``running`` is empty if the cluster has none."""
    for host, node in sorted(nodes.items()):
        gets_it = numbers(release) != numbers(running) or not node.is_member
        if gets_it and numbers(release) >= _NEEDS_X86_64_V2 and (lacking := node.machine.get("lacking_cpu_flags")):
            found, expected = f"one without {', '.join(lacking)}", f"x86-64-v2, which Calico {release} needs"
            action = "Give the virtual machine a newer processor model, such as host, or use a Calico before 3.31."
            yield Finding(FAIL, Problem(host, "processor", found, expected, action, "CPUFeatures"))
    policies = network.get("admin_policies", [])
    if policies != [] and () < numbers(running) < _WITHOUT_ADMIN_POLICIES <= numbers(release):
        found, expected = some(policies or ()), f"none, because Calico {release} does not enforce them"
        action = (
            "Replace them with GlobalNetworkPolicy objects of Calico, and delete them. "
            "After the upgrade, you can use ClusterNetworkPolicy objects."
        )
        if policies is None:
            found, action = "no answer of the API", "Run the same command again."
        yield Finding(FAIL, Problem(CLUSTER, _ADMIN_POLICIES, found, expected, action, _CODE))


def ignored_policies(network: Mapping[str, Any]) -> list[Problem]:
    """Return the problem that the running release does not enforce some existing policies."""
    release, policies = network.get("release", ""), network.get("admin_policies")
    if not policies or numbers(release) < _WITHOUT_ADMIN_POLICIES:
        return []
    found = f"{some(policies)}, which Calico {release} ignores"
    action = "They block no traffic. Replace them with ClusterNetworkPolicy objects, and delete them."
    return [Problem(CLUSTER, _ADMIN_POLICIES, found, "none", action, _CODE)]
