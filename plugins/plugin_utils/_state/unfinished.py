# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The work that a run has begun and not finished, with the command that continues it. Pure.

It follows from the cluster alone. With fewer hosts, less is found.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._host import endpoint_use, self_hosted
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import published_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import agents
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from . import conflicts, split_brain
from .observation import Observation
from .split_brain import Looks

RESTORE, SELF_HOSTED, CA_ROTATION, TAKEOVER = "restore", "self_hosted", "ca_rotation", "takeover"
UPGRADE, ENDPOINT, KEY_ROTATION, DRAIN = "upgrade", "endpoint", "key_rotation", "drain"
HOOK, NETWORK = "hook", "network"
_KUBESPRAY_ETCD = "/etc/ssl/etcd/"


@dataclass(frozen=True)
class Unfinished:
    """One kind of work, what shows it, and the playbook and variables that continue it."""

    name: str
    problems: tuple[Problem, ...]
    playbook: str
    variables: Mapping[str, Any] = field(default_factory=dict)


def unfinished(looks: Looks, endpoint: str = "") -> list[Unfinished]:
    """All unfinished work, the most urgent first.

    Args:
        looks: the hosts that answer.
        endpoint: that of the inventory, if known. A host that has missed a move looks like the first one of a move.
    """
    if restore := [*_restore(looks)]:
        return restore  # the hosts show two clusters, or half of one
    cluster = next(iter(conflicts.showing_cluster(looks).values()), Observation("", ""))
    return [
        *_self_hosted(looks),
        *_ca_rotation(looks),
        *_takeover(looks, cluster),
        *network_upgrade(cluster),
        *_upgrade(looks, cluster),
        *_endpoint(looks, cluster, endpoint),
        *_key_rotation(looks),
        *_hooks(cluster),
        *_drain(looks, cluster),
    ]


def _work(name: str, subject: str, found: str, code: str, playbook: str, **variables: str) -> Unfinished:
    action = f"Run {playbook}.yml{''.join(f' -e {key}={value}' for key, value in variables.items())}."
    return Unfinished(name, (Problem(CLUSTER, subject, found, "a finished one", action, code),), playbook, variables)


def network_upgrade(cluster: Observation) -> list[Unfinished]:
    """The DaemonSet of the pod network is paused, because not all nodes have passed with its release."""
    digests = (last.get("digest", "") for last in cluster.releases.get("revisions", {}).values())
    if cluster.network.get("paused") or any(digest.startswith(agents.PAUSED_DIGEST) for digest in digests):
        return [_work(NETWORK, "pod network", "an unfinished upgrade", agents.CODE, "upgrade", upgrade_network="true")]
    return []


def _restore(looks: Looks) -> Iterator[Unfinished]:
    if problems := split_brain.problems(looks):
        record, variables = split_brain.unfinished(looks), {"recover_apply": "true"} if split_brain.stale(looks) else {}
        yield Unfinished(RESTORE, tuple(problems), "recover", split_brain.continuation(record) if record else variables)


def _self_hosted(looks: Looks) -> Iterator[Unfinished]:
    if any(look.self_hosted for look in looks.values()):
        yield Unfinished(SELF_HOSTED, (self_hosted.problem(),), "self_hosting", {"self_hosting_state": "static_pods"})


def _ca_rotation(looks: Looks) -> Iterator[Unfinished]:
    if problems := conflicts.unfinished_ca(looks):
        signers = [looks[problem.host] for problem in problems]
        # A control plane keeps the new CA apart until it signs with it.
        new = {look.kubelet.get("next_ca") for look in signers} - {None} or {look.ca for look in signers}
        former = {ca for look in signers for ca in (look.ca, *look.kubelet.get("other_cas", ()))} - new
        variables = {"certificates_rotate_ca": pki.cluster_id(former.pop())} if len(former) == 1 else {}
        yield Unfinished(CA_ROTATION, tuple(problems), "certificates", variables)
        return
    # The last stage ends on the workers.
    planes = [look for look in looks.values() if look.control_plane]
    trusted = {ca for look in planes for ca in (look.ca, *look.kubelet.get("other_cas", ()))}
    for host, look in sorted(looks.items()):
        if look.ca in trusted and len(former := {*look.kubelet.get("other_cas", ())} - trusted) == 1:
            shown = ("replacement of the CA", f"the former CA on {host}", "UnfinishedCA")
            yield _work(CA_ROTATION, *shown, "certificates", certificates_rotate_ca=pki.cluster_id(former.pop()))
            return


def _takeover(looks: Looks, cluster: Observation) -> Iterator[Unfinished]:
    units = {host: look.kubelet_unit for host, look in sorted(looks.items()) if look.identity}
    confirmation = pki.cluster_id(cluster.ca) if cluster.ca else ""
    left = [host for host, unit in units.items() if "kubespray" in unit]
    if left and any(unit.get("reads_flags") for unit in units.values()):
        found = f"the kubelet of kubespray on {some(left)}"
        yield _work(TAKEOVER, "takeover", found, "KubeletUnit", "site", take_over_confirm=confirmation)
    elif cluster.etcd_record.get("files", {}).get("caFile", "").startswith(_KUBESPRAY_ETCD) and (
        moved := [host for host in units if looks[host].etcd.flags]
    ):
        found = f"a pod of etcd on {some(moved)}, and an external etcd in kubeadm-config"
        yield _work(TAKEOVER, "takeover", found, "EtcdTakeOver", "take_over_etcd", take_over_confirm=confirmation)


