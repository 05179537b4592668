# SPDX-License-Identifier: GPL-3.0-or-later
"""The copies of etcd on its own hosts: a repair encrypts them, a removal moves them, and a reset deletes them."""

import re

import pytest
from release import RELEASE
from restores import Cluster
from support import host, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

pytestmark = pytest.mark.state("empty")

MEMBERS = ["etcd1", "etcd2", "etcd3"]


def readable_copies(name, places="/var/lib/etcd* /var/backups"):
    return host(name).run(f"grep -rlsa /registry/namespaces/ {places}").stdout.split()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("cluster"), {"etcd": [*MEMBERS], "control_plane": ["cp1"]}).empty()
    cluster.variables |= {
        "cluster_etcd_topology": "external",
        "cluster_etcd_local": "{{ lab_etcd }}",
        "snapshot_public_key": cluster.owner.public,
    }
    succeed(cluster.run("site"))
    return cluster


@pytest.fixture(scope="module")
def cluster_id(cluster):
    return pki.cluster_id(x509.parse(cluster.kubeconfig.ca).public_key_hash)


def test_repair_of_a_member_keeps_only_encrypted_copies(cluster):
    host("etcd2").check_output(
        "systemctl stop kubelet && crictl stop $(crictl ps --quiet --name etcd)"
        " && rm -r /var/lib/etcd/member/wal && systemctl start kubelet"
    )
    run = succeed(cluster.run("recover", recover_apply=True))
    saved = re.search(r"The state before the repair is in\s+(\S+)\s+on\s+cp1", run.output)[1]
    assert host("cp1").check_output(f"head -n 1 {saved}") == "age-encryption.org/v1"
    assert host("etcd2").check_output("find /var/lib/etcd* -name '*before-*'").endswith(".tar.age")
    for name in cluster.hosts:
        assert readable_copies(name, "/var/lib/etcd-* /var/lib/etcd/before-* /var/backups") == []


def test_removal_moves_the_snapshot_for_a_rollback_to_another_member(cluster, cluster_id):
    path = f"/var/backups/kubeadm.ha/{cluster_id}-20260102T030405Z-v{RELEASE.version}.db"
    host("etcd3").check_output(f"install -D -m 600 /var/lib/etcd/member/snap/db {path}")
    succeed(cluster.run("remove_node", remove_node_name="etcd3"))
    assert path in readable_copies("etcd1")
    assert readable_copies("etcd3") == []


def test_reset_leaves_no_copy(cluster, cluster_id):
    succeed(cluster.run("reset", reset_confirm=cluster_id))
    for name in cluster.hosts:
        assert host(name).run("find /var/lib/etcd* /var/backups/kubeadm.ha* -type f").stdout == ""
