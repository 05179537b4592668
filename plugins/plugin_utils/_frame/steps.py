# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Translates the plan of each operation into the steps that a run prints, and that its digest covers. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER

from .approval import Change as Step

PlanResult = Mapping[str, Any]
"""What the task that makes a plan has registered."""


def _uncordons(plan: PlanResult) -> list[Step]:
    return [Step(CLUSTER, f"uncordon the node {name}") for name in plan["cordoned"]]


def _open_hooks(plan: PlanResult) -> Iterator[Step]:
    for host, resumed in plan["turns"]["resumed"].items():
        yield from (Step(CLUSTER, f"repeat the hook {hook} on {host}") for hook in resumed["hooks"])


def _reboot(plan: PlanResult) -> Iterator[Step]:
    yield from _open_hooks(plan)
    yield from _uncordons(plan)
    for host, updates in plan["updates"].items():
        yield Step(host, f"update {', '.join(sorted(updates))}, and reboot" if updates else "reboot")


def _upgrade(plan: PlanResult) -> Iterator[Step]:
    yield from _open_hooks(plan)
    for host, paths in plan.get("obsolete_snapshots", {}).items():
        yield from (Step(CLUSTER, f"delete the snapshot {path} on {host}") for path in paths)
    for host, change in plan.get("kube_vip", {}).items():
        lease = " and the default Lease" if change["default_times"] else ""
        yield Step(host, f"restart kube-vip with {change['image']}{lease}")
    if plan.get("network"):
        yield Step("pod network", plan["network"]["action"])
    for host, image in plan["etcd_images"].items():
        yield Step(host, f"restart etcd with {image}")
    for host in plan["etcd_hosts"]:
        yield Step(host, "upgrade etcd and the kubelet")
    for version in plan["path"]:
        yield Step(CLUSTER, f"upgrade the control planes to {version}")
    for host, new_release in plan["runtimes"].items():
        yield Step(host, f"upgrade the container runtime to {new_release}")
    for host, old_version in plan["kubelets"].items():
        yield Step(host, f"drain the node, and upgrade the kubelet from {old_version}")
    for protection in plan.get("protections", {}).values():
        yield from (Step(host, protection["action"]) for host in protection["hosts"])
    yield from _uncordons(plan)


def _certificates(plan: PlanResult) -> Iterator[Step]:
    if plan["rotates"]:
        yield Step(f"stage {plan['stage']} of the CA rotation", f"change {', '.join(sorted(plan['hosts']))}")
        return
    for host, renewal in plan["hosts"].items():
        if due := sorted(renewal["kubeadm"] + renewal["requests"] + renewal["kubelet"]):
            yield Step(host, f"renew {', '.join(due)}")
        if "certificates_pods" in renewal["groups"]:
            yield Step(host, "restart the pods that use former certificates")


def _encryption(plan: PlanResult) -> list[Step]:
    key = plan["options"]["target"].partition("-")[0]  # the rest of a new key's name is random
    return [Step(f"key {key}", stage) for stage in plan["stages"]]


def _remove_node(plan: PlanResult) -> list[Step]:
    return [Step(plan["node"], action) for action in plan["steps"]]


def _etcd_maintenance(plan: PlanResult) -> list[Step]:
    return [Step(member, "defragment") for member in plan["results"][-1]["defragmented"]]


def _reset(plan: PlanResult) -> list[Step]:
    return [Step(host, "reset the host") for host, host_plan in plan["hosts"].items() if host_plan["removed"]]


def _self_hosting(host_plan: PlanResult) -> list[str]:
    return list(host_plan["steps"])


def _take_over_etcd(host_plan: PlanResult) -> list[str]:
    return ["move etcd to a static pod"] if "stacked" in host_plan else []


FROM_RESULT: Mapping[str, Callable[[PlanResult], Iterable[Step]]] = {
    "upgrade": _upgrade,
    "reboot": _reboot,
    "certificates": _certificates,
    "encryption": _encryption,
    "remove_node": _remove_node,
    "etcd_maintenance": _etcd_maintenance,
    "reset": _reset,
}
"""By operation that registers one plan for all hosts, the function that returns its steps."""
FROM_RESULT_OF_HOST: Mapping[str, Callable[[PlanResult], Iterable[str]]] = {
    "self_hosting": _self_hosting,
    "take_over_etcd": _take_over_etcd,
}
"""By operation that registers a plan on each host, the function that returns the actions for this host."""
