# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints, writes and returns the health report; the checks are in ``plugin_utils/_health``."""

from __future__ import annotations

import datetime
import os
import time
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import stores
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action, advice, backup_settings, run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import (
    attempts,
    backups,
    causes,
    checks,
    formats,
    pod_checks,
    preset_checks,
    report,
    restorable,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import (
    FAIL,
    UNKNOWN,
    WARN,
    Finding,
    State,
    each,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import codes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.health import known_faults
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import default_enforcer
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import in_force

_PROBE_STEP_VARIABLES = ("__health_started", "__health_ended")
"""Variables of the role health, with the results of the steps of ``pod_probe`` that run on one control plane."""


class ActionModule(action.PlanAction):
    """See plugins/modules/internal/health_report.py for options and return values."""

    OPTIONS = {
        **action.CLUSTER_OPTIONS,
        "observation": {"type": "str", "required": True},
        "directory": {"type": "path"},
        "snapshot_directory": {"type": "path"},
        "probes": {"type": "str"},
        "probes_end": {"type": "list", "elements": "dict", "default": []},
        "waivers": {"type": "dict", "default": {}},
        "fail_on": {"type": "str", "choices": [*report.FAILS_ON], "default": "fail"},
    }

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        # Ansible's own message would name the option, and not the user's variable.
        action.refuse(report.wrong_threshold(self._task.args.get("fail_on", "fail")))
        action.refuse(report.wrong_waivers(self._task.args.get("waivers") or {}))
        return super().run(tmp, task_vars)

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = Inventory(options, task_vars, self._templar)
        action.refuse(action.input_problems(inventory, first=False))
        seconds = time.time() - (options["looked_since"] or time.time())
        seen = action.gather(options, task_vars)
        wanted = in_force.settled(action.wanted_of(options, inventory), seen)
        state = State(default_enforcer.kept(wanted, seen), seen, seconds)
        module_errors = action.module_errors(action.registered(options, task_vars))

        findings = [*checks.run(state), *each(UNKNOWN, module_errors)]
        findings += preset_checks.ignored_policies(state)
        findings += list(known_faults.findings(state, findings))
        findings += _probe_findings(state, options, task_vars)
        findings += _backup_findings(state, inventory, options["snapshot_directory"], task_vars)

        now = datetime.datetime.now(datetime.timezone.utc)
        health = report.make(state, findings, inventory.cluster["cluster_name"], options["waivers"], now)
        _print_report(health, findings, options["waivers"])
        _note_next_command(state, findings, options["waivers"])
        paths = []
        if options["directory"] and not self._task.check_mode:
            paths = _write(options["directory"], formats.files(health, warnings_fail=options["fail_on"] == "warn"))
            Display().display(f"The report is in {os.path.dirname(paths[0])}.")
        return {"report": health, "paths": paths, "fails": health["status"] in report.FAILS_ON[options["fail_on"]]}


def _probe_findings(state: State, options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> list[Finding]:
    """Return the findings of the probe pods, and those for requests that had to be repeated."""
    findings: list[Finding] = []
    probe_results: list[Mapping[str, Any]] = []
    if options["probes"]:
        results = action.registered({**options, "observation": options["probes"]}, task_vars)
        findings += pod_checks.probe_findings(state, results, options["probes_end"])
        probe_results = [*results.values(), *(task_vars.get(name, {}) for name in _PROBE_STEP_VARIABLES)]
    findings += attempts.findings(state, probe_results)
    return findings


def _backup_findings(
    state: State, inventory: Inventory, snapshot_directory: str | None, task_vars: Mapping[str, Any]
) -> list[Finding]:
    """Check the scheduled backups and, unless they leave the cluster, the snapshots on the controller."""
    kind, settings = backup_settings.kind(inventory), backup_settings.of_timer(inventory)
    digest = settings.get("digest", "")
    status_by_host = {host: observation.backup for host, observation in state.answered.items()}
    timers = {host: status for host, status in status_by_host.items() if host in state.wanted.control_plane}
    readings = {host: task_vars["hostvars"][host].get("__health_backup", {}) for host in timers}
    findings = list(backups.findings(kind, digest, timers, readings, time.time()))
    findings += restorable.of_hosts(status_by_host)
    findings += restorable.of_disks(state)
    findings += _bucket(settings, backups.newest_status(timers))
    stay_in_cluster = bool(timers) and backups.stay_in_cluster(kind, settings, timers)
    if stay_in_cluster or not digest:
        findings += _snapshots(snapshot_directory, state)
    if stay_in_cluster and not (snapshot_directory and archive.stored(snapshot_directory, report.cluster_id(state))):
        findings.append(backups.no_copy_outside())
    return findings


def _print_report(health: Mapping[str, Any], findings: list[Finding], waivers: Mapping[str, Any]) -> None:
    Display().display(formats.text(health))
    for finding in findings:
        if finding.problem.subject == "probe pods":
            Display().display(f"Probe pods: {finding.problem.found}")
    for problem in codes.unknown_waivers(waivers):
        Display().warning(str(problem))


def _note_next_command(state: State, findings: list[Finding], waivers: Mapping[str, Any]) -> None:
    """Note the command for ``operation_result`` that repairs the findings which the user has not waived."""
    waived = causes.with_inherited(waivers)
    problems = [
        finding.problem for finding in findings if finding.status in (FAIL, WARN) and finding.problem.code not in waived
    ]
    command = advice.after("health", problems, list(state.unfinished.values()))
    run_notes.add(status="done", next=vars(command) if command else None)


def _bucket(backup: Mapping[str, Any], status: Mapping[str, Any]) -> list[Finding]:
    """List the bucket as a restore does. With new settings, the last backup can be in another one."""
    if not backup.get("s3") or not status.get("last") or status.get("settings") != backup["digest"]:
        return []
    bucket = stores.Bucket(backup["s3"], os.environ)
    try:
        return [*restorable.of_listing(bucket.name, bucket.paths(), status["last"]["path"])]
    except Refusal as refusal:
        return [restorable.of_unreadable_bucket(problem) for problem in refusal.problems]


def _snapshots(folder: str | None, state: State) -> list[Finding]:
    """Check the age of the newest snapshot. Without this folder, the user keeps backups in another way, or none."""
    if not folder or not os.path.isdir(folder) or not report.cluster_id(state):
        return []
    newest_first = archive.stored(folder, report.cluster_id(state))
    age_in_days = (time.time() - os.path.getmtime(newest_first[0])) / 86400 if newest_first else None
    return [report.snapshot(folder, age_in_days)]


def _write(folder: str, files: Mapping[str, str]) -> list[str]:
    paths = {os.path.abspath(os.path.join(folder, name)): text for name, text in files.items()}
    try:
        os.makedirs(folder, exist_ok=True)
        for path, text in paths.items():
            write_atomic(path, text.encode(), 0o644)
    except OSError as error:
        found, advice = f"{folder} ({error.strerror})", "Choose another folder."
        problem = Problem(CLUSTER, "health_directory", found, "a folder to write to", advice, "InvalidVariable")
        raise AnsibleActionFail(str(problem)) from error
    return list(paths)
