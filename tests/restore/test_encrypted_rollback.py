# SPDX-License-Identifier: GPL-3.0-or-later
"""With a public key in the inventory, an upgrade leaves no readable copy of etcd, and its rollback works."""

import re
import shlex

import pytest
from release import older_release, upgrade_target
from restores import Cluster
from support import host, playbook, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

pytestmark = pytest.mark.state("empty", older=True)

FOLDER = "/var/backups/kubeadm.ha"
NOT_OURS = {"before-v2.db", "0123456789ab-20200101T000000Z-v1.20.0.db"}


def stored(name):
    return set(host(name).run(f"ls -A {FOLDER}").stdout.split())


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("cluster"), {"etcd": ["etcd1"], "control_plane": ["cp1"]}).empty()
    cluster.variables |= {
        "cluster_etcd_topology": "external",
        "cluster_etcd_local": "{{ lab_etcd }}",
        "snapshot_public_key": cluster.owner.public,
    }
    succeed(cluster.run("site"))
    cluster.write("before")
    return cluster


@pytest.fixture(scope="module")
def earlier(cluster):
    """The snapshots of three earlier upgrades, the oldest first."""
    authority = x509.parse_all(host("cp1").check_output(f"cat {pki.CLUSTER_CA.public}"))[0]
    cluster_id = pki.cluster_id(authority.public_key_hash)
    names = [f"{cluster_id}-202{year}0101T000000Z-v1.2{year}.0.db" for year in (1, 2, 3)]
    host("cp1").check_output(f"mkdir -m 700 {FOLDER} && cd {FOLDER} && touch {' '.join([*names, *NOT_OURS])}")
    return names


@pytest.fixture(scope="module")
def command(cluster, earlier):
    """The arguments of the rollback that the upgrade has printed."""
    run = succeed(cluster.run("upgrade", cluster_kubernetes_version=upgrade_target()))
    assert f"deletes {FOLDER}/{earlier[0]}." in run.output
    assert run.output.index("To roll back") > run.output.index("Take an encrypted snapshot")
    return re.search(r"ansible-playbook kubeadm.ha.recover (.*)", run.output.partition("SUMMARY")[2])[1]


def roll_back(cluster, command):
    _option, inventory, *argv = shlex.split(command.replace("KEY_FILE", str(cluster.owner.private)))
    return playbook(*argv, inventory=inventory, book="kubeadm.ha.recover")


def test_encrypted_snapshot_replaces_the_oldest_one(command, earlier):
    name = re.search(rf"{FOLDER}/(\S+)", command)[1]
    assert stored("cp1") == {name, *earlier[1:], *NOT_OURS}
    assert host("cp1").check_output(f"head -n 1 {FOLDER}/{name}") == "age-encryption.org/v1"
    assert stored("etcd1") == set()


@pytest.mark.parametrize(
    ("right", "wrong", "named"),
    [("Z-v1.", "Z-v2.", "[SnapshotMissing]"), ("-e recover_private_key=KEY_FILE", "", "recover_private_key")],
)
def test_wrong_command_changes_nothing(cluster, command, right, wrong, named):
    run = roll_back(cluster, command.replace(right, wrong))
    assert run.code != 0
    assert named in run.output
    assert run.changes == set()


def test_printed_command_rolls_back(cluster, command):
    cluster.write("later")
    succeed(roll_back(cluster, command))
    assert (cluster.has("before"), cluster.has("later")) == (True, False)
    assert cluster.api.get("/version")["gitVersion"] == older_release().tag
    cluster.expect_new_pods()


def test_reset_deletes_the_snapshots_of_upgrades_unless_asked_not_to(cluster, command):
    before, cluster_id = stored("cp1"), re.search(r"recover_confirm=(\w+)", command)[1]
    succeed(cluster.run("reset", reset_confirm=cluster_id, reset_keep_snapshots=True))
    assert stored("cp1") == before
    succeed(cluster.run("reset", reset_confirm=cluster_id))
    assert stored("cp1") == NOT_OURS
