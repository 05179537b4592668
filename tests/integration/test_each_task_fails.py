# SPDX-License-Identifier: GPL-3.0-or-later
"""Each task of all playbooks and roles fails once, and its failure is one error of the result.

A stand-in fails in place of the task's module. It has the task's name, its loop and its keywords for failures. It
stands in the task's blocks, whose rescues keep the real tasks that pass the error on. Each case has a host of its own.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml
from failed_runs import ROOT, operation, run

Task = dict[str, Any]

STAND_IN = """
from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp=None, task_vars=None):
        cause = self._task.args["cause"]
        if self._task.args["kind"] == 0:
            raise KeyError(cause)
        if self._task.args["kind"] == 1:
            return {"failed": True, "rc": 1, "stderr": cause, "msg": "non-zero return code"}
        return {"failed": True, "msg": cause}
"""
FAIL = "ansible.builtin.fail"
# What the messages of rescues read.
VARIABLES = {
    "upgrade_made": {"rollback": "To go back, restore."},
    "__hook": "a",
    "__hook_files": {"a": "hook.yml"},
    "__turn": {"hooks": {"reinstall": "hook.yml"}},
}


@dataclass
class Case:
    """A task, and the rescues of its blocks, from the inside out."""

    place: str
    task: Task
    rescues: list[list[Task]]

    @property
    def is_ignored(self) -> bool:
        return self.task.get("ignore_errors") is True or self.task.get("failed_when") is False


def load(path: Path) -> list[Task]:
    return list(yaml.load(path.read_text(), yaml.CSafeLoader) or ())


def imported(task: Task, path: Path) -> Path | None:
    """The file of the tasks that this one stands for, unless a variable names it."""
    for verb in ("import", "include"):
        if role := task.get(f"ansible.builtin.{verb}_role"):
            name = role.get("tasks_from", "main").removesuffix(".yml")
            file = ROOT / "roles" / role["name"].removeprefix("kubeadm.ha.") / "tasks" / f"{name}.yml"
            return file if file.is_file() else None
        if isinstance(name := task.get(f"ansible.builtin.{verb}_tasks"), str) and (path.parent / name).is_file():
            return (path.parent / name).resolve()
    return None


def cases(tasks: list[Task], path: Path, rescues: list[list[Task]], ignores: Task) -> Iterator[Case]:
    for task in tasks:
        inherited = ignores | {name: task[name] for name in ("ignore_errors",) if name in task}
        if "block" in task:
            own = [[case.task for case in cases(task["rescue"], path, [], {})]] if "rescue" in task else []
            yield from cases(task["block"], path, own + rescues, inherited)
            yield from cases(task.get("rescue", []) + task.get("always", []), path, rescues, inherited)
        elif file := imported(task, path):
            yield from cases(load(file), file, rescues, inherited)
        else:
            yield Case(f"{path.relative_to(ROOT)}: {task['name']}", inherited | task, rescues)


def all_cases() -> list[Case]:
    """Each task once, and once more for each other rescue that it can stand in."""
    found = {}
    for path in sorted([*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/tasks/*.yml")]):
        if {"files", "vars"}.isdisjoint(path.relative_to(ROOT).parts):
            for entry in load(path):
                if "ansible.builtin.import_playbook" not in entry:
                    parts = [entry.get(name, []) for name in ("pre_tasks", "tasks", "post_tasks", "handlers")]
                    tasks = [task for part in parts for task in part] if "hosts" in entry else [entry]
                    found |= {(case.place, str(case.rescues)): case for case in cases(tasks, path, [], {})}
    return list(found.values())


def passing_on(rescue: list[Task]) -> list[Task]:
    """The task with which a rescue ends the run. If it keeps the error for a later play, a task that fails with it."""
    for task in rescue:
        if FAIL in task:
            return [{FAIL: task[FAIL]}]
        for value in task.get("ansible.builtin.set_fact", {}).values():
            if "ansible_failed_result" in str(value):
                return [{FAIL: {"msg": value}}]
    raise AssertionError(f"this rescue hides the failure: {rescue}")


def failing(case: Case, number: int) -> Task:
    task: Task = {"name": case.task["name"].replace("{{", "").replace("}}", "")}
    task["stand_in"] = {"cause": f"cause-{number}-end", "kind": number % 3}
    task["ignore_errors"] = case.is_ignored
    if "loop" in case.task:
        task["loop"] = [1]
    if case.task.get("no_log") is True:
        task["no_log"] = True
    for rescue in case.rescues:
        task = {"block": [task], "rescue": passing_on(rescue)}
    return task


def test_each_failure_is_one_error_with_its_cause(tmp_path: Path) -> None:
    by_host = {f"case{number}": case for number, case in enumerate(all_cases())}
    assert len(by_host) > 400
    (tmp_path / "action_plugins").mkdir()
    (tmp_path / "action_plugins/stand_in.py").write_text(STAND_IN)
    for number, (host, case) in enumerate(by_host.items()):
        (tmp_path / f"{host}.yml").write_text(yaml.safe_dump([failing(case, number)]))
    # With the strategy linear, each host would step through the tasks of all others.
    play = {"hosts": "case*", "strategy": "host_pinned", "vars": VARIABLES}
    play["tasks"] = [{"include_tasks": "{{ inventory_hostname }}.yml"}]
    plays = [{**play, "hosts": [*by_host][first : first + 10] + ["cp1"]} for first in range(0, len(by_host), 10)]
    (tmp_path / "cp1.yml").write_text("[]")

    done = run(tmp_path, operation(plays), by_host)

    assert done.result["status"] == "failed"
    wrong = {}
    for number, (host, case) in enumerate(by_host.items()):
        texts = [error["found"] + error["action"] for error in done.errors if error["host"] == host]
        cause = "no_log" if case.task.get("no_log") is True else f"cause-{number}-end"
        if [cause in text for text in texts] != ([] if case.is_ignored else [True]):
            wrong[f"{case.place} ({host})"] = texts
    assert wrong == {}
