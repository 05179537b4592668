# SPDX-License-Identifier: GPL-3.0-or-later
"""The opening of each playbook refuses a plan whose steps cannot write. Folders of this machine stand for the hosts."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
PLAN_ACTION = """
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal.writes import Writes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action, plan

class ActionModule(action.PlanAction):
    OPTIONS = {"files": {"type": "dict"}}

    def plan(self, options, task_vars):
        steps = [plan.Step("write", [host], writes=Writes(replaced=[path])) for host, path in options["files"].items()]
        return action.publish(plan.Plan(steps))
"""
FILL = 'mount -t tmpfs -o size=64k test "$0/full" && mount -t tmpfs -o ro test "$0/read-only" && exec "$@"'


def run(folder, files, *options, prefix=()):
    (folder / "given_plan.py").write_text(PLAN_ACTION)
    (folder / "plan.json").write_text(json.dumps([{"given_plan": {"files": files}, "run_once": True}]))
    opening = {
        "__operation": "open_snapshot",
        "__operation_plan": os.path.relpath(folder / "plan.json", ROOT / "playbooks"),
    }
    change = {"hosts": "cp1", "gather_facts": False, "tasks": [{"fail": {"msg": "has begun"}}]}
    plays = [{"import_playbook": f"{ROOT}/playbooks/_shared/open.yml", "vars": opening}, change]
    (folder / "book.json").write_text(json.dumps(plays))
    of_hosts = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "ansible_become": False}
    hosts = {"all": {"vars": of_hosts}, "control_plane": {"hosts": {"cp1": {}, "cp2": {}, "cp3": {}}}}
    (folder / "hosts.json").write_text(json.dumps(hosts))
    command = [Path(sys.executable).with_name("ansible-playbook"), folder / "book.json", "-i", folder / "hosts.json"]
    done = subprocess.run(
        [*prefix, *command, *options],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_ACTION_PLUGINS": str(folder), "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    return " ".join(done.stdout.split())


def require(*command):
    if not shutil.which(command[0]) or subprocess.run(command, check=False).returncode != 0:
        pytest.skip(f"needs the right to use {command[0]}")


@pytest.fixture
def immutable(tmp_path):
    path = tmp_path / "immutable"
    path.touch()
    require("chattr", "+i", path)
    yield path
    subprocess.run(["chattr", "-i", path], check=True)


@pytest.mark.parametrize("options", [(), ("--check",)])
def test_the_obstacles_of_all_hosts_end_the_run_before_it_begins(tmp_path, immutable, options):
    require("unshare", "--mount", "true")
    for name in ("full", "read-only"):
        (tmp_path / name).mkdir()
    files = {"cp1": f"{tmp_path}/full/a", "cp2": f"{tmp_path}/read-only/a", "cp3": str(immutable)}
    output = run(tmp_path, files, *options, prefix=("unshare", "--mount", "sh", "-c", FILL, tmp_path))
    assert f"cp1: {tmp_path}/full: found 65 kB free" in output
    assert f"cp2: {tmp_path}/read-only: found a read-only mount" in output
    assert f"cp3: {immutable}: found the attribute immutable" in output
    assert "Nothing was changed." in output and "has begun" not in output


def test_a_file_that_no_step_writes_is_no_obstacle(tmp_path, immutable):
    assert "has begun" in run(tmp_path, {"cp2": str(immutable.with_name("other"))})


def test_a_plan_without_files_prints_nothing_about_them(tmp_path):
    output = run(tmp_path, {})
    assert "has begun" in output and "can write" not in output
