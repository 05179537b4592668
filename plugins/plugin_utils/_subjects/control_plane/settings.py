# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changed settings of a running cluster: what differs from the inventory, and what the run does about it. Pure.

Only settings that the inventory names or takes back are compared. All others stay as the cluster has them.
The folder ``changed_settings`` has the parts. Other files use them through this one.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import Difference

from ..._state.observation import Observation
from .additions import Additions
from .changed_settings import control_planes, kubelets
from .changed_settings.checks import by_hand, fixed, lost_encryption, other_version, rejected_flags, unapplied
from .changed_settings.cluster_configuration import PLACES, flags, new_flags, with_sections
from .changed_settings.decision import KUBE_PROXY, KUBEADM_CONFIG, KUBELET_CONFIG, Decision
from .changed_settings.fields import changes, combined, kubelet_changes, without
from .changed_settings.request import Removed, Request
from .changed_settings.yaml_text import damage, dump, load

__all__ = [
    "KUBEADM_CONFIG",
    "KUBELET_CONFIG",
    "PLACES",
    "Decision",
    "Removed",
    "by_hand",
    "changes",
    "combined",
    "damage",
    "decide",
    "dump",
    "fixed",
    "flags",
    "kubelet_changes",
    "load",
    "lost_encryption",
    "new_flags",
    "rejected_flags",
    "unapplied",
    "with_sections",
]


def decide(
    variables: Mapping[str, Any],
    version: versions.Version,
    recorded: Mapping[str, Any],
    nodes: Mapping[str, Observation],
    patches: Mapping[str, Mapping[str, Any]],
    etcd_endpoints: list[str],
    *,
    complete: bool = True,
    of_nodes: Mapping[str, Mapping[str, Any]] | None = None,
    removed: Removed | None = None,
    files: Mapping[str, str] | None = None,
    added: Additions | None = None,
    repairs: bool = False,
) -> Decision:
    """Compare the inventory with the cluster and its nodes.

    Args:
        variables: see ``Inventory.applied``.
        version: of Kubernetes.
        recorded: see ``cluster_facts.cluster_settings``.
        nodes: the existing nodes in this run, by host.
        patches: ``cluster_patches`` by host.
        etcd_endpoints: those of an external etcd that this run uses; otherwise empty.
        complete: the run has all control planes.
        of_nodes: ``cluster_node_kubelet_configuration`` by host.
        removed: what the inventory no longer has.
        files: by path, the digests of the files that the inventory has for the control planes.
        added: the patches and flags that nodes get.
        repairs: the run gives no kubelet a default that it lacks.
    """
    request = Request(
        variables=variables,
        version=version,
        recorded=recorded,
        nodes=nodes,
        patches=patches,
        etcd_endpoints=etcd_endpoints,
        complete=complete,
        of_nodes=of_nodes or {},
        removed=removed or Removed(),
        files=files or {},
        added=added or Additions(),
        repairs=repairs,
    )
    decision = Decision()
    control_planes.decide(decision, request)
    decision.refusals += other_version(version, decision.cluster) or rejected_flags(version, nodes.values())
    kubelets.decide(decision, request)
    if complete:  # its pods restart on all nodes
        _decide_kube_proxy(decision, request)
    return decision


def _decide_kube_proxy(decision: Decision, request: Request) -> None:
    named, before = request.variables["cluster_kube_proxy_configuration"], load(request.recorded.get("kube_proxy", ""))
    if not before or not (named or request.removed.kube_proxy):
        return
    rest, removed = without(before, request.removed.kube_proxy, "kube-proxy ")
    differences = [*changes(before, named, "kube-proxy "), *removed]
    if request.recorded["restarts"]:
        differences.append(Difference("kube-proxy", "started before its configuration changed", "a restart"))
    if differences:
        decision.add(KUBE_PROXY, differences)
        decision.kube_proxy = dump(combined(rest, named))
