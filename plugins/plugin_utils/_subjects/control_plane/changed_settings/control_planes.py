# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which control planes and stacked etcd members get other settings, and whether ``kubeadm-config`` changes. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ETCD_DATA_DIR
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import (
    SECTIONS,
    Difference,
    added_by_hand,
    differences,
    etcd_by_hand,
    etcd_differences,
    mounts_by_hand,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.patches import COREDNS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find

from ...._state.observation import Observation
from .. import audit_policy
from . import checks, cluster_configuration, fields
from .decision import KUBEADM_CONFIG, Decision
from .request import Request
from .yaml_text import Document, config_map, load


@dataclass(frozen=True)
class _Update:
    """How the ClusterConfiguration in ``kubeadm-config`` changes.

    Attributes:
        before: what the cluster has.
        after: the same with the settings of the inventory.
        named: the inventory's settings for the pods of Kubernetes.
        named_for_etcd: those for stacked etcd.
        visible: the changes of flags, volumes and names, which the state of each host shows, too.
        hidden: other changes, such as environment variables. They are only listed if there is no visible one.
        of_etcd: the changes for stacked etcd.
    """

    before: Document
    after: Document
    named: Document
    named_for_etcd: Document
    visible: list[Difference]
    hidden: list[Difference]
    of_etcd: list[Difference]


def decide(decision: Decision, request: Request) -> None:
    """Add the changes of control planes to the decision."""
    update = _update(request)
    if update is None:
        return
    in_config_map = [*update.visible, *update.hidden, *update.of_etcd]
    # The ConfigMap waits for a run with all control planes. Otherwise, the others would never get the hidden changes.
    if in_config_map and request.complete:
        decision.add(KUBEADM_CONFIG, in_config_map)
        decision.objects.append(config_map(KUBEADM_CONFIG, "ClusterConfiguration", update.after))
    for host, node in sorted(request.nodes.items()):
        if node.control_plane:
            _decide_pods(decision, request, update, host)
        _decide_member(decision, request, update, host)
        decision.add(host, decision.undone.get(host, ()))
    if decision.control_planes or decision.members:
        decision.cluster = update.after


def _update(request: Request) -> _Update | None:
    """Return None if there is nothing to compare."""
    configuration, removed = request.variables["cluster_configuration"], request.removed
    before, named = load(request.recorded.get("cluster", "")), cluster_configuration.sections(configuration)
    named_for_etcd = cluster_configuration.etcd_fields(configuration) if find(before, "etcd.local") else {}
    removes_any = any((removed.patches, *removed.flags.values(), *removed.volumes.values()))
    if not before or not (named or named_for_etcd or removes_any or request.added.patches):
        return None
    volumes = {
        pod: {volume["name"]: volume["mountPath"] for volume in cluster_configuration.volumes(before, pod)}
        for pod in SECTIONS
    }
    visible = [
        *differences(named, cluster_configuration.as_host(before)),
        *removed.differences(named, cluster_configuration.flags(before), volumes),
    ]
    # etcd_differences takes no flags at all for a missing manifest, so there is always one.
    etcd_flags = {"name": "", **dict(arguments(find(before, "etcd.local.extraArgs")))}
    etcd_folder = str(find(before, "etcd.local.dataDir") or ETCD_DATA_DIR)
    return _Update(
        before=before,
        after=_new_configuration(request, before, named_for_etcd),
        named=named,
        named_for_etcd=named_for_etcd,
        visible=visible,
        hidden=[] if visible else fields.changes(before, cluster_configuration.converted(before, named)),
        of_etcd=[*etcd_differences(named_for_etcd, etcd_flags, etcd_folder, ()), *removed.of_etcd(etcd_flags)],
    )


def _new_configuration(request: Request, before: Document, named_for_etcd: Document) -> Document:
    after = request.removed.applied(before)
    after = cluster_configuration.with_sections(after, request.variables["cluster_configuration"])
    if named_for_etcd:
        after = fields.combined(after, {"etcd": cluster_configuration.converted(before, named_for_etcd["etcd"])})
    if request.etcd_endpoints and find(after, "etcd.external"):
        # An earlier step of this run may have changed them.
        after = fields.combined(after, {"etcd": {"external": {"endpoints": request.etcd_endpoints}}})
    return after


def _decide_pods(decision: Decision, request: Request, update: _Update, host: str) -> None:
    """Decide whether kubeadm writes the manifests of Kubernetes on this control plane again."""
    node = request.nodes[host]
    flags = node.control_plane.get("arguments", {})
    removed = list(request.removed.differences(update.named, flags, node.security.volumes))
    changes = [
        *differences(update.named, node.control_plane),
        *_still_to_remove(removed, update, node),
        *request.removed.patches_of(host, *SECTIONS, COREDNS).values(),
        *request.added.patches_of(host, node, *SECTIONS, COREDNS).values(),
    ]
    changes = changes or _changed_files(request, node)  # each other change brings the files, too
    if not (changes or update.visible or update.hidden):
        return
    decision.add(host, [*changes, *update.hidden])
    decision.control_planes.append(host)
    decision.undone[host] = _other_than(removed, _changed_by_hand(update, node, changes))
    decision.refusals += checks.lost_encryption(host, decision.undone[host]) + checks.other_subnets(changes)


def _still_to_remove(removed: list[Difference], update: _Update, node: Observation) -> list[Difference]:
    """A removed flag that kubeadm also writes itself stays in the manifest. With kubeadm's value, it is no change."""
    if not removed:
        return []
    not_of_kubeadm = _settings(added_by_hand(update.after, node.control_plane))
    return [change for change in removed if " --" not in change.setting or change.setting in not_of_kubeadm]


def _changed_files(request: Request, node: Observation) -> list[Difference]:
    return [
        Difference(f"file {path}", "changed or missing", "that of the inventory")
        for path, digest in request.files.items()
        if node.security.files.get(path) != digest and not audit_policy.is_former(node, path)
    ]


def _changed_by_hand(update: _Update, node: Observation, planned: Collection[Difference]) -> list[Difference]:
    """Return the flags and volumes that only the manifests have, so that kubeadm undoes them."""
    flags = [change for change in added_by_hand(update.after, node.control_plane) if change not in planned]
    # A volume that kubeadm-config has had is one that the inventory removes.
    unrecorded = mounts_by_hand(update.before, node.control_plane)
    return [*flags, *(change for change in mounts_by_hand(update.after, node.control_plane) if change in unrecorded)]


def _decide_member(decision: Decision, request: Request, update: _Update, host: str) -> None:
    """Decide whether kubeadm writes the manifest of this host's etcd member again."""
    node = request.nodes[host]
    etcd = node.etcd
    patches = request.removed.patches_of(host, "etcd") | request.added.patches_of(host, node, "etcd")
    not_of_kubeadm = etcd_by_hand(update.after, etcd.flags, etcd.folder, etcd.patched)
    still_to_remove = [
        change
        for change in request.removed.of_etcd(etcd.flags)
        if change in update.of_etcd or change.setting in _settings(not_of_kubeadm)
    ]
    changes = [
        *etcd_differences(update.named_for_etcd, etcd.flags, etcd.folder, etcd.patched),
        *still_to_remove,
        *patches.values(),
    ]
    if changes:
        decision.add(host, changes)
        decision.members.append(host)
        decision.undone.setdefault(host, []).extend(_other_than(changes, not_of_kubeadm))


def _settings(changes: Iterable[Difference]) -> set[str]:
    return {change.setting for change in changes}


def _other_than(planned: Iterable[Difference], changes: Iterable[Difference]) -> list[Difference]:
    """Return the changes of those settings that the plan does not name yet."""
    settings = _settings(planned)
    return [change for change in changes if change.setting not in settings]
