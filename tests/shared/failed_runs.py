# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on this machine without our ansible.cfg, with the result from its file."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml
from results import validated

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.declared.messages.index import CODES

ROOT = Path(__file__).parents[2]


@dataclass
class Run:
    code: int
    output: str
    result: dict[str, Any]

    @property
    def artifact(self) -> dict[str, Any]:
        """The result as the stdout callback gets it, which is where AWX reads it."""
        statistics, _end = json.JSONDecoder().raw_decode(self.output.partition("\tRUN: ")[2])
        return dict(statistics["operation_result"])

    @property
    def errors(self) -> list[dict[str, str]]:
        return list(self.result["errors"])


def operation(plays: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """A playbook with these plays between the real opening and the real end. Its plan needs no host."""
    variables = {"__operation": "open_snapshot", "__operation_plan": "_open_snapshot/tasks/plan.yml"}
    variables |= {f"open_snapshot_{name}": "localhost" for name in ("host", "file", "private_key")}
    return [
        {"import_playbook": str(ROOT / "playbooks/_shared/open.yml"), "vars": variables},
        *({"gather_facts": False, **play} for play in plays),
        {"import_playbook": str(ROOT / "playbooks/_shared/close.yml")},
    ]


def run(folder: Path, book: str | list[dict[str, Any]], hosts: Iterable[str], *argv: str) -> Run:
    """Run a playbook, and check the form of its errors. Each host is this machine, and only cp1 is in the cluster."""
    if not isinstance(book, str):
        (folder / "book.yml").write_text(yaml.safe_dump(book, sort_keys=False))
        book = "book.yml"
    of_hosts = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    groups = {"all": {"vars": of_hosts, "hosts": dict.fromkeys(hosts)}, "control_plane": {"hosts": {"cp1": None}}}
    (folder / "hosts.json").write_text(json.dumps(groups))
    (folder / "ansible.cfg").write_text(
        f"[defaults]\ncollections_path = {ROOT}/.collections\nshow_custom_stats = true\n"
    )
    done = subprocess.run(
        ["ansible-playbook", book, "-i", "hosts.json", "-e", "cluster_result_file=out/result.json", *argv],
        cwd=folder,
        env={name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    assert (folder / "out/result.json").exists(), done.stdout
    result = validated(json.loads((folder / "out/result.json").read_text()))
    for error in result["errors"]:
        assert all(error.values()), error
        assert error["code"] in CODES
    return Run(done.returncode, done.stdout, result)
