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
    """
    Args:
        digest: of the inventory's settings. Empty without any.
        hosts: ``installed.look`` of the control planes that answer.
        now: seconds since the epoch.
    """
    statuses = {host: look.get("status", {}) for host, look in hosts.items()}
    for host, look in hosts.items():
        if not digest:
            found, expected = "a timer" if look.get("installed") else "", "none without cluster_backup"
        elif look.get("runs"):
            found, expected = "other settings" if statuses[host].get("settings") != digest else "", "cluster_backup"
        else:
            found, expected = "none that works", "one for cluster_backup"
        if found:
            yield Finding(WARN, Problem(host, TIMER, found, expected, "Run site.yml.", "BackupTimer"))
    if not digest or not hosts:
        return
    known = newest_status(hosts)
    last = known.get("last", {})
    for host, status in statuses.items():
        if (error := status.get("error")) and status["at"] > last.get("at", 0):
            subject = f"backup that failed {_span(now - status['at'])} ago: {error['subject']}"
            action = f"{error['action']} Then run {NAME} on the host, or wait for the timer."
            yield Finding(WARN, Problem(host, subject, error["found"], error["expected"], action, "BackupFailed"))
    for path in last.get("missing", ()):
        action = "Start the host that has it, and run site.yml. Or keep a copy of it elsewhere."
        yield Finding(WARN, Problem(CLUSTER, path, "none", "it in the backups", action, "MissingFiles"))
    yield from (Finding(WARN, Problem(**problem)) for problem in last.get("warnings", ()))
    missed = sum(now > begin + _GRACE_SECONDS for begin in known.get("periods", ()))
    found = f"one that is {_span(now - last['at'])} old" if last else "none"
    found += f" (old ones stay, because of {last['undeleted']})" if "undeleted" in last else ""
    action = f"Run {NAME} on a control plane. It takes one, or prints the reason."
    problem = Problem(CLUSTER, "last good backup", found, "one of this period", action, "BackupAge")
    yield Finding((PASS if last else WARN, WARN, FAIL)[missed], problem)


def newest_status(hosts: Mapping[str, Mapping[str, Any]]) -> Mapping[str, Any]:
    """That of the host which knows the latest backup."""
    statuses = [observed.get("status", {}) for observed in hosts.values()]
    return max(statuses, key=lambda status: (status.get("since", 0), status.get("last", {}).get("at", 0)), default={})


def _span(seconds: float) -> str:
    if seconds < 7200:
        return f"{max(seconds, 0) / 60:.0f} min"
    return f"{seconds / 3600:.0f} hours" if seconds < 172800 else f"{seconds / 86400:.0f} days"
