# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs ``ansible-playbook --syntax-check`` on tasks."""

from __future__ import annotations

import importlib
import json
import os
import re
import subprocess
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import ansible
import yaml
from ansible import constants
from ansible.plugins.loader import action_loader, module_loader

_PLAY = "- hosts: all\n  tasks:\n"
_LINE_IN_ERROR = re.compile(r"/dev/stdin(?::|': line )(\d+)")
_QUIET = {"ANSIBLE_ASK_VAULT_PASS": "0", "ANSIBLE_FORCE_COLOR": "0", "ANSIBLE_LOG_PATH": os.devnull}


@dataclass(frozen=True)
class Mistake:
    """The first thing that Ansible refuses.

    Attributes:
        message: what it prints. It can quote secrets.
        index: the position of the task, if Ansible names it.
    """

    message: str
    index: int | None


def first_mistake(tasks: Sequence[Mapping[str, Any]], playbook_folder: str) -> Mistake | None:
    """Check tasks as if they were in a playbook of this run. They can be from the vault, so they go through a pipe."""
    playbook = _PLAY + "".join(f"  - {_as_line(task)}" for task in tasks)
    arguments = ["--syntax-check", "--inventory=localhost,", "/dev/stdin"]
    process = _run("playbook", arguments, playbook, _search_paths(playbook_folder))
    if process.returncode == 0:
        return None
    line = _LINE_IN_ERROR.search(process.stderr)
    index = int(line[1]) - _PLAY.count("\n") - 1 if line else -1
    return Mistake(process.stderr, index if 0 <= index < len(tasks) else None)


def keywords() -> list[str]:
    """Return the keywords that ``ansible-doc`` lists."""
    process = _run("doc", ["--type=keyword", "--list", "--json"], "", {})
    return list(json.loads(process.stdout)) if process.returncode == 0 else []


def _as_line(task: Mapping[str, Any]) -> str:
    """Return a task as one line of YAML. A template stands in for other types than JSON's, such as encrypted values."""
    plain = json.loads(json.dumps(task, skipkeys=True, default=lambda _value: "{{ value }}"))
    return yaml.safe_dump(plain, default_flow_style=True, default_style='"', sort_keys=False, width=sys.maxsize)


def _search_paths(playbook_folder: str) -> dict[str, str]:
    """Return the settings with which a new process finds what this one finds, also beside the user's playbook."""
    roles = [f"{playbook_folder}/roles", *constants.DEFAULT_ROLES_PATH, playbook_folder]
    return {
        "ANSIBLE_COLLECTIONS_PATH": os.pathsep.join(importlib.import_module("ansible_collections").__path__),
        "ANSIBLE_ROLES_PATH": os.pathsep.join(roles),
        "ANSIBLE_LIBRARY": _without_builtin(module_loader.print_paths()),
        "ANSIBLE_ACTION_PLUGINS": _without_builtin(action_loader.print_paths()),
    }


def _without_builtin(paths: str) -> str:
    builtin = os.path.dirname(ansible.__file__) + os.sep
    return os.pathsep.join(path for path in paths.split(os.pathsep) if not path.startswith(builtin))


def _run(
    program: str, arguments: Sequence[str], stdin: str, settings: Mapping[str, str]
) -> subprocess.CompletedProcess[str]:
    """Run a program of the Ansible that runs now. It may not be in the search path."""
    argv = [sys.executable, "-P", "-m", f"ansible.cli.{program}", *arguments]
    environment = {**os.environ, **_QUIET, **settings}
    return subprocess.run(argv, input=stdin, env=environment, capture_output=True, errors="replace", check=False)
