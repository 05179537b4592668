# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Translates the plan of each operation into the steps that a run prints, and that its digest covers. Pure."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

from .._operations.site import build, etcd_protection
from .._subjects.manifest_steps import COMPARE
from .approval import Change as Step

PlanResult = Mapping[str, Any]
"""What the task that makes a plan has registered."""

# By group into which the plan of site.yml puts hosts, what happens to them or to the cluster.
# The other groups of site.yml only complete these steps, or have hosts in each run.
_HOST_ACTIONS = {
    "plan_kubespray": "take over the kubelet",
    "plan_kubespray_proxy": "stop the proxy of kubespray",
    "plan_interrupted_packages": "complete the installation of packages",
    "plan_expired_keys": "renew the keys of repositories",
    "plan_firewall": "open the firewall",
    "plan_prepare": "prepare the host",
    "plan_local_proxy": "configure the node's proxy",
    "plan_images": "import images",
    "plan_etcd_endpoints": "restart the API server with other etcd endpoints",
    "plan_node_address": "correct the node's address",
    "plan_security_end": "apply the security profile",
    "plan_encryption_keys": "change the encryption keys",
    "plan_control_plane_settings": "change the control plane's settings",
    "plan_kubelet_settings": "change the kubelet's settings",
    "plan_node_endpoint": "change the endpoint",
    "plan_proxy_mode": "change the mode of kube-proxy",
    "plan_former_endpoint": "stop serving the former endpoint",
    "plan_former_proxy": "remove the node's proxy",
    "plan_labels": "change labels or taints",
    **etcd_protection.ACTIONS,
}
_CLUSTER_ACTIONS = {
    "plan_cluster_endpoint": "change the endpoint",
    "plan_cluster_proxy_mode": "change the mode of kube-proxy",
    "plan_dns": "spread cluster DNS",
    "plan_encryption": "write all Secrets again",
    "plan_etcd_client": "issue client certificates for etcd",
    "plan_kubelet_names": "record the names in the certificates of the kubelets",
    "plan_local_proxy_permissions": "give the proxies of the nodes their permissions",
    "plan_old_images": "delete images that are no longer needed",
    "plan_uncordon": "uncordon the nodes of an interrupted run",
}


def of_site(plan: build.Plan, unprepared_hosts: Collection[str] = ()) -> Iterator[Step]:
    """Yield the steps of site.yml. A repair names the hosts that it does not prepare."""
    for host, groups in sorted(plan.groups.items()):
        for group, action in _HOST_ACTIONS.items():
            is_skipped = group == "plan_prepare" and host in unprepared_hosts
            if group in groups and not is_skipped:
                yield Step(host, action)
        kubeadm_step = plan.steps[host]
        if kubeadm_step.action != phases.NOTHING and kubeadm_step.role != build.LOAD_BALANCER:
            yield Step(host, str(kubeadm_step), rebuilds=True)
        yield from (Step(CLUSTER, action) for group, action in _CLUSTER_ACTIONS.items() if group in groups)
    yield from (Step(host, change) for host, change in sorted(plan.backup_changes.items()))
    yield from (Step(host, change) for host, change in sorted(plan.renewal_changes.items()))
    if plan.has_network_objects and any("plan_network" in groups for groups in plan.groups.values()):
        # Only the API server can compare manifests, so each run applies them. The goal of the digest has their content.
        is_routine = bool(plan.network) and "applied" not in plan.network
        yield Step(CLUSTER, "apply the objects of the pod network where they differ", is_routine=is_routine)
    yield from (Step(CLUSTER, line) for line in (*plan.settings.lines(), *plan.coredns))
    yield from _charts_and_manifests(plan)


def _charts_and_manifests(plan: build.Plan) -> Iterator[Step]:
    for chart in plan.charts:
        yield Step(CLUSTER, "{action} the chart {namespace}/{name} {version}".format(**chart))
    if plan.manifests.get("changes_charts"):
        yield Step(CLUSTER, "record which charts are installed only once")
    for manifest in plan.manifests.get("steps", ()):
        yield Step(CLUSTER, "{action} the manifest {name}".format(**manifest), is_routine=manifest["action"] == COMPARE)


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
