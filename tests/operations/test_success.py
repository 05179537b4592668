# SPDX-License-Identifier: GPL-3.0-or-later
"""On a half-broken cluster, a playbook succeeds only if it has done what was asked, or has found nothing wrong.

The repair of a stopped kubelet and member uses the module hung_api_server.
"""

import pytest
from restores import DEFAULT, Cluster
from support import cluster_id, eventually, host, lab, needs_attention, succeed

pytestmark = pytest.mark.state("stacked")


@pytest.fixture
def cluster(tmp_path):
    return Cluster(tmp_path, DEFAULT)


def test_restore_with_the_confirmation_for_a_lost_quorum_is_refused(cluster):
    given = cluster.snapshot()
    succeed(cluster.run("recover", **given))
    run = cluster.run("recover", recover_apply=True, recover_confirm=cluster_id(), **given)
    assert (run.code != 0, run.result["status"], run.changes) == (True, "refused", set())
    assert run.result["next"]["variables"]["recover_confirm"].startswith(f"{cluster_id()}-")
    assert cluster.has("later")


def test_diagnosis_fails_without_the_virtual_ip_and_succeeds_after_the_repair(cluster):
    for name in ("lb1", "lb2"):
        host(name).check_output("systemctl stop keepalived")
    assert needs_attention(cluster.run("recover")).changes == set()
    assert succeed(cluster.run("recover", recover_apply=True)).result["status"] == "done"
    assert cluster.has("before")
    succeed(cluster.run("recover"))


def test_repair_that_also_brings_back_a_member_succeeds(cluster):
    host("cp3").check_output("systemctl stop kubelet && pkill -x etcd")
    eventually(lambda: host("cp3").run("pgrep -x etcd").rc, "etcd has ended")
    assert "Not repaired" not in succeed(cluster.run("recover", recover_apply=True)).output


def test_runs_that_cannot_reach_a_working_host_fail(cluster, tmp_path):
    lab("cut", "cp3", "--from", "controller")
    repair = needs_attention(cluster.run("recover", recover_apply=True))
    assert "Not repaired: cp3: unreachable" in repair.output
    assert repair.result["status"] == "incomplete"
    exported = tmp_path / "exported"
    for book, given in {"certificates": {}, "encryption": {}, "export": {"export_path": str(exported)}}.items():
        assert [error["host"] for error in needs_attention(cluster.run(book, **given)).result["errors"]] == ["cp3"]
    assert "cp3" in (exported / "hosts.yml").read_text()
