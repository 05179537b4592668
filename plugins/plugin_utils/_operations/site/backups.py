# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run does with the timers for backups. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

from ..._frame.plan import Step, each
from ..._input import backup
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from . import build


def _kept_store(wanted: Wanted, observation: Observation | None) -> str:
    """Return the folder or bucket that a host has, although the inventory lacks ``cluster_backup``."""
    return observation.backup.get("store", "") if observation and wanted.details.backup == backup.UNSET else ""


def change(wanted: Wanted, observation: Observation | None) -> str:
    """Return the step of the plan for a control plane, or an empty text."""
    kind, timer = wanted.details.backup, observation.backup if observation else {}
    backups = "backups" if kind == backup.CONFIGURED else "local backups"
    if kind == backup.NONE:
        return "remove the timer for backups" if timer.get("installed") else ""
    if _kept_store(wanted, observation):
        return "" if timer.get("runs") else "start the timer for backups again"
    if not timer.get("runs"):
        return f"install the timer for {backups}"
    if timer["status"].get("settings") != wanted.details.backup_digest:
        return f"change the settings of the {backups}"
    return ""


def is_visited(wanted: Wanted, step: build.Step, observation: Observation | None) -> bool:
    """Return whether the run applies ``cluster_backup`` on a host. It leaves working local backups to their timer."""
    details = wanted.details
    if step.role != build.CONTROL_PLANE:
        return False
    if details.backup == backup.CONFIGURED:
        return True
    if details.backup == backup.NONE:
        return bool(change(wanted, observation))
    if observation is None or step.action != phases.NOTHING:
        return True
    if details.recovers:
        return not details.only_repairs  # a timer waits until it is told of a restore
    status = observation.backup.get("status", {})
    if change(wanted, observation) or status.get("error") or _has_other_etcd(observation):
        return True
    last = status.get("last", {})
    is_incomplete = last.get("path") not in observation.backup.get("local", ()) or last["missing"]
    return not _kept_store(wanted, observation) and bool(is_incomplete or not step.prepared)


def steps(wanted: Wanted, visited: Mapping[str, tuple[build.Step, Observation | None]]) -> list[Step]:
    """Return the steps for the hosts that the run visits."""
    changes, checked, working = {}, [], []
    for host, (kubeadm, observation) in sorted(visited.items()):
        if description := change(wanted, observation):
            changes[host] = description
        elif kubeadm.prepared and _has_working_store(wanted, observation):
            working.append(host)
        else:
            checked.append(host)
    # Whether a backup is missing changes with each run of the timer, which must not void an approval.
    check = "update the timer for backups where it differs, and take a backup if one is missing"
    return [
        *each(changes, "plan_backup"),
        Step(check, checked, "plan_backup", is_routine=True, covered_by=CLUSTER),
        Step("", working, "plan_backup"),
    ]


def _has_working_store(wanted: Wanted, observation: Observation | None) -> bool:
    """Return whether the last backup to the inventory's folder or bucket has succeeded, and is of this etcd."""
    if observation is None or wanted.details.backup != backup.CONFIGURED or wanted.details.recovers:
        return False
    status = observation.backup["status"]
    return bool(status.get("last")) and not status.get("error") and not _has_other_etcd(observation)


def _has_other_etcd(observation: Observation) -> bool:
    return len({observation.backup.get("status", {}).get("etcd", ""), observation.etcd.cluster_id} - {""}) > 1


def lines(wanted: Wanted, plan: build.Plan, observations: Mapping[str, Observation | None]) -> list[str]:
    """Return the lines of the printed plan on backups that go on without a variable."""
    stores = {host: _kept_store(wanted, observations[host]) for host in build.hosts_of(plan, build.CONTROL_PLANE)}
    return [
        f"Backups: they go on to {store}, although the inventory lacks cluster_backup ({some(hosts)})"
        for store, hosts in by_value(stores).items()
        if store
    ]
