# SPDX-License-Identifier: GPL-3.0-or-later
"""Each task that downloads gets the environment of cluster_proxy, in each play that runs it."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
PLAYBOOKS = sorted([*ROOT.glob("playbooks/*.yml"), *ROOT.glob("playbooks/_*/*.yml")])
DOWNLOADERS = {
    *(f"ansible.builtin.{name}" for name in ("apt", "dnf", "get_url", "package", "pip", "rpm_key", "uri")),
    *(f"kubeadm.ha.{name}" for name in ("held_packages", "host_packages", "verified_binaries")),
}
Task = Mapping[str, Any]


@functools.cache
def load(path: Path) -> list[Task]:
    return list(yaml.safe_load(path.read_text(encoding="utf-8")))


def matching(folder: Path, name: str) -> list[Path]:
    """The files that a name can mean. A template in it stands for any text."""
    name = re.sub(r"{{ __operation_plan.*?}}", "_*/tasks/plan.yml", name)
    found = sorted(folder.glob(re.sub(r"{{.*?}}", "*", name)))
    assert found, f"{folder}/{name}"
    return found


def called(task: Task, folder: Path, drain_work: str) -> Iterator[tuple[Task, Path]]:
    """What a play, a role, a block or a task runs directly, each with the folder of its file."""
    for key in ("roles", "pre_tasks", "tasks", "post_tasks", "handlers", "block", "rescue", "always"):
        yield from ((child, folder) for child in task.get(key, ()))
    files = []
    for how in ("import", "include"):
        name = task.get(f"ansible.builtin.{how}_tasks")
        if name and "__hook_files" not in name and "__turn.hooks" not in name:  # those are the user's
            name = name.replace("{{ __drain_work }}", drain_work)
            files += [path for path in matching(folder, name) if path.name != "main.yml"]
    role = task.get("ansible.builtin.import_role") or task.get("ansible.builtin.include_role") or {}
    if name := role.get("name") or task.get("role"):
        name = re.sub(r"{{.*join_role }}", "*_join", name.removeprefix("kubeadm.ha."))
        files += matching(ROOT / "roles", f"{name}/tasks/{role.get('tasks_from', 'main')}.yml")
    yield from ((child, path.parent) for path in files for child in load(path))


def downloads(task: Task, folder: Path, callers: tuple[Task, ...] = ()) -> Iterator[tuple[Task, ...]]:
    """Each task that downloads, after the play, the roles and the blocks that lead to it."""
    chain = (*callers, task)
    emptied = {name for one in chain for name, value in {**one, **one.get("vars", {})}.items() if value == []}
    if task.get("when") in [f"{name} | length > 0" for name in emptied]:
        return
    installs = any(
        task[name].get("state") != "absent" and "failure" not in task[name] for name in DOWNLOADERS & task.keys()
    )
    if installs or "packages" in (task.get("kubeadm.ha.node_info") or {}):
        yield chain
    drain_work = "".join(one.get("vars", {}).get("__drain_work", "") for one in chain)
    for child, its_folder in called(task, folder, drain_work):
        yield from downloads(child, its_folder, chain)


def of_playbook(path: Path) -> list[tuple[Task, ...]]:
    return [chain for play in load(path) for chain in downloads(play, path.parent)]


def has_proxy(task: Task) -> bool:
    return bool(re.search(r"cluster_proxy\b.*\| kubeadm\.ha\.proxy_environment", task.get("environment", ""), re.S))


@pytest.mark.parametrize("path", PLAYBOOKS, ids=lambda path: path.name)
def test_each_download_uses_the_proxy(path: Path) -> None:
    lacking = [chain for chain in of_playbook(path) if not any(map(has_proxy, chain))]
    assert [f"{chain[0]['name']}: {chain[-1]['name']}" for chain in lacking] == []


def test_search_reaches_each_download_of_the_roles() -> None:
    reached = {chain[-1]["name"] for path in PLAYBOOKS for chain in of_playbook(path)}
    tasks = [(task, path.parent) for path in ROOT.glob("roles/*/tasks/*.yml") for task in load(path)]
    existing = {chain[-1]["name"] for task, folder in tasks for chain in downloads(task, folder)}
    assert existing - reached == {"Install keepalived"}  # site.yml installs it together with HAProxy
