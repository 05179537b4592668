# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the plan of replace.yml needs: the choice of hosts, their hooks, the observations and the record."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import replacement

from ..._frame import action, backup_settings, drain_order, noted_steps
from ..._frame.approval import Change
from ..._health.finding import State
from ..._input import hooks, name_lists, variables
from ..._input.inventory import GROUPS, Inventory
from ..._state import conflicts
from ..._state.observation import Observation
from . import choice

OPTIONS: dict[str, Any] = {
    **action.CLUSTER_OPTIONS,
    "hosts": {"type": "raw"},
    "batch": {"type": "str"},
}
Record = Mapping[str, Mapping[str, Any]]
"""See ``replacement.observe``."""


@dataclass(frozen=True)
class Request:
    """The cluster, and what the user asks of this run.

    Attributes:
        state: without the hosts that are on their way out or in, which no check can judge.
        spares: see ``choice.read``.
        groups: the hosts of the inventory, including those that ``state`` leaves out.
        observations: of all these hosts.
        record: of an earlier run that has not finished.
        hooks: by host, the paths of its hooks.
        extra_hooks: by host, see ``hooks.extra``.
        backup_kind: see ``backup_settings.kind``.
        site_steps: what site.yml would do now. It is empty if an earlier run has begun with a host.
        has_hosts_entries: some hosts get the names of all others in /etc/hosts.
    """

    state: State
    spares: Mapping[str, str]
    groups: Mapping[str, frozenset[str]]
    observations: Mapping[str, Observation | None]
    record: Record = field(default_factory=dict)
    hooks: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    extra_hooks: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    batch: str = "1"
    backup_kind: str = ""
    site_steps: Sequence[Change] = ()
    has_hosts_entries: bool = False

    def stage_of(self, host: str) -> str:
        return str(self.record.get(host, {}).get("stage", replacement.WAITING))

    def at(self, *stages: str) -> list[str]:
        """The hosts of this run that are at one of these stages."""
        return [host for host in self.spares if self.stage_of(host) in stages]


def read_input(
    options: Mapping[str, Any], task_vars: Mapping[str, Any], inventory: Inventory, loader: DataLoader
) -> tuple[dict[str, str], dict[str, dict[str, str]]]:
    """Return the spare and the hooks of each host to replace. It needs no observations.

    Raises:
        AnsibleActionFail: the input is wrong.
    """
    spares, problems = choice.read(name_lists.split(options["hosts"]), task_vars["groups"])
    action.refuse(problems + drain_order.check("replace", options["batch"] or "1", ""))
    files, problems = hooks.read(inventory, spares, loader, (*hooks.NAMES, hooks.REINSTALL))
    without_way = [host for host, spare in spares.items() if not spare and hooks.REINSTALL not in files.get(host, {})]
    action.refuse(problems or variables.merge([_without_hook(host) for host in without_way], inventory.scope))
    return spares, files


def _without_hook(host: str) -> Problem:
    advice = "Write a task file that reinstalls a machine. Or name a spare machine: -e replace_hosts=OLD=NEW."
    return Problem(host, "cluster_hook_reinstall", "nothing", "a task file", advice, "MissingVariable")


def read_record(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> Record:
    answering = {host: seen for host, seen in action.observations(options, task_vars).items() if seen}
    cluster = next(iter(conflicts.showing_cluster(answering).values()), None)
    record: Record = cluster.settings.get("replacement", {}) if cluster else {}
    return record


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Templar, loader: DataLoader) -> Request:
    """Return the request of a task with ``OPTIONS``.

    Raises:
        AnsibleActionFail: the input is wrong, or a host could not be observed.
    """
    whole = Inventory(options, task_vars, templar)
    spares, hook_files = read_input(options, task_vars, whole, loader)
    observations, record = action.observations(options, task_vars), read_record(options, task_vars)
    away = hosts_away(spares, record, observations)
    present = {
        **options,
        **{name: [host for host in options[name] if host not in away] for name in (*GROUPS, "scope")},
    }
    wanted, seen = action.cluster_state(Inventory(present, task_vars, templar), present, task_vars, [])
    return Request(
        state=State(wanted, seen),
        spares=spares,
        groups=whole.groups,
        observations=observations,
        record=record,
        hooks=hook_files,
        extra_hooks={host: hooks.extra(whole, host) for host in spares},
        batch=options["batch"] or "1",
        backup_kind=backup_settings.kind(whole),
        has_hosts_entries=bool(whole.details(task_vars["groups"]).hosts_entries),
        site_steps=noted_steps.read(),
    )


def hosts_away(spares: Mapping[str, str], record: Record, observations: Mapping[str, Observation | None]) -> set[str]:
    """Return the hosts that an earlier run has begun with or has removed, and the spares that have not joined yet."""
    begun = {host for host, entry in record.items() if entry["stage"] in replacement.BEGUN}
    removed = {host for host, entry in record.items() if entry["stage"] == replacement.DONE and entry["spare"]}
    new = {
        spare
        for spare in spares.values()
        if (seen := observations.get(spare)) and not (seen.is_member or seen.back_ends)
    }
    return begun | removed | new
