# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings that would never reach a run, so that it would go on with a default. Each playbook refuses them."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from . import variables

STRAY_WORDS = "_raw_params"
"""The variable in which Ansible leaves the words after ``-e`` that have no ``=``."""

_REMOVED = {
    "cluster_plan_external_etcd": "cluster_etcd_topology",
    "cluster_plan_labels": "cluster_node_labels",
    "cluster_plan_schedulable": "cluster_control_plane_schedulable",
    "cluster_plan_skip_phases": "cluster_kubeadm_skip_phases",
    "cluster_plan_taints": "cluster_node_taints",
    "cluster_plan_variables": "the cluster_ variables themselves",
    "etcd_patience_seconds": "etcd_timeout_seconds",
    "health_snapshot_directory": "snapshot_directory",
    "recovery_external_etcd": "cluster_etcd_topology",
    "recovery_skip_phases": "cluster_kubeadm_skip_phases",
    "recovery_variables": "the cluster_ variables themselves",
}
_REMOVED_PREFIXES = {"recovery_": "recover_", "snapshot_open_": "open_snapshot_", "reset_plan_": "reset_"}


def removed(names: Collection[str]) -> Iterator[Problem]:
    """Find the variables of release 1 among these names, unless their successors are set too."""
    for name in sorted(names):
        successor = _successor(name)
        if successor and successor not in names:
            found, action = "a name that 2.0 has removed", "Replace it. See docs/migration.md."
            yield Problem(CLUSTER, f"variable {name}", found, successor, action, "UnknownVariable")


def _successor(name: str) -> str | None:
    for old, new in _REMOVED_PREFIXES.items():
        renamed = new + name.removeprefix(old)
        if name.startswith(old) and renamed in variables.all_names():
            return renamed
    return _REMOVED.get(name)


def stray_words(text: str) -> Iterator[Problem]:
    """Explain the value of ``STRAY_WORDS``. It can be a part of a password, so only names of variables are shown."""
    if not text:
        return
    found = "a word without ="
    action = """Pass a value with spaces as JSON: -e '{"NAME": "Mon 03:00"}'. For a file, write -e @FILE."""
    if named := [word for word in re.findall(r"\w+", text) if word in variables.all_names()]:
        found, action = f"{named[0]} without =", f"Write -e {named[0]}=VALUE, without spaces."
    yield Problem(CLUSTER, "option -e", f"{found}, which Ansible drops", "NAME=VALUE", action, "InvalidVariable")
