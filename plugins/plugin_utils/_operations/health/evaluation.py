# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verdict of health.yml. It changes nothing, so it has no steps. The single checks are in ``_health``. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, fields
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from ..._frame import advice
from ..._health import attempts, backups, causes, checks, formats, pod_checks, pools, preset_checks, report, restorable
from ..._health.finding import FAIL, UNKNOWN, WARN, Finding, each
from ..._input import codes
from . import known_faults
from .request import Request


@dataclass(frozen=True)
class Evaluation:
    """The health of a cluster.

    Attributes:
        report: the content of health.json.
        text: what the run prints.
        warnings: of waivers for codes that do not exist.
        next_command: repairs the findings that the user has not waived.
        fails: whether the run fails, according to ``health_fail_on``.
        errors: the findings because of which it fails.
    """

    report: dict[str, Any]
    text: str
    warnings: list[Problem]
    next_command: advice.Command | None
    fails: bool
    errors: list[Problem]


def evaluate(request: Request) -> Evaluation:
    state = request.state
    findings = [*checks.run(state), *each(UNKNOWN, request.module_errors)]
    findings += preset_checks.ignored_policies(state)
    findings += list(known_faults.findings(state, findings))
    findings += _probe_findings(request)
    findings += _backup_findings(request)
    findings += pools.findings(state, request.declared_pools, request.now.timestamp())

    health = report.make(state, findings, request.cluster_name, request.waivers, request.now)
    problems = [finding.problem for finding in findings]
    probe_lines = [f"Probe pods: {problem.found}" for problem in problems if problem.subject == "probe pods"]
    return Evaluation(
        report=health,
        text="\n".join([formats.text(health), *probe_lines]),
        warnings=list(codes.unknown_waivers(request.waivers)),
        next_command=_next_command(request, findings),
        fails=health["status"] in report.FAILS_ON[request.fail_on],
        errors=[
            Problem(**{field.name: record[field.name] for field in fields(Problem)})
            for record in health["findings"]
            if record["status"] in report.FAILS_ON[request.fail_on]
            and not record["waived"]
            and "cause_code" not in record
        ],
    )


def _probe_findings(request: Request) -> Iterator[Finding]:
    """Yield the findings of the probe pods, and those for requests that had to be repeated."""
    results = []
    if probes := request.probes:
        yield from pod_checks.probe_findings(request.state, probes.by_host, probes.end_findings)
        results = [*probes.by_host.values(), *probes.shared_steps]
    yield from attempts.findings(request.state, results)


def _backup_findings(request: Request) -> Iterator[Finding]:
    """Check the scheduled backups and, unless they leave the cluster, the snapshots on the controller."""
    state, stored = request.state, request.backups
    digest = stored.settings.get("digest", "")
    status_by_host = {host: observation.backup for host, observation in state.answered.items()}
    timers = {host: status for host, status in status_by_host.items() if host in state.wanted.control_plane}
    yield from backups.findings(stored.kind, digest, timers, stored.readings, request.now.timestamp())
    yield from restorable.of_hosts(status_by_host)
    yield from restorable.of_disks(state)
    yield from _bucket_findings(request, backups.newest_status(timers))

    stay_in_cluster = bool(timers) and backups.stay_in_cluster(stored.kind, stored.settings, timers)
    if digest and not stay_in_cluster:
        return
    cluster_id = report.cluster_id(state)
    times = stored.snapshot_times(cluster_id)
    if times is not None and cluster_id:  # without the folder, the user keeps backups in another way, or none
        age_in_days = (request.now.timestamp() - times[0]) / 86400 if times else None
        yield report.snapshot(stored.directory, age_in_days)
    if stay_in_cluster and not times:
        yield backups.no_copy_outside()


def _bucket_findings(request: Request, status: Mapping[str, Any]) -> list[Finding]:
    settings = request.backups.settings
    if not settings.get("s3") or not status.get("last"):
        return []
    if status.get("settings") != settings["digest"]:
        return []  # with new settings, the last backup can be in another bucket
    return request.backups.check_bucket(settings["s3"], status["last"]["path"])


def _next_command(request: Request, findings: Sequence[Finding]) -> advice.Command | None:
    waived = causes.with_inherited(request.waivers)
    faults = [finding.problem for finding in findings if finding.status in (FAIL, WARN)]
    not_waived = [problem for problem in faults if problem.code not in waived]
    return advice.after("health", not_waived, list(request.state.unfinished.values()))
