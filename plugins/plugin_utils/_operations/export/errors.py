# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Why an export does not begin, or is incomplete. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .hosts import Source


def of_options(path: str, hosts: Collection[str]) -> list[Problem]:
    if not path:
        action = "Add -e export_path=FOLDER."
        return [Problem(CLUSTER, "export_path", "nothing", "a new folder", action, "MissingVariable")]
    if not hosts:
        action = "Name the hosts of the cluster with -i."
        return [Problem(CLUSTER, "inventory", "no host", "at least one", action, "MissingHosts")]
    return []


def not_read(sources: Mapping[str, Source]) -> list[Problem]:
    action = "The export lacks its settings. Repair the host or leave it out with --limit, and export to a new folder."
    return [
        Problem(host, "export", source.error, "the state of the host", action, "Unreachable")
        for host, source in sources.items()
        if source.found is None
    ]


def exists(folder: Path, found: str) -> Problem:
    action = "Choose a new folder, or delete this one. An export replaces no file."
    return Problem(CLUSTER, "export_path", f"{folder} with {found}", "a new or empty folder", action, "ExportExists")
