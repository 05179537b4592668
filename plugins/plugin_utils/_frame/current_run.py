# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a step of the action ``operation`` knows of its run: the variables, the shared notes and the cluster's state."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from .._input import local_proxy
from .._input.inventory import Inventory
from .._state import split_brain
from .._state.observation import Observation
from .._state.unfinished import Unfinished, unfinished
from . import action, approval, records, rules, run_notes

OFF_VALUES = ("none", "", "false", "no", "off", "0", "show")
"""The values, in lower case, with which a variable turns nothing on. ``show`` is one of ``encryption_action``."""
OBSERVATION = "__operation_observation"
"""The variable in which most playbooks register the result of ``node_info``."""


class Run:
    """The present operation, as one task sees it.

    Attributes:
        name: the name of the playbook, which is a key of ``records.OPERATIONS``.
        notes: the shared notes as they were when the step began. They do not follow ``run_notes.add``.
        variables: the variables of the task, with their templates not yet rendered.
        templar: renders these templates.
        check_mode: whether the task runs with ``--check``.
    """

    def __init__(self, name: str | None, variables: Mapping[str, Any], templar: Any, *, check_mode: bool) -> None:
        self.variables = variables
        self.templar = templar
        self.check_mode = check_mode
        self.notes = run_notes.current()
        self.name: str = name or self.value("__operation") or self.notes.get("operation") or "plan"
        self._record = records.OPERATIONS[self.name]

    # The inventory and the command line

    @property
    def record(self) -> records.Operation:
        """The rules of the playbook."""
        return self._record.widened(self.notes.get("widened", False))

    @property
    def groups(self) -> Mapping[str, list[str]]:
        groups: Mapping[str, list[str]] = self.variables["groups"]
        return groups

    @property
    def play_hosts(self) -> list[str]:
        """The hosts of the present play, including those that have failed."""
        hosts: list[str] = self.variables["ansible_play_hosts_all"]
        return hosts

    def value(self, name: str) -> Any:
        """Return the rendered value of a variable of this task, or None if it is not set."""
        return self.templar.template(self.variables.get(name))

    def is_on(self, name: str) -> bool:
        return str(self.value(name)).lower() not in OFF_VALUES

    @cached_property
    def inventory(self) -> Inventory:
        """The variables of the control planes that are not dead or, without any, those of the task's host."""
        control_planes = set(self.groups.get("control_plane", ())) - set(self.groups.get(records.DEAD, ()))
        hosts = sorted(control_planes) or [self.variables["inventory_hostname"]]
        return Inventory.of_run(hosts, self.variables, self.templar)

    def setting(self, name: str) -> Any:
        """Return a variable from the first control plane that has it. An invalid value ends the run."""
        values = [self.inventory.value(host, name) for host in self.inventory.scope]
        action.refuse(self.inventory.problems_of(name))
        return next((value for value in values if value is not None), None)

    @property
    def endpoint(self) -> str:
        """The API endpoint of the inventory, which is empty if it has none."""
        values = self.inventory.values(self.inventory.scope[0], local_proxy.VARIABLES)
        return local_proxy.endpoint(values) or ""

    @property
    def approved_digest(self) -> str:
        """The digest of the plan that the user has approved, which is empty for a run that may apply any plan."""
        return str(self.setting(approval.VARIABLE) or self.value("__operation_approved") or "")

    @property
    def changes_cluster(self) -> bool:
        """Whether the playbook changes the cluster with these variables. Check mode makes no difference here."""
        if self.record.changes == records.ALWAYS:
            return True
        return any(self.is_on(name) for name in self.record.changes)

    @property
    def applies_plan(self) -> bool:
        return self.changes_cluster and not self.check_mode

    def results(self, variable: str) -> dict[str, Mapping[str, Any]]:
        """Return the results of a task by host, for the hosts that have registered one in this variable."""
        hosts = {*self.groups["all"], "localhost"}
        results = action.registered({"scope": hosts, "observation": variable}, self.variables)
        return {host: result for host, result in results.items() if result}

    # The state of the cluster, as far as the earlier tasks of the operation have observed it

    @cached_property
    def observations(self) -> rules.Observations:
        """The state of each control plane and etcd host that was asked, or None for one that has not answered.

        Playbooks register the results of ``node_info`` in three different places.
        """
        if self.name == "remove_node":
            # It makes its plan on localhost, and asks the control planes in a loop.
            results = self.variables.get("remove_node_control_planes", {}).get("results", ())
            return {result["item"]["host"]: action.observation(result) for result in results}
        has_checked_inventory = "goal" in self.notes  # only the action inventory_check writes this note
        if has_checked_inventory:
            outside_limit = self.variables.get("__cluster_plan_outside", {}).get("results", ())
            return self._registered_observations("__cluster_plan_observation", outside_limit)
        return self._registered_observations(OBSERVATION, ())

    def _registered_observations(self, variable: str, outside_limit: Any) -> dict[str, Observation | None]:
        servers = {*self.groups.get("control_plane", ()), *self.groups.get("etcd", ())}
        scope = servers.intersection(self.play_hosts) if variable in self.variables else set()
        return action.observations(
            {"scope": scope, "observation": variable, "outside_scope": outside_limit}, self.variables
        )

    @cached_property
    def answering(self) -> dict[str, Observation]:
        """The state of those of these hosts that have answered."""
        return {host: observation for host, observation in sorted(self.observations.items()) if observation}

    @cached_property
    def unfinished_work(self) -> list[Unfinished]:
        return unfinished(self.answering, self.endpoint)

    @property
    def has_quorum(self) -> bool:
        if split_brain.with_quorum(self.answering):
            return True
        return any(observation.api_answers for observation in self.answering.values())

    @property
    def cluster_id(self) -> str:
        ca = next((observation.ca for observation in self.answering.values() if observation.ca), None)
        return pki.cluster_id(ca)
