# SPDX-License-Identifier: GPL-3.0-or-later
"""All hosts of a cluster get new systems in one run, while clients use the API and an application."""

import pytest
from objects import database, kubectl, wait_for
from release import upgrade_target
from replacements import expect_settled, mark, marked, registers_with, reinstalling_hook
from restores import DEFAULT, Cluster
from support import eventually, findings, host, succeed
from visitors import clients

pytestmark = pytest.mark.state("stacked", older=True)

BACKUPS = "/var/backups/kubeadm.ha-local"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    return Cluster(tmp_path_factory.mktemp("replace"), DEFAULT)


def backups():
    listings = (
        host(name).check_output(f"find {BACKUPS} -name '*.age' -printf '%P\\n'") for name in DEFAULT["control_plane"]
    )
    return {path for listing in listings for path in listing.split()}


def test_data_in_a_local_volume_needs_consent(cluster, undo, tmp_path):
    database(undo, "db", ["w1"])
    wait_for("statefulset/db")
    run = cluster.run("replace", replace_hosts="workers", cluster_hook_reinstall=reinstalling_hook(tmp_path))
    assert (run.code, run.changes) == (2, set())
    assert [error["code"] for error in run.result["errors"]] == ["LocalData"]
    assert "PersistentVolume db-w1 (claim default/data-db-0)" in run.output


def test_all_hosts_are_replaced_while_clients_go_on(cluster, tmp_path):
    eventually(lambda: not kubectl("get pv -o name"), "the volume of the test before is deleted")
    kubectl("label node w1 cp2 example.com/by=hand")
    kubectl("taint node w2 example.com/by=hand:PreferNoSchedule")
    mark(cluster.hosts)
    oldest_backup = min(backups())
    with clients() as gaps:
        hook = reinstalling_hook(tmp_path)
        succeed(cluster.run("replace", replace_hosts="all", cluster_hook_reinstall=hook))
    assert gaps.api <= 2 and gaps.application <= 2, gaps

    assert marked(cluster.hosts) == []
    assert kubectl("get nodes -l example.com/by=hand -o name").split() == ["node/cp2", "node/w1"]
    assert kubectl("get node w2 -o jsonpath={.spec.taints[*].key}") == "example.com/by"
    assert registers_with("w2") == "example.com/by=hand:PreferNoSchedule"
    assert oldest_backup in backups()
    expect_settled(cluster)


def test_run_continues_after_a_hook_has_failed(cluster, tmp_path):
    hook = reinstalling_hook(tmp_path, fails_after="cp2")
    mark(["w1", "cp2"])
    failed = cluster.run("replace", replace_hosts="w1,cp2", cluster_hook_reinstall=hook)
    assert [error["code"] for error in failed.result["errors"]] == ["OpenHook"]
    assert marked(["w1", "cp2"]) == []
    mark(["w1"])

    assert "UnfinishedReplacement" in findings(succeed(cluster.run("health")))
    hook = reinstalling_hook(tmp_path)
    for book, given in (("upgrade", {}), ("replace", {"replace_hosts": "w2", "cluster_hook_reinstall": hook})):
        refused = cluster.run(book, **given)
        assert (refused.code, refused.changes) == (2, set())

    succeed(cluster.run("replace", replace_hosts="w1,cp2", cluster_hook_reinstall=hook))
    assert marked(["w1"]) == ["w1"]
    expect_settled(cluster)


def test_cluster_is_upgraded_and_restored_afterwards(cluster):
    cluster.variables["cluster_kubernetes_version"] = upgrade_target()
    succeed(cluster.run("upgrade"))
    cluster.restore(**cluster.snapshot())
    cluster.expect_working()
