# SPDX-License-Identifier: GPL-3.0-or-later
"""The lease and the approval of a plan, on a real cluster."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import JOBS, api, eventually, host, playbook, succeed

pytestmark = pytest.mark.state("stacked")
LEASE, APPROVAL = "/var/lib/kubeadm.ha.lease", "/var/lib/kubeadm.ha.approval"


def labelled(value, *argv, **more):
    return playbook("--limit", "w1,w2", "-e", json.dumps({"cluster_node_labels": {"frame": value}}), *argv, **more)


def label(node):
    return api().get(f"/api/v1/nodes/{node}")["metadata"]["labels"].get("frame")


def test_approved_plan_continues_after_a_kill_and_nothing_else_runs():
    plan = succeed(labelled("a", book="playbooks/plan.yml")).result
    assert {"subject": "w1", "action": "add the label frame=a"} in plan["steps"]
    approved = ("-e", f"cluster_approved_plan={plan['digest']}")
    # As in a workflow of AWX, which passes the statistics of a job to the next one.
    other = labelled("b", "-e", json.dumps({"operation_result": plan}), book=f"{JOBS}/site.yml")
    assert ([error["code"] for error in other.result["errors"]], other.changes) == (["PlanNotApproved"], set())

    killed = labelled("a", *approved, env={"KUBEADM_HA_KILL": "Verify"})
    assert (killed.result["status"], killed.result["next"]["repeat"], label("w1")) == ("started", True, "a")
    host("cp1").check_output("kubectl --kubeconfig /etc/kubernetes/admin.conf label node w2 frame-")
    again = succeed(labelled("a", *approved))
    assert again.result["digest"] != plan["digest"]
    assert (again.result["status"], label("w2"), "waits" in again.output) == ("done", "a", False)
    assert not host("cp1").file(APPROVAL).exists
    assert not host("cp1").file(LEASE).exists
    succeed(playbook("--limit", "w1,w2"))
    assert label("w1") is None


def test_second_run_is_refused_or_waits_and_a_report_does_not(tmp_path):
    go, holder = tmp_path / "go", tmp_path / "holder.yml"
    holder.write_text(
        "- import_playbook: kubeadm.ha._shared.open\n"
        "  vars: {__operation: etcd_maintenance, __operation_plan: _etcd_maintenance/tasks/plan.yml}\n"
        f"- {{hosts: localhost, gather_facts: false, tasks: [{{wait_for: {{path: {go}}}}}]}}\n"
    )
    with ThreadPoolExecutor() as pool:
        first = pool.submit(playbook, book=str(holder), searched=False)
        try:
            eventually(lambda: host("cp3").file(LEASE).exists, "the first run has the lease")
            patient = pool.submit(playbook, "--limit", "w1")
            refused = playbook("--limit", "w2", "-e", "cluster_lease_wait_seconds=0", book="playbooks/reboot.yml")
            succeed(playbook("--limit", "w1", book="playbooks/plan.yml"))
            assert not patient.done()
        finally:
            go.touch()
    (error,) = refused.result["errors"]
    assert (error["code"], refused.result["next"]["repeat"]) == ("OperationRunning", True)
    assert error["found"].startswith("etcd_maintenance.yml, which ")
    succeed(first.result())
    assert "This run waits for it." in succeed(patient.result()).output
