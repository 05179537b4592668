# SPDX-License-Identifier: GPL-3.0-or-later
"""A host that becomes unreachable ends the run. With any_errors_fatal alone, Ansible would go on with the next one."""

import json
import sys

import pytest
import yaml
from support import ROOT, playbook

KEYWORDS = ("serial", "any_errors_fatal", "max_fail_percentage")
PLAYS = [
    play
    for pattern in ("*", "_*/*")
    for path in ROOT.glob(f"playbooks/{pattern}.yml")
    for play in yaml.safe_load(path.read_text())
]
IN_TURN = {json.dumps({key: play[key] for key in KEYWORDS if key in play}) for play in PLAYS if play.get("serial") == 1}
PING = {"gather_facts": False, "tasks": [{"ansible.builtin.ping": {}}]}


def run(folder, *plays):
    ssh = folder / "ssh"
    ssh.write_text("#!/bin/sh\nexit 255\n")
    ssh.chmod(0o755)
    (folder / "hosts.ini").write_text(
        f"[restore_hosts]\nlost ansible_ssh_executable={ssh}\n"
        f"next ansible_connection=local ansible_python_interpreter={sys.executable}\n"
    )
    last = {"name": "The last play", "hosts": "localhost", **PING}
    (folder / "book.yml").write_text(json.dumps([*plays, last]))
    done = playbook(inventory=folder / "hosts.ini", book=str(folder / "book.yml"), searched=False)
    assert done.code != 0
    assert "unreachable: [lost]" in done.output
    assert last["name"] not in done.output
    return done


@pytest.mark.parametrize("keywords", sorted(IN_TURN))
def test_play_for_one_host_after_the_other_does_not_touch_the_next_one(tmp_path, keywords):
    assert {task["host"] for task in run(tmp_path, {"hosts": "all", **json.loads(keywords), **PING}).tasks} == {"lost"}


@pytest.mark.parametrize("hosts", ["lost", "all"])
def test_restore_ends_at_the_next_gate(tmp_path, hosts):
    gate = {"ansible.builtin.import_playbook": str(ROOT / "playbooks/_recover/gate.yml")}
    assert "[UnfinishedRestore]" in run(tmp_path, {"hosts": hosts, "any_errors_fatal": True, **PING}, gate).output
