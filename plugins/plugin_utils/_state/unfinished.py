# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the work that a run has begun and not finished, and the command that continues it. Pure.

It follows from the state of the cluster alone. If fewer hosts answer, less is found.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import published_endpoint, replacement
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import endpoint_use
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import agents
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import CODE as NETWORK_CHANGE_CODE
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import NetworkChange
from ansible_collections.kubeadm.ha.plugins.module_utils._node import self_hosted
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from .._input import hooks as hook_input
from . import conflicts, split_brain
from .observation import Observation
from .split_brain import Observations

RESTORE, SELF_HOSTED, CA_ROTATION, TAKEOVER = "restore", "self_hosted", "ca_rotation", "takeover"
UPGRADE, ENDPOINT, KEY_ROTATION, DRAIN = "upgrade", "endpoint", "key_rotation", "drain"
HOOK, NETWORK, REPLACEMENT, NETWORK_CHANGE = "hook", "network", "replacement", "network_change"
_KUBESPRAY_ETCD = "/etc/ssl/etcd/"


@dataclass(frozen=True)
class Unfinished:
    """One kind of work, what shows it, and the playbook and variables that continue it."""

    name: str
    problems: tuple[Problem, ...]
    playbook: str
    variables: Mapping[str, Any] = field(default_factory=dict)


def unfinished(observations: Observations, endpoint: str = "") -> list[Unfinished]:
    """Return all unfinished work, the most urgent first.

    Args:
        observations: the hosts that answer.
        endpoint: that of the inventory, if known. A host that has missed a move looks like the first one of a move.
    """
    if restore := [*_restore(observations)]:
        return restore  # the hosts show two clusters, or half of one
    cluster = next(iter(conflicts.showing_cluster(observations).values()), Observation("", ""))
    return [
        *_self_hosted(observations),
        *_ca_rotation(observations),
        *_takeover(observations, cluster),
        *network_upgrade(cluster),
        *_upgrade(observations, cluster),
        *_endpoint(observations, cluster, endpoint),
        *_key_rotation(observations),
        *_hooks(cluster),
        # The first two leave a node cordoned, and only their own playbooks finish it.
        *(_replacement(cluster) or network_change(cluster) or _drain(observations, cluster)),
    ]


def _unfinished_work(name: str, subject: str, found: str, code: str, playbook: str, **variables: str) -> Unfinished:
    action = f"Run {playbook}.yml{''.join(f' -e {key}={value}' for key, value in variables.items())}."
    return Unfinished(name, (Problem(CLUSTER, subject, found, "a finished one", action, code),), playbook, variables)


def network_upgrade(cluster: Observation) -> list[Unfinished]:
    """Report a DaemonSet of the pod network that is paused, because not all nodes have passed with its release."""
    digests = (revision.get("digest", "") for revision in cluster.releases.get("revisions", {}).values())
    if cluster.network.get("paused") or any(digest.startswith(agents.PAUSED_DIGEST) for digest in digests):
        return [
            _unfinished_work(
                NETWORK, "pod network", "an unfinished upgrade", agents.CODE, "upgrade", upgrade_network="true"
            )
        ]
    return []


def network_change(cluster: Observation) -> list[Unfinished]:
    """Report a cluster that has two pod networks."""
    if "change" not in cluster.network:
        return []
    change = NetworkChange.of(cluster.network["change"])
    found = f"an unfinished change from {change.former.title} to {change.next.title}"
    action = "Run change_network.yml, with the network in the inventory that is to stay."
    if not change.changes_mode:
        action += " Until it has ended, NetworkPolicy objects do not apply."
    problem = Problem(CLUSTER, "pod network", found, "only one network", action, NETWORK_CHANGE_CODE)
    return [Unfinished(NETWORK_CHANGE, (problem,), "change_network")]


def _restore(observations: Observations) -> Iterator[Unfinished]:
    problems = split_brain.problems(observations)
    if not problems:
        return
    if record := split_brain.unfinished(observations):
        variables = split_brain.continuation(record)
    elif split_brain.stale(observations):
        variables = {"recover_apply": "true"}
    else:
        variables = {}  # the user has to choose between two quorums first
    yield Unfinished(RESTORE, tuple(problems), "recover", variables)


def _self_hosted(observations: Observations) -> Iterator[Unfinished]:
    if any(observation.self_hosted for observation in observations.values()):
        yield Unfinished(SELF_HOSTED, (self_hosted.problem(),), "self_hosting", {"self_hosting_state": "static_pods"})


