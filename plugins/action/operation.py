# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The frame of all playbooks; the decisions are in ``plugin_utils/_operations/frame``."""

from __future__ import annotations

import contextlib
import getpass
import json
import os
import socket
import time
from collections.abc import Mapping
from dataclasses import asdict
from functools import cached_property
from typing import Any

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common import lease_file
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed, report, some
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import local_proxy
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.variables import DEFAULTS
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations import run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.action import (
    PlanAction,
    gather,
    module_errors,
    observation,
    refuse,
    registered,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.frame import (
    advice,
    approval,
    lease,
    records,
    rules,
    safeguards,
    steps,
    strategy,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import split_brain
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.unfinished import Unfinished, unfinished

STEPS = ("open", "lease", "check", "approve", "report", "gate", "close")
WAIT = "cluster_lease_wait_seconds"
_OFF = ("none", "", "false", "no", "off", "0", "show")


class ActionModule(PlanAction):
    """See plugins/modules/operation.py for options and return values."""

    OPTIONS = {"step": {"type": "str", "required": True, "choices": [*STEPS]}, "name": {"type": "str"}}

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        self.vars, self.noted = task_vars, run_notes.read()
        self.name: str = options["name"] or self._value("__operation") or self.noted.get("operation") or "plan"
        self.record = records.OPERATIONS[self.name]
        # --skip-tags or a condition of the user can leave out the first play.
        if options["step"] == "open" or self.noted.get("operation") != self.name:
            self._begin(is_first=options["step"] == "open")
        self.record = self.record.widened(self.noted.get("widened", False))
        if options["step"] != "report":
            refuse(strategy.check(str(self._task.get_play().strategy)))
        return getattr(self, f"_{options['step']}")() or {}

    def _begin(self, *, is_first: bool) -> None:
        if "lease" in self.noted:  # a playbook of the user can import several operations
            lease.order(self.noted["lease"], ends=True)
        user = f"user {os.getuid()}"
        with contextlib.suppress(KeyError, OSError):  # the user of a container can lack a name
            user = self._value("awx_user_name") or getpass.getuser()
        place = f"in job {job}" if (job := self._value("awx_job_id")) else f"on {socket.gethostname()}"
        own = lease.of_this_run(self.name, f"{user} {place}")
        early = {} if "lease" in self.noted or is_first else self.noted
        run_notes.write(**early | {"operation": self.name, "lease": own, "began": time.time(), "status": "refused"})
        run_notes.add(
            widened=bool(self.record.widened_by) and str(self._value(self.record.widened_by)).lower() not in _OFF
        )
        if is_first:
            run_notes.write("turns")
        self.noted = run_notes.read()

    def _open(self) -> None:
        limit = self.vars["ansible_play_hosts_all"] if "ansible_limit" in self.vars else None
        refuse([*records.check(self.record, self.vars["groups"], limit, self.vars["ansible_run_tags"])])
        if self.record.groups:
            self._check_safeguards(limit)
        if (dead := self.vars["groups"].get(records.DEAD)) and self.record.groups:
            Display().display(f"Hosts in the group {records.DEAD}, which this run does not contact: {some(dead)}")
        if self.record.names_misspelt:
            for line in report(self._inventory.misspelt(unknown=True)):
                Display().display(line)

    def _check_safeguards(self, limit: list[str] | None) -> None:
        groups = self.vars["groups"]
        hosts = {host for group in GROUPS for host in groups.get(group, ())} - {*groups.get(records.DEAD, ())}
        if limit is not None:
            hosts &= set(limit)
        inventory = Inventory.of_run(sorted(hosts), self.vars, self._templar)
        errors = safeguards.errors(self.name, inventory) if self._changes else []
        if not self._task.check_mode:
            refuse(errors)
        # The job that shows a plan has no digest yet.
        later_errors = [problem for problem in errors if problem.subject != approval.VARIABLE]
        for line in report([*later_errors, *safeguards.warnings(self.name, inventory)]):
            Display().display(line)

    def _lease(self) -> dict[str, Any]:
        if not self._changes or self._task.check_mode:
            return {"enough": True}
        given, own = self._setting(WAIT), self.noted["lease"]
        deadline, told = self.noted["began"] + (DEFAULTS[WAIT] if given is None else given), set[Problem]()

        def waits(other: Mapping[str, Any], is_alive: bool) -> bool:
            # A run that has already looked at the cluster waits only to see whether the other one lives.
            is_over = time.time() > deadline or "__operation_has_looked" in self.vars
            if (is_alive and is_over) or (self.record.repairs and not self._has_quorum):
                return False
            if (problem := lease_file.problem(other, "This run waits for it.")) not in told and not is_over:
                told.add(problem)
                Display().display(str(problem))
            return True

        state, found = lease.take(self._shell, own, waits)
        if state == lease_file.OTHER and (not self.record.repairs or self._has_quorum):
            refuse([lease_file.problem(found, "Wait until it has ended, or stop it. Then run the same command again.")])
        if state == lease_file.OTHER:
            Display().warning(str(lease_file.problem(found, "Stop it. A repair without a quorum does not wait.")))
        elif found.get("operation") == self.name:
            run_notes.add(approved=True, **({"stored": found} if found["digest"] == self._approved else {}))
        lease.keep(self._shell, own, had=state == lease_file.HELD)
        # All runs ask the control planes in the same order, so that they meet on the first one that answers.
        return {
            "enough": bool(state)
            and {*self.vars["ansible_play_hosts_all"]} <= {*self.vars["groups"].get("workers", ())}
        }

    def _shell(self, command: str) -> str | None:
        try:
            return str(self._low_level_execute_command(command)["stdout"])
        except AnsibleError:  # the plan reports hosts that do not answer
            return None

    def _check(self) -> None:
        if self.record.needs_answers:
            refuse(
                module_errors(registered({"scope": self._seen, "observation": "__operation_observation"}, self.vars))
            )
        if self._changes:
            refuse([*rules.check(self.record, self._seen, self._work, self._endpoint)])

    def _approve(self) -> None:
        self._check()
        if not self.record.result:
            return run_notes.add(status="started")
        found = [approval.Step(**one) for one in self.noted.get("steps", ())]
        if self.name in steps.OF_RESULT:
            found += steps.OF_RESULT[self.name](self.vars[self.record.result])
        if self.name in steps.OF_EACH_HOST:
            each = registered(
                {"scope": self.vars["ansible_play_hosts_all"], "observation": self.record.result}, self.vars
            )
            found += [approval.Step(host, one) for host in each for one in steps.OF_EACH_HOST[self.name](each[host])]
        found = [*dict.fromkeys(found)]
        cluster = self.vars[self.record.result].get("cluster_id") or self._cluster_id
        scope = self.record.planned_on or sorted(self.vars["ansible_play_hosts_all"])
        given = [str(self._value(f"{self.name}_{name}") or "").lower() for name in self.record.options]
        goal = [self.record.result, self.noted.get("goal"), scope, ["" if one in _OFF else one for one in given]]
        digest = approval.digest(goal, [cluster, self.noted.get("charts")], found)
        run_notes.add(digest=digest, cluster_id=cluster, steps=[*map(asdict, found)])
        others = [one for one in self._work if one.playbook != self.name]
        lines = [
            f"Unfinished: {one.name}. Repeat its command, or run {advice.Command(one.playbook, one.variables)}"
            for one in others
        ]
        Display().display("\n".join([*lines, *approval.lines(found), f"Digest of this plan: {digest}"]))
        applies = self._changes and not self._task.check_mode
        if applies and self._looks and not lease.is_held(self.noted["lease"]):
            action = f"Start no other run. Check that control planes have flock, and free space in {lease_file.FOLDER}."
            Display().warning(str(Problem(CLUSTER, "lease", "none of this run", "one", action, "OperationRunning")))
        if applies and self.vars["groups"].get("plan_kubespray"):
            refuse(rules.before_takeover(str(self._value("take_over_confirm") or ""), cluster))
        if self._approved and self._changes:
            refuse(approval.check(self._approved, digest, found, self.noted.get("stored", {})))
            if digest != self._approved and any(not step.is_routine for step in found):
                Display().display(f"This is the rest of the approved plan {self._approved}.")
            stored = self.noted.get("stored") or approval.record(self._approved, found)
            lease.order(self.noted["lease"], approval=json.dumps(stored | {"operation": self.name}))
        return run_notes.add(
            status="started" if applies else "planned",
            approved=self.noted.get("approved") or bool(self._approved),
            unfinished=[one.name for one in self._work],
        )

    def _report(self) -> dict[str, Any]:
        noted, command = self.noted, None
        if "next" in noted:
            command = noted["next"] and advice.Command(**noted["next"])
        elif noted["status"] == "refused":
            command = advice.after(
                self.name, [Problem(**one) for one in noted.get("errors", ())] or [*rules.signs(self._seen)], self._work
            )
        if command:
            Display().display(f"Next, run {command}")
        if "unfinished" not in noted:
            run_notes.add(
                unfinished=[one.name for one in self._work], cluster_id=noted.get("cluster_id") or self._cluster_id
            )
        run_notes.add(next=command and asdict(command))
        return _result()

    def _gate(self) -> None:
        # Ansible goes on after a host has become unreachable, also with any_errors_fatal.
        heading, again = "The run has stopped.", "run the same command again."
        if lost := sorted({*self.vars["ansible_play_hosts_all"]} - {*self.vars["ansible_play_hosts"]}):
            found, action = f"an unfinished step on {listed(lost)}", f"See the error above, and {again}"
            refuse([Problem(CLUSTER, f"{self.name}.yml", found, "none", action, "UnfinishedRun")], heading)
        if expired := lease.check_renewal(self.noted["lease"]):
            Display().warning(str(expired))
        if not self.record.repairs and lease.is_lost(self.noted["lease"]):
            refuse(
                [lease_file.problem({}, f"This run has lost the lease. When the other one has ended, {again}")], heading
            )

    def _close(self) -> dict[str, Any]:
        self._gate()
        is_used = self.noted.get("approved") or self.name == "reset"
        lease.order(self.noted["lease"], ends=True, approval="" if is_used else "keep")
        run_notes.add(status="planned" if self.noted["status"] == "planned" or self._task.check_mode else "done")
        if later := run_notes.read("turns").get("later"):
            Display().display(f"Left for the next run: {some(later)}. To continue, run the same command again.")
            run_notes.add(next=asdict(advice.Command(self.name, repeat=True)))
        result = _result()
        run_notes.write()
        return result

    def _value(self, name: str) -> Any:
        return self._templar.template(self.vars.get(name))

    def _setting(self, name: str) -> Any:
        """A variable of the frame, from the first host that has it."""
        found = [self._inventory.value(host, name) for host in self._inventory.scope]
        refuse(self._inventory.problems_of(name))
        return next((value for value in found if value is not None), None)

    @cached_property
    def _inventory(self) -> Inventory:
        groups = self.vars["groups"]
        planes = sorted({*groups.get("control_plane", ())} - {*groups.get(records.DEAD, ())})
        return Inventory.of_run(planes or [self.vars["inventory_hostname"]], self.vars, self._templar)

    @property
    def _endpoint(self) -> str:
        return local_proxy.endpoint(self._inventory.values(self._inventory.scope[0], local_proxy.VARIABLES)) or ""

    @property
    def _approved(self) -> str:
        return str(self._setting(approval.VARIABLE) or self._value("__operation_approved") or "")

    @property
    def _changes(self) -> bool:
        names = self.record.changes
        return names == records.ALWAYS or any(str(self._value(name)).lower() not in _OFF for name in names)

    @cached_property
    def _seen(self) -> rules.Seen:
        """The hosts with a control plane or an etcd member, as far as this operation has asked them."""
        if self.name == "remove_node":
            each = self.vars.get("remove_node_control_planes", {}).get("results", ())
            return {one["item"]["host"]: observation(one) for one in each}
        members = {host for group in ("control_plane", "etcd") for host in self.vars["groups"].get(group, ())}
        name = "__cluster_plan_observation" if "goal" in self.noted else "__operation_observation"
        outside = self.vars.get("__cluster_plan_outside", {}).get("results", ()) if "goal" in self.noted else ()
        scope = members.intersection(self.vars["ansible_play_hosts_all"]) if name in self.vars else ()
        return gather({"scope": scope, "observation": name, "outside_scope": outside}, self.vars)

    @cached_property
    def _looks(self) -> split_brain.Looks:
        return {host: look for host, look in sorted(self._seen.items()) if look}

    @cached_property
    def _work(self) -> list[Unfinished]:
        return unfinished(self._looks, self._endpoint)

    @property
    def _has_quorum(self) -> bool:
        return bool(split_brain.with_quorum(self._looks)) or any(look.api_answers for look in self._looks.values())

    @property
    def _cluster_id(self) -> str:
        return pki.cluster_id(next((look.ca for look in self._looks.values() if look.ca), None))


def _result() -> dict[str, Any]:
    """The statistic, as set_stats returns it."""
    noted = run_notes.read()
    command = noted.get("next") or (noted["status"] == "started" and {"playbook": noted["operation"], "repeat": True})
    following = advice.Command(**command) if command else None
    result = {
        **{name: noted.get(name, "") for name in ("operation", "status", "cluster_id", "digest")},
        **{name: noted.get(name, []) for name in ("errors", "unfinished")},
        "steps": [{"subject": one["subject"], "action": one["action"]} for one in noted.get("steps", ())],
        "next": following and {**asdict(following), "command": str(following)},
        "seconds": round(time.time() - noted["began"]),
    }
    return {"ansible_stats": {"data": {"operation_result": result}, "per_host": False, "aggregate": False}}
