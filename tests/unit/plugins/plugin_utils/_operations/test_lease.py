# SPDX-License-Identifier: GPL-3.0-or-later
"""The lease of a run, with the real shell, a folder in place of a host, and short times."""

import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import lease_file, wait
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import lease, run_notes, strategy


def shell(command):
    return subprocess.run(["sh", "-c", command], capture_output=True, text=True, check=False).stdout


@pytest.fixture(autouse=True)
def file(tmp_path, monkeypatch):
    monkeypatch.setattr(lease_file, "FOLDER", str(tmp_path))
    monkeypatch.setattr(lease, "RENEWAL_SECONDS", 0.3)
    monkeypatch.setattr(run_notes, "folder", lambda: tmp_path / "notes")
    return tmp_path / "kubeadm.ha.lease"


def run(operation="upgrade", **more):
    return lease.new(operation, "ann's $(job)") | {"process": os.getpid(), **more}


def never(_other, _is_alive):
    return False


def test_only_one_of_many_runs_gets_it():
    with ThreadPoolExecutor(8) as pool:
        states = [*pool.map(lambda _number: lease.take(shell, run(), never)[0], range(8))]
    assert sorted(states) == [lease.HELD] + [lease.OTHER] * 7


def test_it_is_renewed_while_the_run_lives_and_deleted_after_a_kill(file):
    with subprocess.Popen(["sleep", "60"]) as process:
        first = run(process=process.pid)
        lease.take(shell, first, never)
        lease.start_renewer(shell, first)
        state, other = lease.take(shell, run("reboot"), lambda _other, is_alive: not is_alive)
        process.kill()
    assert state == lease.OTHER
    assert f"upgrade.yml, which ann's $(job) started at {first['start']}" in str(lease_file.problem(other, ""))
    assert wait.until(lambda: not file.exists(), 30)


def test_killed_run_of_this_controller_is_replaced_at_once():
    with subprocess.Popen(["true"]) as process:
        lease.take(shell, run(process=process.pid), never)
    assert lease.take(shell, run(), never)[0] == lease.HELD


@pytest.mark.parametrize(
    "left",
    [json.dumps(run(machine="another", process=0, renewal=0)), '{"opera', '{"owner": ', "a\n\0é\n", '{"start": 1}'],
    ids=["whole", "cut", "cut at a space", "lines", "other fields"],
)
def test_lease_without_a_renewal_expires(file, monkeypatch, left):
    file.write_text(left)
    assert lease.take(shell, run(), never)[0] == lease.OTHER
    monkeypatch.setattr(lease, "LIFETIME_SECONDS", 1)
    waits = iter([True, True, False])
    assert (
        lease.take(
            shell, run(), lambda other, is_alive: lease_file.problem(other, "") and not is_alive and next(waits)
        )[0]
        == lease.HELD
    )


def test_damaged_approval_counts_as_none(file):
    file.with_name("kubeadm.ha.approval").write_text('{"operation": "reboot"}')
    assert lease.take(shell, run(), never) == (lease.HELD, {})


def test_run_waits_only_once_for_a_killed_one(file, monkeypatch):
    killed = run(machine="another", renewal=100)
    monkeypatch.setattr(lease, "LIFETIME_SECONDS", 1)
    file.write_text(json.dumps(killed))
    lease.take(shell, run(), lambda *_any: True)
    for renewal, state in ((100.1, lease.HELD), (130, lease.OTHER)):  # on the next hosts
        file.write_text(json.dumps(killed | {"renewal": renewal}))
        assert lease.take(shell, run(), never)[0] == state


def test_it_does_not_expire_while_its_host_reboots(monkeypatch):
    lease.take(shell, run(), never)
    clock = iter(range(0, 1000, 20))
    monkeypatch.setattr(time, "monotonic", lambda: next(clock))
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)
    answers = [True, False, False, False, True]
    state, _other = lease.take(lambda command: shell(command) if answers.pop(0) else None, run(), lambda *_any: answers)
    assert state == lease.OTHER


def test_host_without_an_answer_is_skipped():
    assert lease.take(lambda _command: None, run(), never) == ("", {})


def test_host_that_answers_late_gets_the_lease_and_a_loss_is_not_forgotten(file):
    own = run()
    lease.start_renewer(shell, own, holds=False)
    assert wait.until(lambda: lease.is_held(own), 30)
    assert not lease.is_lost(own)
    shell(f"flock {file.parent} rm {file}")  # as another run does at its end
    assert wait.until(lambda: lease.is_lost(own), 30)
    lease.store_approval(own, "")
    assert lease.is_lost(own)
    lease.release(own)


def test_approval_outlives_the_run_and_a_lost_lease_is_noticed(file):
    first, second = run(), run()
    lease.take(shell, first, never)
    lease.start_renewer(shell, first)
    lease.store_approval(first, '{"digest": "a"}')
    assert wait.until(file.with_name("kubeadm.ha.approval").exists, 30)
    assert not lease.is_lost(first)
    assert wait.until(lambda: file.write_text(json.dumps(second)) and lease.is_lost(first), 30)
    lease.release(first)
    assert lease.take(shell, second, never) == (lease.HELD, {"digest": "a"})


@pytest.mark.parametrize("broken", [lambda _command: None, lambda _command: os._exit(1)], ids=["no answer", "crash"])
def test_lease_that_no_host_renews_is_reported(monkeypatch, broken):
    monkeypatch.setattr(lease, "LIFETIME_SECONDS", 0.5)
    own = run()
    lease.take(shell, own, never)
    lease.start_renewer(broken, own)
    assert wait.result(lambda: lease.check_renewal(own), 30).code == "LeaseExpired"
    lease.start_renewer(shell, own, holds=False)
    assert wait.until(lambda: not lease.check_renewal(own), 30)
    lease.release(own)


def test_mitogen_is_refused():
    assert [problem.code for problem in strategy.check("mitogen_linear")] == ["UnsupportedStrategy"]
    assert strategy.check("ansible.builtin.free") == []