def _ca_rotation(observations: Observations) -> Iterator[Unfinished]:
    if problems := conflicts.unfinished_ca(observations):
        signers = [observations[problem.host] for problem in problems]
        # A control plane keeps the new CA apart until it signs with it.
        next_cas = {signer.kubelet.get("next_ca") for signer in signers} - {None}
        new_cas = next_cas or {signer.ca for signer in signers}
        former_cas = _trusted_cas(signers) - new_cas
        variables = {"certificates_rotate_ca": pki.cluster_id(former_cas.pop())} if len(former_cas) == 1 else {}
        yield Unfinished(CA_ROTATION, tuple(problems), "certificates", variables)
        return
    # The last stage ends on the workers.
    trusted = _trusted_cas(observation for observation in observations.values() if observation.control_plane)
    for host, observation in sorted(observations.items()):
        former_cas = set(observation.kubelet.get("other_cas", ())) - trusted
        if observation.ca in trusted and len(former_cas) == 1:
            subject, found = "replacement of the CA", f"the former CA on {host}"
            former_id = pki.cluster_id(former_cas.pop())
            yield _unfinished_work(
                CA_ROTATION, subject, found, "UnfinishedCA", "certificates", certificates_rotate_ca=former_id
            )
            return


def _trusted_cas(hosts: Iterable[Observation]) -> set[str | None]:
    return {ca for host in hosts for ca in (host.ca, *host.kubelet.get("other_cas", ()))}


def _takeover(observations: Observations, cluster: Observation) -> Iterator[Unfinished]:
    units = {
        host: observation.kubelet_unit for host, observation in sorted(observations.items()) if observation.identity
    }
    confirmation = pki.cluster_id(cluster.ca) if cluster.ca else ""
    not_moved = [host for host, unit in units.items() if "kubespray" in unit]
    if not_moved and any(unit.get("reads_flags") for unit in units.values()):
        found = f"the kubelet of kubespray on {some(not_moved)}"
        yield _unfinished_work(TAKEOVER, "takeover", found, "KubeletUnit", "site", take_over_confirm=confirmation)
        return
    records_kubespray_etcd = cluster.etcd_record.get("files", {}).get("caFile", "").startswith(_KUBESPRAY_ETCD)
    with_etcd_pod = [host for host in units if observations[host].etcd.flags]
    if records_kubespray_etcd and with_etcd_pod:
        found = f"a pod of etcd on {some(with_etcd_pod)}, and an external etcd in kubeadm-config"
        yield _unfinished_work(
            TAKEOVER, "takeover", found, "EtcdTakeOver", "take_over_etcd", take_over_confirm=confirmation
        )


def _upgrade(observations: Observations, cluster: Observation) -> Iterator[Unfinished]:
    parts = {**cluster.versions.get("control_planes", {}), "kubeadm-config": cluster.versions.get("recorded")}
    all_versions = [*parts.values(), *(observation.etcd.kubernetes for observation in observations.values())]
    target = max(filter(None, map(versions.find, all_versions)), default=None)
    # Older kubelets are supported, and usual in a cluster that was taken over. Only upgrades leave such snapshots.
    if any(observation.etcd.snapshots for observation in observations.values()):
        upgraded = {name: node for name, node in cluster.nodes.items() if node["ready"] and "pool" not in node}
        parts |= {f"the kubelet of {name}": node["kubelet"] for name, node in upgraded.items()}
        parts["kube-proxy"] = cluster.versions.get("kube_proxy")
    if not target:
        return
    behind = [name for name, text in parts.items() if (versions.find(text) or target) < target]
    if behind:
        subject, found = f"upgrade to {target}", f"an older version for {some(behind)}"
        yield _unfinished_work(
            UPGRADE, subject, found, "VersionSkew", "upgrade", cluster_kubernetes_version=str(target)
        )


def _endpoint(observations: Observations, cluster: Observation, wanted: str) -> Iterator[Unfinished]:
    """Report a move of the endpoint, which changes the kubeconfigs host by host, and kubeadm-config last."""
    configuration = cluster.settings.get("cluster")
    if not configuration:
        return
    recorded = published_endpoint.recorded(str(configuration))
    for host, observation in sorted(observations.items()):
        servers, own_server = observation.endpoint_use.get("servers", {}), observation.control_plane.get("server", "")
        server = servers.get(constants.ADMIN_CONF, own_server)
        used = server.removeprefix("https://")
        # Other installers let admin.conf use the host's own API server, as a kubelet may.
        differs_from_record = own_server and endpoint_use.targets(
            {constants.KUBELET_CONF: server}, recorded, own_server
        )
        if differs_from_record and not endpoint_use.targets(servers, used, own_server):
            subject, found = "change of the endpoint", f"{used} on {host}, and {recorded or 'none'} in kubeadm-config"
            target = recorded if wanted and wanted == recorded else used
            yield _unfinished_work(ENDPOINT, subject, found, "StaleEndpoint", "site", cluster_endpoint_confirm=target)
            return


