# SPDX-License-Identifier: GPL-3.0-or-later
"""The files for pipelines, from the real playbooks on hosts that answer from files."""

import json
import shutil

import pytest
import simulation
from results import validated
from support import playbook
from test_many_hosts import inventory


@pytest.fixture
def hosts(tmp_path):
    return inventory(tmp_path, 5)


def run(hosts, book, *argv, env=None, **variables):
    return playbook(
        *("-e", json.dumps(variables), *argv),
        inventory=hosts,
        book=f"playbooks/{book}.yml",
        env=simulation.ENVIRONMENT | (env or {}),
        log=hosts.parent / "log",
        searched=False,
    )


def read(path):
    return validated(json.loads(path.read_text()))


def codes(entries):
    return [entry["code"] for entry in entries]


def test_plan_is_written_and_a_refusal_replaces_it(hosts, tmp_path):
    file, page = tmp_path / "new folder/plan.json", tmp_path / "new folder/plan.md"
    default_callback = {"ANSIBLE_STDOUT_CALLBACK": "default"}
    variables = {"cluster_result_file": str(file)}
    planned = run(hosts, "plan", env=default_callback, **variables)
    result = read(file)
    assert (planned.code, result, result["outcome"]) == (0, planned.result, "pending")
    assert "PodRoutes" in codes(result["warnings"])
    assert all(text in page.read_text() for text in (result["digest"], result["steps"][0]["action"], "[PodRoutes]"))

    run(hosts, "site", "--tags", "some", **variables)
    refusal = read(file)
    assert (refusal["outcome"], codes(refusal["errors"]), refusal["digest"]) == ("refused", ["TasksLeftOut"], "")
    assert "[TasksLeftOut]" in page.read_text()
    assert result["digest"] not in page.read_text()


def test_drift_fails_on_request_and_neither_variable_changes_the_plan(hosts, tmp_path):
    file = tmp_path / "plan.json"
    plain = run(hosts, "plan").result
    drifted = run(hosts, "plan", cluster_result_file=str(file), cluster_fail_on_drift="true")
    result = read(file)
    assert (drifted.code, result["outcome"], codes(result["errors"])) == (2, "pending", ["ChangesPending"])
    assert (result["digest"], result["steps"]) == (plain["digest"], plain["steps"])


@pytest.mark.parametrize(
    ("task", "status"),
    [
        ("Decide what each host needs", "refused"),
        ("Release the lease, and return the result to AWX and other programs", "planned"),
    ],
)
def test_killed_run_leaves_no_result_that_looks_like_a_success(hosts, tmp_path, task, status):
    file = tmp_path / "plan.json"
    file.write_text('{"outcome": "unchanged"}')
    run(hosts, "plan", env={"KUBEADM_HA_KILL": task}, cluster_result_file=str(file))
    assert (read(file)["outcome"], read(file)["status"]) == ("failed", status)


@pytest.mark.parametrize(
    "name", ["result.txt", "folder.json", "notes.md/result.json", "notes.json", "inventory/hosts.json"]
)
def test_wrong_path_is_refused_before_a_host_is_asked_and_the_users_files_stay(hosts, tmp_path, name):
    shutil.rmtree(tmp_path / "answers")
    (tmp_path / "folder.json").mkdir()
    (tmp_path / "notes.md").write_text("# My notes\n")
    own_files = {path: path.read_text() for path in (tmp_path / "notes.md", hosts / "hosts.json")}
    refused = run(hosts, "site", cluster_result_file=str(tmp_path / name))
    assert [(error["subject"], error["code"]) for error in refused.result["errors"]] == [
        ("cluster_result_file", "InvalidVariable")
    ]
    assert (refused.code, refused.result["outcome"], refused.contacted) == (2, "refused", set())
    assert {path: path.read_text() for path in own_files} == own_files
