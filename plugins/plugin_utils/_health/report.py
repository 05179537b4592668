# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The content of health.json, from which all formats are made. Pure."""

from __future__ import annotations

import datetime
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.scrubber import Scrubber
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from . import causes
from .finding import FAIL, PASS, STATUSES, UNKNOWN, WARN, Finding, State, as_record, documentation

SCHEMA_VERSION = 1
SNAPSHOT_DAYS = 7

FAILS_ON: Mapping[str, Collection[str]] = {"fail": (FAIL, UNKNOWN), "warn": (FAIL, UNKNOWN, WARN), "never": ()}
"""By value of ``health_fail_on``, the statuses that fail the run. What could not be checked does not count as good."""


def cluster_id(state: State) -> str:
    control_planes = [observation for host, observation in state.answered.items() if host in state.wanted.control_plane]
    return pki.cluster_id(next((observation.ca for observation in control_planes if observation.ca), None))


def snapshot(folder: str, days: float | None) -> Finding:
    """Check the age of the newest snapshot in a folder. ``days`` is None without a snapshot."""
    found = "none" if days is None else f"one that is {days:.1f} days old"
    action = "Run snapshot.yml, and give it a schedule."
    status = PASS if days is not None and days <= SNAPSHOT_DAYS else WARN
    expected = f"one of the last {SNAPSHOT_DAYS} days"
    return Finding(status, Problem(CLUSTER, f"snapshots in {folder}", found, expected, action, "SnapshotAge"))


def wrong_threshold(value: Any) -> list[Problem]:
    problem = Problem(CLUSTER, "health_fail_on", show(value), "fail, warn or never", "Correct it.", "InvalidVariable")
    return [] if isinstance(value, str) and value in FAILS_ON else [problem]


def wrong_waivers(waivers: object) -> list[Problem]:
    if not isinstance(waivers, Mapping):
        expected, action = "a mapping of codes to reasons", "Write it as {RebootDue: your reason}."
        return [Problem(CLUSTER, "health_waivers", str(waivers), expected, action, "InvalidVariable")]
    expected, action = "a reason as text", "Write why this finding is accepted."
    return [
        Problem(CLUSTER, f"health_waivers.{code}", repr(reason), expected, action, "InvalidVariable")
        for code, reason in waivers.items()
        if not isinstance(reason, str) or not reason.strip()
    ]


def make(
    state: State, findings: Sequence[Finding], name: str, waivers: Mapping[str, str], now: datetime.datetime
) -> dict[str, Any]:
    """Return the report of the cluster with this name.

    Args:
        waivers: by code, why the user accepts its findings. They stay in the report, and change no status.
    """
    wanted = state.wanted
    waivers = causes.with_inherited(waivers)
    statuses_by_host: dict[str, set[str]] = {}
    for finding in findings:
        if finding.problem.code not in waivers:
            statuses_by_host.setdefault(finding.problem.host, set()).add(finding.status)
    groups = {
        "load_balancers": wanted.load_balancers,
        "control_plane": wanted.control_plane,
        "etcd": wanted.etcd if wanted.external_etcd else wanted.control_plane,
        "workers": wanted.workers,
    }
    return {
        "schema_version": SCHEMA_VERSION,
        "time": now.strftime("%Y-%m-%dT%H:%M:%SZ"),
        "status": _worst(status for statuses in statuses_by_host.values() for status in statuses),
        "cluster": {"name": name, "id": cluster_id(state), "endpoint": wanted.endpoint},
        "hosts": [
            {
                "name": host,
                "groups": [group for group, members in groups.items() if host in members],
                "status": _worst(statuses_by_host.get(host, ())),
            }
            for host in sorted(state.seen)
        ],
        "findings": _records(state, findings, waivers),
    }


def _records(state: State, findings: Sequence[Finding], waivers: Mapping[str, str]) -> list[dict[str, str]]:
    cause_by_effect = causes.find(state, [finding for finding in findings if finding.problem.code not in waivers])
    effect_counts = Counter(cause_by_effect.values())
    records = []
    for finding in sorted(findings, key=lambda finding: (-effect_counts[finding], finding.order)):
        code = finding.problem.code
        record = {**as_record(finding, waivers.get(code, "")), "documentation": documentation(code)}
        if finding.status != PASS:  # it can quote flags, events and errors of other programs
            record |= {name: Scrubber().text(record[name]) for name in ("found", "expected")}
        if cause := cause_by_effect.get(finding):
            record |= {"cause_code": cause.problem.code, "cause_host": cause.problem.host}
        records.append(record)
    return records


def _worst(statuses: Iterable[str]) -> str:
    return min(statuses, key=STATUSES.index, default=PASS)
