# SPDX-License-Identifier: GPL-3.0-or-later
"""A removal and a reset leave no readable copy of etcd, and delete only what is the cluster's."""

import subprocess

import pytest
from release import RELEASE
from restores import Cluster
from support import host, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

pytestmark = pytest.mark.state("empty")

FOLDER, LEDGER, FORMER = (
    "/var/backups/kubeadm.ha",
    "/var/lib/etcd/member/snap/db",
    "/var/lib/etcd-before-20260102T030405Z",
)
# A container of another program, which has no file for its CNI network.
FOREIGN_RULE = """-A POSTROUTING -s 172.26.64.2/32 -m comment --comment 'name: "nomad" id: "1"' -j CNI-0123"""


def readable_copies(name):
    return host(name).run("grep -rlsa /registry/namespaces/ /var/lib/etcd* /var/backups /etc/kubernetes").stdout.split()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("cluster"), {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}).empty()
    host("w1").check_output(f"umask 077 && mkdir -p $(dirname {LEDGER}) && echo ledger >{LEDGER}")
    succeed(cluster.run("site"))
    return cluster


@pytest.fixture(scope="module")
def cluster_id(cluster):
    return pki.cluster_id(x509.parse(cluster.kubeconfig.ca).public_key_hash)


@pytest.fixture(scope="module")
def rollback(cluster_id):
    """The path of an upgrade's snapshot on cp2. Both control planes get the other copies that runs leave."""
    path = f"{FOLDER}/{cluster_id}-20260102T030405Z-v{RELEASE.version}.db"
    copies = [f"{FOLDER}/{cluster_id}-20260101T000000Z.db", f"{FOLDER}/etcd.db", f"{FORMER}/member/snap/db"]
    copies += [f"{FOLDER}-rehearsal/etcd.db", "/etc/kubernetes/tmp/kubeadm-backup-etcd/db"]
    for name, paths in (("cp1", copies), ("cp2", [*copies, path])):
        host(name).check_output(" && ".join(f"install -D -m 600 {LEDGER} {copy}" for copy in paths))
        host(name).check_output(f"echo notes >{FOLDER}/notes.db")
    return path


def test_git_takes_neither_the_kubeconfig_nor_a_snapshot(cluster):
    def git(*argv):
        return subprocess.run(["git", *argv], cwd=cluster.owner.folder, capture_output=True, text=True, check=True)

    succeed(cluster.owner.take())
    git("init")
    taken = git("add", "--all", "--dry-run").stdout
    assert ("add 'admin'" in taken, ".tar.age" in taken, "add 'inventory/" in taken) == (False, False, True)


def test_removal_of_a_worker_keeps_the_etcd_and_the_rules_of_other_programs(cluster):
    host("w1").check_output(f"iptables -t nat -N CNI-0123 && iptables -t nat {FOREIGN_RULE}")
    succeed(cluster.run("remove_node", remove_node_name="w1"))
    assert host("w1").check_output(f"cat {LEDGER}") == "ledger"
    assert "172.26.64.2" in host("w1").check_output("iptables-save")
    assert "KUBE-" not in host("w1").check_output("iptables-save")
    del cluster.groups["workers"]


def test_removal_of_a_control_plane_moves_what_the_cluster_needs_and_leaves_no_copy(cluster, rollback):
    checksum = host("cp2").check_output(f"sha256sum {rollback}")
    host("cp2").check_output("systemctl start kubeadm-ha-backup.service")
    host("cp1").check_output(f"rm -rf {FOLDER}-local/*")
    backup = host("cp2").check_output(f"ls {FOLDER}-local/*/* | tail -n 1")
    given = {"remove_node_name": "cp2", "remove_node_least_voters": 1}
    assert f"cp1: copy {rollback} from cp2" in succeed(cluster.run("remove_node", "--check", **given)).output
    assert not host("cp1").file(rollback).exists
    succeed(cluster.run("remove_node", **given))
    assert host("cp1").check_output(f"sha256sum {rollback}") == checksum
    assert host("cp1").file(rollback).mode == 0o600
    assert host("cp1").file(backup).exists
    assert readable_copies("cp2") == []
    assert host("cp2").check_output("find /var/backups/kubeadm.ha* -type f") == f"{FOLDER}/notes.db"


def test_reset_names_and_deletes_the_copies(cluster, cluster_id, rollback):
    plan = succeed(cluster.run("reset", "--check", reset_confirm=cluster_id)).output
    assert all(path in plan for path in (rollback, FORMER, f"{FOLDER}/etcd.db"))
    assert rollback in readable_copies("cp1")
    succeed(cluster.run("reset", reset_confirm=cluster_id))
    assert readable_copies("cp1") == []
    assert host("cp1").check_output("find /var/backups/kubeadm.ha* -type f") == f"{FOLDER}/notes.db"
    assert succeed(cluster.run("reset", reset_confirm=cluster_id)).changes == set()
