# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which patches leave a host, because its ``cluster_patches`` no longer has them. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.patch_files import digest
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover.secrecy import has_secret

from ..._input import setting_names
from ..._state.observation import Observation


@dataclass
class Decision:
    """``removed`` has names by host. ``record`` has the digests of what runs have written."""

    removed: dict[str, list[str]] = field(default_factory=dict)
    kept: set[str] = field(default_factory=set)
    record: list[str] = field(default_factory=list)


def decide(
    wanted: Mapping[str, Mapping[str, Any]],
    nodes: Mapping[str, Observation],
    written: Mapping[str, Mapping[str, Any]],
    record: Collection[str],
    unwanted: Collection[str],
) -> Decision:
    """``wanted`` is ``cluster_patches`` by host, and ``written`` the part of it that this run writes.

    ``unwanted`` is ``cluster_removed_settings``.
    """
    new = {(name, patches.text_of(content)) for files in written.values() for name, content in files.items()}
    # An exported inventory lacks a patch that looks like a secret, and must not remove it.
    decision = Decision(
        record=sorted({*record, *(digest(name, text.encode()) for name, text in new if not has_secret(text))})
    )
    for host, node in nodes.items():
        named = wanted.get(host, {})
        for name in sorted(node.patch_files.keys() - named.keys()):
            if not node.control_plane and not name.startswith(patches.KUBELET):
                continue  # it has no effect on a worker
            is_own = node.patch_files[name]["digest"] in record
            if (is_own or f"patch {name}" in unwanted) and _is_removable(name, node):
                decision.removed.setdefault(host, []).append(name)
            else:
                decision.kept.add(f"patch {name}")
    return decision


def _is_removable(name: str, node: Observation) -> bool:
    """Return whether the program can do without this patch."""
    target, patch = patches.target_of(name), node.patch_files[name]
    if target == patches.KUBELET:
        return not any(setting_names.is_essential(f"kubelet {key}") or key == "resolvConf" for key in patch["sets"])
    if any(setting_names.is_essential(f"{target} --{flag}") for flag in patch["sets"]):
        return False
    # etcd would start without its data, and CoreDNS without a file that its Corefile names.
    if target == "etcd":
        return bool(node.etcd.flags) and not patch["sets_image_or_storage"]
    if target == patches.COREDNS:
        return not patch["sets_image_or_storage"]
    return target in SECTIONS
