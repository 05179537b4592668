# SPDX-License-Identifier: GPL-3.0-or-later
"""A playbook succeeds only if it has done what was asked, or has found nothing wrong."""

from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import success
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.records import OPERATIONS
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import recover, recover_outcome
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.findings import FAIL, UNKNOWN, WARN, Finding

ROOT = Path(__file__).resolve().parents[5]


def finding(status, code, host="cluster"):
    return Finding(status, Problem(host, "subject", "this", "that", "Mend it.", code))


def case(kind, subject, *, repaired):
    return recover.Case(kind, subject, "evidence", "Remedy.", repaired)


def faults(*cases, findings=(), skipped=(), waived=()):
    diagnosis = recover.Recovery(cases=[*cases], findings=[*findings], skipped_hosts={*skipped})
    return recover_outcome.found_by(diagnosis, waived)


@pytest.mark.parametrize("status", [FAIL, UNKNOWN])
def test_diagnosis_leaves_an_error_of_the_health_report_unless_it_is_waived(status):
    errors = [finding(status, "VirtualIP")]
    assert [problem.code for problem in faults(findings=errors).problems] == ["VirtualIP"]
    assert not faults(findings=errors, waived=["VirtualIP"])


def test_warnings_and_the_preview_of_a_restore_are_no_faults():
    assert not faults(case(recover.UNUSED_SNAPSHOT, "etcd", repaired=False), findings=[finding(WARN, "RebootDue")])


def test_second_diagnosis_decides_what_is_repaired():
    member = case(recover.UNHEALTHY, "cp3", repaired=False)
    label = case(recover.LOST_LABEL, "cp2", repaired=True)
    before = faults(member, label)
    left = recover_outcome.left_by_repair(before, faults(label), ())
    assert [problem.host for problem in left.problems] == ["cp2"]
    assert {one.subject: one.repaired for one in recover_outcome.summary(before, left)} == {"cp2": False, "cp3": True}


def test_host_that_the_repair_leaves_out_is_not_repaired_unless_it_is_removed():
    removed, cut_off = case(recover.DEAD, "cp2", repaired=True), case(recover.UNREACHABLE, "cp3", repaired=False)
    before = faults(removed, cut_off, findings=[finding(FAIL, "Unreachable", "cp2")], skipped=["cp2", "cp3"])
    after = faults(case(recover.NOT_IN_INVENTORY, "node cp3", repaired=False))
    assert recover_outcome.left_by_repair(before, after, ["cp2", "cp3"]) == faults(cut_off)


def test_repair_leaves_the_errors_that_were_there_before():
    before = faults(findings=[finding(FAIL, "VirtualIP")])
    after = faults(findings=[finding(FAIL, "VirtualIP", "lb1"), finding(FAIL, "PodNotReady")])
    assert [problem.code for problem in recover_outcome.left_by_repair(before, after, ()).problems] == ["VirtualIP"]


@pytest.mark.parametrize(("result", "hosts"), [({"unreachable": True}, ["w1"]), ({"changed": True}, [])])
def test_removal_fails_if_the_host_is_lost_during_its_reset(result, hosts):
    problems = success.work_not_done("remove_node", OPERATIONS["remove_node"], lambda _variable: {"w1": result})
    assert [problem.host for problem in problems] == hosts


def test_a_task_registers_each_result_that_decides_the_success():
    tasks = "".join(path.read_text() for folder in ("playbooks", "roles") for path in (ROOT / folder).rglob("*.yml"))
    names = {name for operation in OPERATIONS.values() for name in (operation.work, *operation.goes_on_after) if name}
    assert {name for name in names if f"register: {name}\n" not in tasks} == set()
