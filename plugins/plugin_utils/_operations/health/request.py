# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the health report needs: the inventory, the results of the hosts, the clock, and the stored backups."""

from __future__ import annotations

import datetime
import os
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import stores
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive

from ..._frame import action, backup_settings
from ..._health import restorable
from ..._health.finding import Finding, State
from ..._input import pools
from ..._input.inventory import Inventory
from ..._state import in_force
from ..site import default_enforcer

Result = Mapping[str, Any]

# The variables in which the tasks of health.yml register their results.
_SHARED_PROBE_STEPS = ("__health_started", "__health_ended")
_BACKUP_READING = "__snapshot_verified"


@dataclass(frozen=True)
class Probes:
    """What the module ``pod_probe`` has returned.

    Attributes:
        by_host: the results of the step ``try``.
        shared_steps: those of the steps that run on one control plane.
        end_findings: what the step ``end`` has found.
    """

    by_host: Mapping[str, Result]
    shared_steps: Sequence[Result]
    end_findings: Sequence[Result]


@dataclass(frozen=True)
class Backups:
    """The backups of the cluster. The two functions read, so the report calls them only if it needs the answer.

    Attributes:
        kind: what ``cluster_backup`` asks for.
        settings: of the timer.
        readings: by control plane, the result of reading its last backup again.
        directory: the folder with snapshots on the controller.
        snapshot_times: for the ID of a cluster, when its snapshots in that folder were written, the newest first.
            It returns None without the folder.
        check_bucket: for the settings of a bucket and the path of a backup, whether a restore would find it there.
    """

    kind: str
    settings: Mapping[str, Any]
    readings: Mapping[str, Result]
    directory: str
    snapshot_times: Callable[[str], list[float] | None]
    check_bucket: Callable[[Mapping[str, Any], str], list[Finding]]


@dataclass(frozen=True)
class Request:
    """All that the report is made of.

    Attributes:
        module_errors: of the hosts that answer, but on which ``node_info`` has failed.
        probes: None for a run without probe pods.
        waivers: the value of ``health_waivers``.
        fail_on: the value of ``health_fail_on``.
        declared_pools: those of ``cluster_pools``.
    """

    state: State
    cluster_name: str
    module_errors: list[Problem]
    probes: Probes | None
    backups: Backups
    waivers: Mapping[str, Any]
    fail_on: str
    now: datetime.datetime
    declared_pools: Mapping[str, pools.Pool] = field(default_factory=dict)


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Any) -> Request:
    """Return the request for the options of the action ``health_report``.

    Raises:
        AnsibleActionFail: the inventory is invalid.
    """
    inventory = Inventory(options, task_vars, templar)
    action.refuse(action.input_problems(inventory, first=False))
    seconds = time.time() - (options["looked_since"] or time.time())
    seen = action.gather(options, task_vars)
    wanted = in_force.settled(action.wanted_of(options, inventory), seen)
    state = State(default_enforcer.kept(wanted, seen), seen, seconds)
    control_planes = state.answered.keys() & wanted.control_plane
    directory = options["snapshot_directory"] or ""
    return Request(
        state=state,
        cluster_name=inventory.cluster["cluster_name"],
        module_errors=action.module_errors(action.registered(options, task_vars)),
        probes=_probes(options, task_vars) if options["probes"] else None,
        backups=Backups(
            kind=backup_settings.kind(inventory),
            settings=backup_settings.of_timer(inventory),
            readings={host: task_vars["hostvars"][host].get(_BACKUP_READING, {}) for host in sorted(control_planes)},
            directory=directory,
            snapshot_times=partial(_snapshot_times, directory),
            check_bucket=check_bucket,
        ),
        waivers=options["waivers"],
        fail_on=options["fail_on"],
        now=datetime.datetime.now(datetime.timezone.utc),
        declared_pools=pools.of(inventory.cluster[pools.VARIABLE]),
    )


def _probes(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> Probes:
    by_host = action.registered({**options, "observation": options["probes"]}, task_vars)
    return Probes(by_host, [task_vars.get(name, {}) for name in _SHARED_PROBE_STEPS], options["probes_end"])


def _snapshot_times(directory: str, cluster_id: str) -> list[float] | None:
    if not os.path.isdir(directory):
        return None
    return [os.path.getmtime(path) for path in archive.stored(directory, cluster_id)]


def check_bucket(settings: Mapping[str, Any], last_backup: str) -> list[Finding]:
    """List the bucket as a restore does."""
    bucket = stores.Bucket(settings, os.environ)
    try:
        return [*restorable.of_listing(bucket.name, bucket.paths(), last_backup)]
    except Refusal as refusal:
        return [restorable.of_unreadable_bucket(problem) for problem in refusal.problems]
