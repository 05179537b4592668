# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings of health.yml on ``cluster_backup``. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._backup.installed import NAME, TIMER
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .finding import FAIL, PASS, WARN, Finding

# The time that a snapshot may take.
_GRACE_SECONDS = 900


def findings(digest: str, hosts: Mapping[str, Mapping[str, Any]], now: float) -> Iterator[Finding]:
    """Check the backup timers, their last runs, and the age of the last good backup.

    Args:
        digest: the digest of the inventory's backup settings. It is empty without any.
        hosts: the result of ``installed.observe`` for each control plane that answers.
        now: seconds since the epoch.
    """
    for host, installation in hosts.items():
        yield from _check_timer(host, installation, digest)
    if not digest or not hosts:
        return
    newest = newest_status(hosts)
    last = newest.get("last", {})
    for host, installation in hosts.items():
        status = installation.get("status", {})
        if (error := status.get("error")) and status["at"] > last.get("at", 0):
            subject = f"backup that failed {_duration(now - status['at'])} ago: {error['subject']}"
            action = f"{error['action']} Then run {NAME} on the host, or wait for the timer."
            yield Finding(WARN, Problem(host, subject, error["found"], error["expected"], action, "BackupFailed"))
    for path in last.get("missing", ()):
        action = "Start the host that has it, and run site.yml. Or keep a copy of it elsewhere."
        yield Finding(WARN, Problem(CLUSTER, path, "none", "a copy in the backups", action, "MissingFiles"))
    yield from (Finding(WARN, Problem(**problem)) for problem in last.get("warnings", ()))
    yield _check_age(newest, now)


def _check_timer(host: str, installation: Mapping[str, Any], digest: str) -> Iterator[Finding]:
    if not digest:
        if not installation.get("installed"):
            return
        found, expected = "a timer", "none without cluster_backup"
    elif not installation.get("runs"):
        found, expected = "none that works", "one for cluster_backup"
    elif installation.get("status", {}).get("settings") != digest:
        found, expected = "other settings", "those of cluster_backup"
    else:
        return
    yield Finding(WARN, Problem(host, TIMER, found, expected, "Run site.yml.", "BackupTimer"))


def _check_age(status: Mapping[str, Any], now: float) -> Finding:
    """Warn after one period without a backup, and fail after two."""
    last = status.get("last", {})
    found = f"one that is {_duration(now - last['at'])} old" if last else "none"
    if "undeleted" in last:
        found += f" (old ones stay, because of {last['undeleted']})"
    action = f"Run {NAME} on a control plane. It takes one, or prints the reason."
    problem = Problem(CLUSTER, "last good backup", found, "one of this period", action, "BackupAge")
    missed_periods = sum(now > start + _GRACE_SECONDS for start in status.get("periods", ()))
    if missed_periods > 1:
        return Finding(FAIL, problem)
    if missed_periods or not last:
        return Finding(WARN, problem)
    return Finding(PASS, problem)


def newest_status(hosts: Mapping[str, Mapping[str, Any]]) -> Mapping[str, Any]:
    """Return the status of the host that knows the latest backup."""
    statuses = [observed.get("status", {}) for observed in hosts.values()]
    return max(statuses, key=lambda status: (status.get("since", 0), status.get("last", {}).get("at", 0)), default={})


def _duration(seconds: float) -> str:
    if seconds < 7200:
        return f"{max(seconds, 0) / 60:.0f} min"
    return f"{seconds / 3600:.0f} hours" if seconds < 172800 else f"{seconds / 86400:.0f} days"
