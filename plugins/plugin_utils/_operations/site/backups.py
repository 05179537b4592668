# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run does with the timers for backups. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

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
    has_other_etcd = len({status.get("etcd", ""), observation.etcd.cluster_id} - {""}) > 1
    if change(wanted, observation) or status.get("error") or has_other_etcd:
        return True
    last = status.get("last", {})
    is_incomplete = last.get("path") not in observation.backup.get("local", ()) or last["missing"]
    return not _kept_store(wanted, observation) and bool(is_incomplete or not step.prepared)


def lines(wanted: Wanted, plan: build.Plan, observations: Mapping[str, Observation | None]) -> list[str]:
    """Return the lines of the printed plan."""
    texts = dict(plan.backup_changes)
    for host, step in plan.steps.items():
        if host not in texts and step.role == build.CONTROL_PLANE:
            if store := _kept_store(wanted, observations[host]):
                texts[host] = f"they go on to {store}, although the inventory lacks cluster_backup"
            elif wanted.details.backup == backup.CONFIGURED:
                texts[host] = "a timer"
    return [f"Backups: {text} ({some(hosts)})" for text, hosts in by_value(texts).items()]
