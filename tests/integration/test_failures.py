# SPDX-License-Identifier: GPL-3.0-or-later
"""Real failures of each kind arrive in ``operation_result``, with their cause and without secrets."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from failed_runs import ROOT, Run, operation, run

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.records import OPERATIONS

SECRET = "plum7731"
CRASH = "#!/usr/bin/python\n# WANT_JSON\nraise KeyError('wrong key')\n"
SILENT = {"ansible_connection": "ssh", "ansible_ssh_executable": "{{ playbook_dir }}/ssh"}
# By host: its task, the code of its error, and a part of the cause.
KINDS: dict[str, tuple[dict[str, Any], str, str]] = {
    "module": ({"slurp": {"src": "/nonexistent/file"}}, "TaskFailed", "/nonexistent/file"),
    "template": ({"debug": {"msg": "{{ misspelt }}"}}, "TaskFailed", "'misspelt' is undefined"),
    "condition": ({"debug": {}, "when": "misspelt"}, "TaskFailed", "'misspelt' is undefined"),
    "program": ({"shell": f"echo {SECRET}; echo broken >&2; exit 3"}, "CommandFailed", "exit code 3: broken"),
    "token": ({"shell": f"echo token={SECRET} >&2; exit 1"}, "CommandFailed", "token=***"),
    "crash": ({"crash": {}}, "ModuleFailed", "KeyError: 'wrong key'"),
    "loop": ({"stat": {"path": "/", "get_mime": "{{ item }}"}, "loop": [False, "maybe"]}, "TaskFailed", "maybe"),
    "until": ({"ping": {}, "until": "false", "retries": 1, "delay": 0}, "TaskFailed", "attempts"),
    "hidden": ({"fail": {"msg": SECRET}, "no_log": True}, "TaskFailed", "no_log"),
    "hidden_loop": ({"shell": "echo {{ item }} >&2; false", "loop": [SECRET], "no_log": True}, "TaskFailed", "no_log"),
    "silent": ({"ping": {}, "vars": SILENT}, "Unreachable", "no answer"),
    "include": ({"include_tasks": "absent.yml"}, "TaskFailed", "absent.yml"),
    "ours": ({"kubeadm.ha.virtual_ip_info": {}}, "TaskFailed", "missing required arguments"),
}
WITHOUT_PYTHON = {
    "ansible_python_interpreter": "/nonexistent/python3",
    "cluster_kubernetes_version": "1.34.3",
    "cluster_control_plane_endpoint": "127.0.0.1:1",
    "cluster_network_policy": False,
    "reset_confirm": "0123456789ab",
}
HANDLED = [
    {"fail": {}, "ignore_errors": True},
    {"ping": {}, "vars": SILENT, "ignore_unreachable": True},
    {"block": [{"fail": {}}], "rescue": [{"debug": {}}]},
]


def alone(host: str, task: dict[str, Any]) -> dict[str, Any]:
    """A play in which only this host runs the task. Ansible goes on after it, because cp1 is left."""
    return {"hosts": f"{host}:cp1", "tasks": [{"block": [task], "when": f"inventory_hostname == '{host}'"}]}


def write_ssh_that_fails(folder: Path) -> None:
    ssh = folder / "ssh"
    ssh.write_text("#!/bin/sh\necho 'No route to host' >&2\nexit 255\n")
    ssh.chmod(0o700)


@pytest.fixture(scope="module")
def failed(tmp_path_factory: pytest.TempPathFactory) -> Run:
    folder = tmp_path_factory.mktemp("kinds")
    (folder / "library").mkdir()
    (folder / "library/crash.py").write_text(CRASH)
    write_ssh_that_fails(folder)
    hidden = {"name": "Call the bank", "shell": f"echo {SECRET} >&2; false", "no_log": True}
    (folder / "hook.yml").write_text(yaml.safe_dump([hidden]))
    around_hook = yaml.safe_load((ROOT / "playbooks/_shared/tasks/hook.yml").read_text())
    hook = next(task for task in around_hook if "rescue" in task)
    hook["vars"] = {"__hook": "after_node", "__hook_files": {"after_node": str(folder / "hook.yml")}}
    plays = [alone(host, {"name": f"Try {host}", **task}) for host, (task, _code, _cause) in KINDS.items()]
    plays += [alone("hook", hook), {"hosts": "cp1", "tasks": HANDLED}]
    plays += [{"hosts": "cp1", "tasks": [{"name": "End the run", "command": "false", "run_once": True}]}]
    return run(folder, operation(plays), [*KINDS, "hook"])


@pytest.mark.parametrize("host", KINDS)
def test_failure_is_one_error_with_its_task_and_its_cause(failed: Run, host: str) -> None:
    _task, code, cause = KINDS[host]
    (error,) = [error for error in failed.errors if error["host"] == host]
    assert error["code"] == code
    assert cause in error["found"]
    assert f"Try {host}" in error["subject"] + error["found"]


def test_error_of_a_hook_names_its_task(failed: Run) -> None:
    (error,) = [error for error in failed.errors if error["host"] == "hook"]
    assert (error["code"], "Call the bank" in error["found"]) == ("OpenHook", True)


def test_ignored_and_rescued_failures_are_no_errors(failed: Run) -> None:
    assert [error["subject"] for error in failed.errors if error["host"] == "cp1"] == ['task "End the run"']


def test_result_has_no_secret(failed: Run) -> None:
    assert SECRET not in json.dumps(failed.result)


def test_run_that_has_begun_has_failed_and_can_be_repeated(failed: Run) -> None:
    assert (failed.code != 0, failed.result["status"], failed.result["next"]["repeat"]) == (True, "failed", True)
    assert failed.output.rstrip().endswith("Next, run the same command again")
    assert (failed.artifact["outcome"], failed.artifact["next"]["repeat"]) == ("failed", True)


def test_run_with_only_handled_failures_is_done(tmp_path: Path) -> None:
    write_ssh_that_fails(tmp_path)
    work = {"debug": {}, "register": OPERATIONS["open_snapshot"].work}
    done = run(tmp_path, operation([{"hosts": "cp1", "tasks": [*HANDLED, work]}]), [])
    assert (done.code, done.result["status"], done.errors) == (0, "done", [])


def test_failure_of_one_host_is_not_repeated_by_the_end_of_the_run(tmp_path: Path) -> None:
    task = {"command": "false", "when": "inventory_hostname == 'cp1'"}
    done = run(tmp_path, operation([{"hosts": "cp1:other", "tasks": [task]}]), ["other"])
    assert "[UnfinishedRun]" in done.output
    assert [error["code"] for error in done.errors] == ["CommandFailed"]


def test_failure_in_check_mode_is_a_refusal(tmp_path: Path) -> None:
    done = run(tmp_path, operation([{"hosts": "cp1", "tasks": [{"fail": {}}]}]), [], "--check")
    assert (done.result["status"], len(done.errors)) == ("refused", 1)


def test_run_that_ansible_aborts_has_failed(tmp_path: Path) -> None:
    done = run(tmp_path, operation([{"hosts": "{{ misspelt }}"}]), [])
    assert (done.result["status"], [error["code"] for error in done.errors]) == ("failed", ["UnfinishedRun"])


def test_failure_in_the_plan_of_an_installed_playbook_is_a_refusal(tmp_path: Path) -> None:
    done = run(tmp_path, "kubeadm.ha.etcd_maintenance", [], "-e", "etcd_maintenance_timeout_seconds=soon")
    (error,) = done.errors
    assert (done.result["status"], "etcd_maintenance_timeout_seconds" in error["found"]) == ("refused", True)
    assert "Nothing was changed." in done.output.partition("PLAY RECAP")[2]
    assert done.artifact["errors"] == done.errors


@pytest.mark.parametrize("book", ["etcd_maintenance", "reset", "self_hosting", "site"])
def test_host_that_cannot_run_modules_is_one_error(tmp_path: Path, book: str) -> None:
    done = run(tmp_path, f"kubeadm.ha.{book}", [], "--check", "-e", json.dumps(WITHOUT_PYTHON))
    (error,) = done.errors
    assert (done.result["status"], error["host"], "/nonexistent/python3" in error["found"]) == ("refused", "cp1", True)


def test_errors_of_a_failed_health_report_are_its_findings(tmp_path: Path) -> None:
    write_ssh_that_fails(tmp_path)
    silent = {"ansible_connection": "ssh", "ansible_ssh_executable": str(tmp_path / "ssh")}
    done = run(tmp_path, "kubeadm.ha.health", [], "-e", json.dumps(WITHOUT_PYTHON | silent))
    assert (done.result["status"], done.result["outcome"]) == ("done", "failed")
    assert [(error["host"], error["code"]) for error in done.errors] == [("cp1", "Unreachable")]
