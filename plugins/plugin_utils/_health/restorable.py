# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings of health.yml on what a restore will need. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import catalog
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore_needs

from .finding import WARN, Finding, State


def of_hosts(hosts: Mapping[str, Mapping[str, Any]]) -> Iterator[Finding]:
    """Yield what would stop a restore on each host. ``hosts`` has the results of ``installed.observe``."""
    for host, observed in hosts.items():
        for problem in observed.get("restore_problems", ()):
            yield Finding(WARN, replace(Problem(**problem), host=host))


def of_disks(state: State) -> Iterator[Finding]:
    """Yield the disks of members that lack the space for a restore."""
    for member in state.members:
        host = state.host_of(member.name)
        if host not in state.answered:
            continue
        folder = state.answered[host].etcd.folder
        disk = state.answered[host].machine.get("disks", {}).get(folder)
        if disk:
            for problem in restore_needs.space_problems(host, folder, disk["free_mb"], member.file_bytes):
                yield Finding(WARN, problem)


def of_listing(bucket: str, paths: Iterable[str], last_path: str) -> Iterator[Finding]:
    """Check that the bucket still has the last good backup, or a later one that has replaced it meanwhile."""
    for last in catalog.parse([last_path]):
        if not any(stored >= last for stored in catalog.of_line(paths, last.cluster, last.line)):
            action = "Run kubeadm-ha-backup on a control plane. Check who deletes objects, such as a lifecycle rule."
            subject = f"{bucket}/{last_path}"
            yield Finding(WARN, Problem(CLUSTER, subject, "none", "the last good backup", action, "SnapshotMissing"))


def of_unreadable_bucket(problem: Problem) -> Finding:
    action = f"A restore of `latest` reads the bucket from the controller. {problem.action}"
    return Finding(WARN, replace(problem, host="controller", action=action, code="BackupStore"))
