# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the state of the hosts for the plan of reset.yml from the results of its tasks."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import cluster_id

from ..._frame import task_errors
from .reset import Look

Result = Mapping[str, Any]


def in_scope(host: str, node_info: Result | None, preview: Result | None) -> Look | None:
    """Return the state of a host to reset. ``preview`` is the result of ``kubeadm_reset`` in check mode."""
    if not node_info or not preview or node_info.get("unreachable") or preview.get("unreachable"):
        return None
    if "kubeadm_files" not in node_info:
        return Look(
            frozenset({host.lower()}),
            error=task_errors.for_plan(host, "node_info", node_info) or "the check of the host failed",
        )
    return Look.of(node_info, preview)


def outside_scope(node_info: Result) -> Look | None:
    """Return the state of a host on which the cluster may keep running."""
    if node_info.get("unreachable") or "kubeadm_files" not in node_info:
        return None
    return Look.of(node_info, None, ids=[cluster_id(node_info["ca"])] if node_info.get("ca") else [])
