# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings of health.yml on ``cluster_backup``. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._backup.installed import NAME, TIMER
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .._input import backup
from .finding import FAIL, PASS, UNKNOWN, WARN, Finding

# The time that a snapshot may take.
_GRACE_SECONDS = 900


def findings(
    kind: str,
    digest: str,
    hosts: Mapping[str, Mapping[str, Any]],
    readings: Mapping[str, Mapping[str, Any]],
    now: float,
) -> Iterator[Finding]:
    """Check the backup timers, their last runs, and the last good backup.

    Args:
        kind: what the inventory wants; see ``backup.kind``.
        digest: the digest of the inventory's backup settings. It is empty if they are off.
        hosts: the result of ``installed.observe`` for each control plane that answers.
        readings: the result of ``verification.verify`` for those with a timer.
        now: seconds since the epoch.
    """
    for host, installation in hosts.items():
        yield from _check_timer(host, installation, kind, digest)
    if kind == backup.UNSET:  # the local backups of a new host must not hide that the others have stopped
        hosts = {host: installation for host, installation in hosts.items() if installation.get("store")} or hosts
    if kind == backup.NONE or not hosts:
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
    unreadable = [*_check_readings(hosts, readings, last)]
    yield from unreadable
    age = _check_age(newest, now)
    if age.status != PASS or all(finding.status == WARN for finding in unreadable):
        yield age


def stay_in_cluster(kind: str, settings: Mapping[str, Any], hosts: Mapping[str, Mapping[str, Any]]) -> bool:
    """Return whether the timers keep their backups on the disks of the control planes."""
    if kind == backup.UNSET:
        return not any(installation.get("store") for installation in hosts.values())
    return kind == backup.LOCAL or bool(settings.get("local_disk"))


def no_copy_outside() -> Finding:
    found, expected = "them only on the control planes", "a copy that outlasts the loss of these hosts"
    action = "Set cluster_backup to a bucket or a mounted folder, or run snapshot.yml on a schedule."
    return Finding(WARN, Problem(CLUSTER, "backups", found, expected, action, "BackupLocal"))


def _check_timer(host: str, installation: Mapping[str, Any], kind: str, digest: str) -> Iterator[Finding]:
    action = "Run site.yml."
    if kind == backup.NONE:
        if not installation.get("installed"):
            return
        found, expected = "a timer", "none, as cluster_backup says"
    elif not installation.get("runs"):
        found, expected = "none that works", "one for backups"
        if "python3-cryptography" in installation.get("lacks", ()):
            action = "Run site.yml. It needs the package python3-cryptography."
    elif kind == backup.UNSET and installation.get("store"):
        found, expected = f"backups to {installation['store']}", "their settings in the inventory"
        action = "They go on. Set cluster_backup again, because a restore and new control planes need it."
    elif installation.get("status", {}).get("settings") != digest:
        found, expected = "other settings", "those of cluster_backup"
    else:
        return
    yield Finding(WARN, Problem(host, TIMER, found, expected, action, "BackupTimer"))


def _check_readings(
    hosts: Mapping[str, Mapping[str, Any]], readings: Mapping[str, Mapping[str, Any]], last: Mapping[str, Any]
) -> Iterator[Finding]:
    """Fail unless a host can read the last backup now. With local backups, that of any host is enough."""
    if not last:
        return
    is_shared = any(installation.get("store") for installation in hosts.values())
    readings = {host: readings.get(host, {}) for host in hosts}
    times = [reading["at"] for reading in readings.values() if "at" in reading]
    is_readable = any(time >= last["at"] or not is_shared for time in times)
    problems = [
        replace(Problem(**reading["problem"]), host=host) for host, reading in readings.items() if "problem" in reading
    ]
    if is_readable:  # each host can have a folder of its own, which lacks the snapshots of the others
        yield from (Finding(WARN, one) for one in problems if not is_shared or one.code != "BackupUnreadable")
    elif problems:
        yield from (Finding(FAIL, problem) for problem in problems)
    else:
        found, action = "no host that has read it", "Check that its storage answers, and run health.yml again."
        yield Finding(UNKNOWN, Problem(CLUSTER, last["path"], found, "one", action, "BackupUnreadable"))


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
