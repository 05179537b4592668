# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of each operation in one form, from the result of its plan. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

from ..._subjects.manifest_steps import COMPARE
from .. import recover
from ..site import build
from .approval import Step

Made = Mapping[str, Any]

# The other groups of site.yml only complete these steps, or have hosts in each run.
_OF_HOSTS = {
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
}
_OF_CLUSTER = {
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


def of_site(plan: build.Plan, kept: Iterable[str] = ()) -> Iterator[Step]:
    """A repair does not prepare the hosts in ``kept``."""
    unprepared = {(host, "plan_prepare") for host in kept}
    for host, groups in sorted(plan.groups.items()):
        yield from (
            Step(host, text) for name, text in _OF_HOSTS.items() if name in groups and (host, name) not in unprepared
        )
        if (step := plan.steps[host]).action != phases.NOTHING and step.role != build.LOAD_BALANCER:
            yield Step(host, str(step), rebuilds=True)
        yield from (Step(CLUSTER, text) for name, text in _OF_CLUSTER.items() if name in groups)
    yield from (Step(host, change) for host, change in sorted(plan.backup_changes.items()))
    yield from (Step(host, change) for host, change in sorted(plan.renewal_changes.items()))
    if plan.has_network_objects and any("plan_network" in groups for groups in plan.groups.values()):
        # Only the API server can compare manifests, so each run applies them. The goal of the digest has their content.
        is_routine = bool(plan.network) and "applied" not in plan.network
        yield Step(CLUSTER, "apply the objects of the pod network where they differ", is_routine=is_routine)
    yield from (Step(CLUSTER, line) for line in (*plan.settings.lines(), *plan.coredns))
    yield from (Step(CLUSTER, "{action} the chart {namespace}/{name} {version}".format(**one)) for one in plan.charts)
    if plan.manifests.get("changes_charts"):
        yield Step(CLUSTER, "record which charts are installed only once")
    for manifest in plan.manifests.get("steps", ()):
        yield Step(CLUSTER, "{action} the manifest {name}".format(**manifest), is_routine=manifest["action"] == COMPARE)


def of_repair(made: recover.Recovery) -> Iterator[Step]:
    for one in made.actions:
        if one.kind not in (recover.BUILD, recover.SNAPSHOT):
            subject = CLUSTER if one.kind == recover.RESTORE else one.title.partition(" ")[0]
            yield Step(one.on if one.subject == one.on and subject != CLUSTER else subject, str(one), rebuilds=True)
    yield from of_site(made.after or build.Plan(), made.kept)


def _uncordons(made: Made) -> list[Step]:
    return [Step(CLUSTER, f"uncordon the node {name}") for name in made["cordoned"]]


def _open_hooks(made: Made) -> Iterator[Step]:
    for host, resumed in made["turns"]["resumed"].items():
        yield from (Step(CLUSTER, f"repeat the hook {hook} on {host}") for hook in resumed["hooks"])


def _reboot(made: Made) -> Iterator[Step]:
    yield from _open_hooks(made)
    yield from _uncordons(made)
    for host, updates in made["updates"].items():
        yield Step(host, f"update {', '.join(sorted(updates))}, and reboot" if updates else "reboot")


def _upgrade(made: Made) -> Iterator[Step]:
    yield from _open_hooks(made)
    for host, paths in made.get("obsolete_snapshots", {}).items():
        yield from (Step(CLUSTER, f"delete the snapshot {path} on {host}") for path in paths)
    for host, change in made.get("kube_vip", {}).items():
        lease = " and the default Lease" if change["default_times"] else ""
        yield Step(host, f"restart kube-vip with {change['image']}{lease}")
    if made.get("network"):
        yield Step("pod network", made["network"]["action"])
    yield from (Step(host, f"restart etcd with {image}") for host, image in made["etcd_images"].items())
    yield from (Step(host, "upgrade etcd and the kubelet") for host in made["etcd_hosts"])
    yield from (Step(CLUSTER, f"upgrade the control planes to {version}") for version in made["path"])
    yield from (Step(host, f"upgrade the container runtime to {new}") for host, new in made["runtimes"].items())
    yield from (Step(host, f"drain the node, and upgrade the kubelet {old}") for host, old in made["kubelets"].items())
    yield from _uncordons(made)


def _certificates(made: Made) -> Iterator[Step]:
    if made["rotates"]:
        yield Step(f"stage {made['stage']} of the CA rotation", f"change {', '.join(sorted(made['hosts']))}")
    for host, one in () if made["rotates"] else made["hosts"].items():
        if due := sorted(one["kubeadm"] + one["requests"] + one["kubelet"]):
            yield Step(host, f"renew {', '.join(due)}")
        if "certificates_pods" in one["groups"]:
            yield Step(host, "restart the pods that use former certificates")


def _encryption(made: Made) -> Iterator[Step]:
    key = made["options"]["target"].partition("-")[0]  # the rest of a new key's name is random
    return (Step(f"key {key}", stage) for stage in made["stages"])


OF_RESULT: Mapping[str, Callable[[Made], Iterable[Step]]] = {
    "upgrade": _upgrade,
    "reboot": _reboot,
    "certificates": _certificates,
    "encryption": _encryption,
    "remove_node": lambda made: (Step(made["node"], step) for step in made["steps"]),
    "etcd_maintenance": lambda made: (Step(name, "defragment") for name in made["results"][-1]["defragmented"]),
    "reset": lambda made: (Step(host, "reset the host") for host, one in made["hosts"].items() if one["removed"]),
}
OF_EACH_HOST: Mapping[str, Callable[[Made], Iterable[str]]] = {
    "self_hosting": lambda made: made["steps"],
    "take_over_etcd": lambda made: ["move etcd to a static pod"] * ("stacked" in made),
}