def _key_rotation(observations: Observations) -> Iterator[Unfinished]:
    keyrings = [observation.security.keyring for observation in observations.values()]
    labels = sorted({label for keyring in keyrings if keyring.in_use for label in keyring.labels})
    if len(labels) < 2:
        return
    subject, found, code = "change of the encryption key", f"the keys {some(labels)}", "EncryptionIncomplete"
    if any(keyring.configuration == "" for keyring in keyrings):  # an API server does not read the keys yet
        yield _unfinished_work(KEY_ROTATION, subject, found, code, "site")
    else:
        yield _unfinished_work(KEY_ROTATION, subject, found, code, "encryption", encryption_action="rewrite")


def _replacement(cluster: Observation) -> list[Unfinished]:
    record = cluster.settings.get("replacement")
    if not record:
        return []
    done = [host for host, entry in record.items() if entry["stage"] == replacement.DONE]
    found = f"{len(done)} of {len(record)} hosts replaced"
    action = (
        "Repeat the command of replace.yml. To give it up, run "
        f"`kubectl -n kube-system delete configmap {replacement.RECORD}`, and then recover.yml."
    )
    problem = Problem(CLUSTER, "replacement of hosts", found, "a finished one", action, "UnfinishedReplacement")
    variables = {"replace_hosts": replacement.request_of(record), **_extra_hooks(record)}
    return [Unfinished(REPLACEMENT, (problem,), "replace", variables)]


def _extra_hooks(record: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """Return the hooks that a replacement got as extra variables, except templates with another path for each host."""
    found = {}
    for variable in hook_input.VARIABLES.values():
        paths = {entry.get("extra_hooks", {}).get(variable, "") for entry in record.values()}
        if len(paths) == 1 and (path := paths.pop()):
            found[variable] = path
    return found


def _hooks(cluster: Observation) -> Iterator[Unfinished]:
    hooks = open_hooks(cluster)
    if not hooks:
        return
    problems = tuple(open_hook(name, operation, hook) for name, (operation, hook) in hooks.items())
    first_node = min(hooks)
    playbook, _hook = hooks[first_node]
    yield Unfinished(HOOK, problems, playbook, {"remove_node_name": first_node} if playbook == "remove_node" else {})


def open_hooks(cluster: Observation) -> dict[str, tuple[str, str]]:
    """Return by node the operation that has stopped there, and its next hook."""
    hooks = {}
    for name, node in sorted(cluster.nodes.items()):
        operation, _colon, hook = node.get("hook", "").partition(":")
        if operation in ("upgrade", "reboot", "change_network", "remove_node"):
            hooks[name] = (operation, hook)
    return hooks


def open_hook(name: str, operation: str, hook: str) -> Problem:
    if hook == "probe":
        action = (
            f"Repair the node, and run {operation}.yml for it. To leave it cordoned and go on without it, run "
            f"`kubectl annotate node {name} {constants.OPEN_HOOK}- {constants.DRAINED}-`."
        )
        return Problem(
            f"node {name}", "probe pod", "none that has worked since the last run", "one", action, "OpenHook"
        )
    action = (
        f"Run {operation}.yml for this node, which repeats it. "
        f"To give the hook up, run `kubectl annotate node {name} {constants.OPEN_HOOK}-`."
    )
    return Problem(f"node {name}", f"hook {hook}", "one that has not succeeded", "none", action, "OpenHook")


def _drain(observations: Observations, cluster: Observation) -> Iterator[Unfinished]:
    if names := cordoned(cluster):
        # A removal has got as far as the reset.
        is_reset = cluster.ca and any(
            observation.node_name in names and not observation.ca for observation in observations.values()
        )
        is_upgraded = any(operation == UPGRADE for operation, _hook in open_hooks(cluster).values())
        playbook = "upgrade" if is_upgraded else "reboot"
        yield Unfinished(DRAIN, tuple(map(left_cordoned, names)), "recover" if is_reset else playbook)


def cordoned(cluster: Observation) -> list[str]:
    """Return the names of the nodes that a run has cordoned. It was interrupted, or it still works on them."""
    return sorted(name for name, node in cluster.nodes.items() if node.get("drained"))


def left_cordoned(name: str) -> Problem:
    action = (
        "If no other run is working on this node, repeat the command that has stopped, and include this node. "
        "After an upgrade or a reboot, it gets pods again when it has passed a probe pod."
    )
    return Problem(
        f"node {name}", "scheduling", "a node cordoned by a run", "a schedulable one", action, "CordonedNode"
    )
