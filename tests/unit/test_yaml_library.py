# SPDX-License-Identifier: GPL-3.0-or-later
"""Modules and the timers' programs read YAML on a host that has no PyYAML."""

from __future__ import annotations

import importlib
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import WRITTEN
from ansible_collections.kubeadm.ha.plugins.module_utils._system import zip_application
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction

ROOT = Path(__file__).resolve().parents[2]
MODULES = ROOT / "plugins/modules"
ON_HOSTS = sorted(
    ".".join(path.relative_to(MODULES).with_suffix("").parts)
    for path in MODULES.rglob("*.py")
    if "AnsibleModule" in path.read_text()
)
ROUTING = yaml.safe_load((ROOT / "meta/runtime.yml").read_text())["plugin_routing"]["modules"]


@pytest.mark.parametrize("module", ON_HOSTS)
def test_each_module_has_an_action_that_sends_pyyaml(module):
    """If this fails, add `NAME: *with_yaml` to meta/runtime.yml, or derive the module's action from HostAction."""
    action = ROUTING.get(module, {}).get("action_plugin", module).removeprefix("kubeadm.ha.")
    plugin = importlib.import_module(f"ansible_collections.kubeadm.ha.plugins.action.{action}")
    assert issubclass(plugin.ActionModule, HostAction)


@pytest.mark.parametrize(
    ("module", "mode"),
    [
        ("certificate_info", ["--check"]),
        ("certificate_info", ["--background=60", "--poll=1"]),
        ("service_config", ["--check"]),  # it finds out only when it reads the file
    ],
)
def test_module_that_is_called_alone_gets_pyyaml(module, mode, tmp_path):
    manifest = tmp_path / "pod.yaml"
    manifest.write_text(f"{WRITTEN}\nspec: {{containers: [name: a]}}\n")
    if module == "service_config":
        manifest.chmod(0o644)
        files = [{"path": str(manifest), "content": manifest.read_text(), "keep_additions": True, "watched": True}]
        mode = [*mode, "--args", json.dumps({"name": "none.service", "files": files})]
    # This Python sees no packages. It is not root, so the copy goes to its home.
    python = tmp_path / "python"
    python.write_text(
        f"#!{sys.executable} -S\nimport os, runpy, sys\n"
        f"os.geteuid = lambda: 1000\nos.environ['HOME'] = {str(tmp_path)!r}\n"
        "sys.argv = sys.argv[1:]\nrunpy.run_path(sys.argv[0], run_name='__main__')\n"
    )
    python.chmod(0o700)
    command = [Path(sys.executable).with_name("ansible"), "localhost", "-m", f"kubeadm.ha.{module}", *mode]
    environment = {**os.environ, "ANSIBLE_PIPELINING": "false", "ANSIBLE_ASYNC_DIR": str(tmp_path / "jobs")}
    run = subprocess.run(
        [*command, "-e", f"ansible_python_interpreter={python}"],
        cwd=ROOT,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert run.returncode == 0, run.stdout + run.stderr
    assert "CHANGED" not in run.stdout
    assert (tmp_path / ".ansible/kubeadm-ha-python/yaml/scanner.py").exists()


def test_program_of_a_timer_has_its_own_pyyaml(tmp_path):
    program = tmp_path / "program"
    program.write_bytes(zip_application.build(yaml_text))
    code = f"import sys; sys.path[:0] = [{str(program)!r}]; import yaml; print(yaml.safe_load('a: [1]'))"
    assert subprocess.check_output([sys.executable, "-IS", "-c", code], text=True) == "{'a': [1]}\n"


def test_modules_run_with_the_python_of_the_distribution_also_if_a_newer_one_exists(tmp_path):
    newer = tmp_path / "python3.13"
    newer.write_text("#!/bin/sh\nexit 1\n")
    newer.chmod(0o700)
    command = [Path(sys.executable).with_name("ansible"), "a", "-i", "a,", "-c", "local", "--check"]
    environment = {**os.environ, "PATH": f"{tmp_path}:{os.environ['PATH']}", "ANSIBLE_LOAD_CALLBACK_PLUGINS": "0"}
    run = subprocess.run(
        [*command, "-m", "kubeadm.ha.certificate_info"],
        cwd=ROOT,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert run.returncode == 0, run.stdout + run.stderr