def _upgrade(looks: Looks, cluster: Observation) -> Iterator[Unfinished]:
    parts = {**cluster.versions.get("control_planes", {}), "kubeadm-config": cluster.versions.get("recorded")}
    ahead = [*parts.values(), *(look.etcd.kubernetes for look in looks.values())]
    target = max(filter(None, map(versions.find, ahead)), default=None)
    # Older kubelets are supported, and usual in a cluster that was taken over. Only upgrades leave such snapshots.
    if any(look.etcd.snapshots for look in looks.values()):
        parts |= {f"the kubelet of {name}": node["kubelet"] for name, node in cluster.nodes.items() if node["ready"]}
        parts["kube-proxy"] = cluster.versions.get("kube_proxy")
    if target and (late := [name for name, text in parts.items() if (versions.find(text) or target) < target]):
        subject, found = f"upgrade to {target}", f"an older version for {some(late)}"
        yield _work(UPGRADE, subject, found, "VersionSkew", "upgrade", cluster_kubernetes_version=str(target))


def _endpoint(looks: Looks, cluster: Observation, wanted: str) -> Iterator[Unfinished]:
    """A move changes all kubeconfigs of one host after the other, and kubeadm-config last."""
    configuration = cluster.settings.get("cluster")
    if not configuration:
        return
    recorded = published_endpoint.recorded(str(configuration))
    for host, look in sorted(looks.items()):
        servers, own = look.endpoint_use.get("servers", {}), look.control_plane.get("server", "")
        server = servers.get(constants.ADMIN_CONF, own)
        used = server.removeprefix("https://")
        # Other installers let admin.conf use the host's own API server, as a kubelet may.
        is_other = own and endpoint_use.targets({constants.KUBELET_CONF: server}, recorded, own)
        if is_other and not endpoint_use.targets(servers, used, own):
            subject, found = "change of the endpoint", f"{used} on {host}, and {recorded or 'none'} in kubeadm-config"
            target = recorded if wanted and wanted == recorded else used
            yield _work(ENDPOINT, subject, found, "StaleEndpoint", "site", cluster_endpoint_confirm=target)
            return


def _key_rotation(looks: Looks) -> Iterator[Unfinished]:
    rings = [look.security.keyring for look in looks.values()]
    labels = sorted({label for ring in rings if ring.in_use for label in ring.labels})
    if len(labels) > 1:
        shown = (KEY_ROTATION, "change of the encryption key", f"the keys {some(labels)}", "EncryptionIncomplete")
        lacks_flag = any(ring.configuration == "" for ring in rings)
        yield _work(*shown, "site") if lacks_flag else _work(*shown, "encryption", encryption_action="rewrite")


def _hooks(cluster: Observation) -> Iterator[Unfinished]:
    if found := open_hooks(cluster):
        name, problems = min(found), tuple(open_hook(name, *one) for name, one in found.items())
        playbook = found[name][0]
        yield Unfinished(HOOK, problems, playbook, {"remove_node_name": name} if playbook == "remove_node" else {})


def open_hooks(cluster: Observation) -> dict[str, tuple[str, str]]:
    """By node, the operation and its next hook."""
    found = {name: node.get("hook", "").partition(":")[::2] for name, node in sorted(cluster.nodes.items())}
    return {name: one for name, one in found.items() if one[0] in ("upgrade", "reboot", "remove_node")}


def open_hook(name: str, operation: str, hook: str) -> Problem:
    if hook == "probe":
        action = (
            f"Repair the node, and run {operation}.yml for it. To leave it cordoned and go on without it, run "
            f"`kubectl annotate node {name} {constants.OPEN_HOOK}- {constants.DRAINED}-`."
        )
        return Problem(f"node {name}", "probe pod", "a failure in the last run", "a working pod", action, "OpenHook")
    action = (
        f"Run {operation}.yml for this node, which repeats it. "
        f"To give the hook up, run `kubectl annotate node {name} {constants.OPEN_HOOK}-`."
    )
    return Problem(f"node {name}", f"hook {hook}", "one that has not succeeded", "none", action, "OpenHook")


def _drain(looks: Looks, cluster: Observation) -> Iterator[Unfinished]:
    if names := cordoned(cluster):
        # A removal has got as far as the reset.
        is_reset = cluster.ca and any(look.node_name in names and not look.ca for look in looks.values())
        yield Unfinished(DRAIN, tuple(map(left_cordoned, names)), "recover" if is_reset else "reboot")


def cordoned(cluster: Observation) -> list[str]:
    """Names of the nodes that a run has cordoned. It was interrupted, or it still works on them."""
    return sorted(name for name, node in cluster.nodes.items() if node.get("drained"))


def left_cordoned(name: str) -> Problem:
    action = (
        "If no other run is working on this node, uncordon it and remove the run's mark: "
        f"`kubectl uncordon {name}; kubectl annotate node {name} {constants.DRAINED}-`."
    )
    return Problem(f"node {name}", "scheduling", "cordoned by a run", "schedulable", action, "CordonedNode")
