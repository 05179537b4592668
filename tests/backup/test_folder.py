# SPDX-License-Identifier: GPL-3.0-or-later
"""From local backups to a folder and back, with external etcd. The tests build on each other."""

import re

import pytest
from restores import Cluster
from support import findings, host, lab, succeed

pytestmark = pytest.mark.state("empty")

NODE, ETCD = "w7", "etcd5"
MOUNT, FOLDER, LOCAL = "/srv/backups", "/srv/backups/cluster", "/var/backups/kubeadm.ha-local"
ETCD_KEY = "/etc/kubernetes/pki/etcd/ca.key"


@pytest.fixture(scope="module")
def cluster(boot, tmp_path_factory):
    boot(NODE, ETCD)
    variables = {"cluster_etcd_topology": "external", "cluster_etcd_local": "{{ lab_etcd }}", "cluster_virtual_ip": ""}
    groups = {"control_plane": [NODE], "etcd": [ETCD]}
    made = Cluster(tmp_path_factory.mktemp("folder"), groups, cluster_control_plane_schedulable=True, **variables)
    succeed(made.run("site"))
    return made


@pytest.fixture
def backup(cluster):
    return {"public_keys": [cluster.owner.public], "folder": FOLDER}


def count(folder):
    return len(host(NODE).check_output(f"find {folder} -name '*.age'").split())


def test_local_backup_brings_back_external_etcd_with_the_key_of_its_ca(cluster):
    assert succeed(cluster.run("site")).changes == set()
    key = host(ETCD).file(ETCD_KEY).content
    cluster.write("before")
    host(NODE).check_output("kubeadm-ha-backup")
    lab("reinstall", ETCD)
    cluster.restore(recover_snapshot="latest")
    assert cluster.has("before")
    assert host(ETCD).file(ETCD_KEY).content == key


def test_folder_that_is_not_mounted_is_refused_and_not_created(cluster, backup):
    run = cluster.run("site", cluster_backup=backup)
    assert run.code != 0
    assert "expected mounted storage [BackupStore]" in run.output
    assert not host(NODE).file(MOUNT).exists


def test_health_fails_when_the_backups_are_gone_and_the_timer_takes_a_new_one(cluster, backup):
    host(NODE).check_output(f"mkdir {MOUNT} && mount -t tmpfs -o size=100m tmpfs {MOUNT}")
    succeed(cluster.run("site", cluster_backup=backup))
    assert "[Backup" not in succeed(cluster.run("health", cluster_backup=backup)).output
    host(NODE).check_output(f"rm -r {FOLDER}/*")
    report = cluster.run("health", cluster_backup=backup)
    assert report.code != 0
    assert "BackupUnreadable" in findings(report)
    host(NODE).check_output("systemctl start kubeadm-ha-backup")
    assert count(FOLDER) == 1


def test_exported_inventory_names_the_variable_and_a_run_without_it_ends_no_backups(cluster, tmp_path):
    export = succeed(cluster.run("export", export_path=str(tmp_path / "export")))
    assert re.search(rf"Set cluster_backup[^\n]*{FOLDER}", export.output)
    assert succeed(cluster.run("site")).changes == set()
    host(NODE).check_output("kubeadm-ha-backup")
    assert count(FOLDER) == 2
    assert "BackupTimer" in findings(cluster.run("health"))


def test_only_explicit_values_go_back_to_local_backups_and_end_them(cluster):
    before = count(LOCAL)
    succeed(cluster.run("site", cluster_backup="local"))
    assert count(LOCAL) > before
    succeed(cluster.run("site", cluster_backup=False))
    assert "kubeadm-ha-backup" not in host(NODE).check_output("systemctl list-timers --all --no-legend")
    assert count(FOLDER) == 2
