# SPDX-License-Identifier: GPL-3.0-or-later
"""The installed collection builds a cluster, and operates those of the earlier releases."""

import json
import re
import time

import pytest
import s3
import yaml
from kubelab.settings import CONTROLLER_ADDRESS
from release_tools import ARCHIVE, ROOT, run
from restores import Cluster
from support import host, lab

pytestmark = pytest.mark.state("empty")

PROCESSES = "systemctl show --property MainPID kubelet containerd local-proxy"
LOCAL_PROXY = {"cluster_load_balancer": "local", "cluster_control_plane_endpoint": ""}


def inventory_of(cluster, release):
    """Return the cluster's inventory as a user of this release has written it."""
    manual = run(ROOT, "git", "show", f"{release}:docs/variables.md")
    file = cluster.inventory() / "group_vars/all/all.yml"
    variables = yaml.safe_load(file.read_text())
    del variables["cluster_container_runtime_version"]  # the lab's value exists from 2.0 on
    known = {name: value for name, value in variables.items() if not name.startswith("cluster_") or name in manual}
    file.write_text(yaml.safe_dump(known))
    return cluster.folder


def install(folder, source, inventory_from=None):
    """Return a function that runs a playbook of this installation, outside of each clone and without an ansible.cfg."""
    folder.mkdir()
    alone = {"ANSIBLE_COLLECTIONS_PATH": str(folder), "PYTHONPATH": "", "no_proxy": CONTROLLER_ADDRESS}
    run(folder, "ansible-galaxy", "collection", "install", str(source), **alone)

    def play(cluster, book, inventory=None, **given):
        if not inventory:
            inventory = inventory_of(cluster, inventory_from) if inventory_from else cluster.inventory()
        argv = (f"kubeadm.ha.{book}", "-i", str(inventory), "-e", json.dumps(given))
        return run(folder, "ansible-playbook", *argv, **alone)

    return play


def containers():
    return set(host("cp1").check_output("crictl ps --quiet").split())


@pytest.fixture
def cluster(boot, tmp_path):
    boot("cp1")
    return Cluster(tmp_path, {"control_plane": ["cp1"]}).empty()


@pytest.mark.parametrize("source", [f"{{}}/{ARCHIVE}", "git+file://{}"], ids=["file", "git"])
def test_it_builds_a_cluster(clone, cluster, tmp_path, source):
    install(tmp_path / "installed", source.format(clone))(cluster, "site")
    cluster.expect_new_pods()


@pytest.mark.parametrize("release", ["72960d4", "9a8a4ced", "fbac968f", "274e6fe8"])
def test_earlier_cluster_keeps_its_containers_and_its_snapshot_restores(clone, cluster, tmp_path, release):
    earlier = install(tmp_path / "earlier", f"git+file://{clone},{release}", release)
    present, owner = install(tmp_path / "present", clone / ARCHIVE, release), cluster.owner
    cluster.variables |= LOCAL_PROXY if release == "274e6fe8" else {}
    earlier(cluster, "site")
    cluster.write("before")
    earlier(cluster, "snapshot", snapshot_public_key=owner.public, snapshot_directory=str(owner.folder / "kept"))
    cluster.write("later")
    running = containers()
    services = host("cp1").check_output(PROCESSES)
    present(cluster, "site")
    assert host("cp1").check_output(PROCESSES) == services
    assert len(running) >= 5
    assert running <= containers()

    lab("reinstall", *cluster.hosts)
    given = cluster.confirmed(recover_snapshot=str(owner.snapshots[0]), recover_private_key=str(owner.private))
    present(cluster, "recover", **given)
    assert (cluster.has("before"), cluster.has("later")) == (True, False)
    cluster.expect_new_pods()


@pytest.mark.parametrize("release", ["9a8a4ced", "fbac968f"])
def test_earlier_export_changes_no_container(clone, cluster, tmp_path, release):
    earlier = install(tmp_path / "earlier", f"git+file://{clone},{release}", release)
    present, exported = install(tmp_path / "present", clone / ARCHIVE), tmp_path / "exported/hosts.yml"
    earlier(cluster, "site")
    earlier(cluster, "export", export_path=str(exported.parent))
    running = containers()
    present(cluster, "site", exported)
    assert containers() == running
    assert re.search(r"cp1 +: ok=\d+ +changed=0 ", present(cluster, "site", exported))


def back_up():
    time.sleep(1)  # a backup replaces one of the same second, because its name has the time in seconds
    host("cp1").check_output("kubeadm-ha-backup")


@pytest.fixture
def bucket(clone, cluster, tmp_path, tmp_path_factory):
    """Release 1.1 has built the cluster. The last backup of its timer has the Secret ``before``, and not ``later``."""
    with s3.served(tmp_path_factory.mktemp("s3"), CONTROLLER_ADDRESS) as server:
        backup = {"public_keys": [cluster.owner.public], "schedule": "yearly", "s3": server.settings}
        cluster.variables |= {"cluster_backup": backup, "snapshot_directory": str(tmp_path / "downloads")}
        install(tmp_path / "earlier", f"git+file://{clone},fbac968f", "fbac968f")(cluster, "site")
        cluster.write("before")
        back_up()
        cluster.write("later")
        assert len(server.snapshots) == 2
        yield server


def expect_one_more_backup(bucket, earlier_backups):
    present_backups = {*bucket.snapshots}
    back_up()
    assert len({*bucket.snapshots} - present_backups) == 1
    assert {path: path.read_bytes() for path in earlier_backups} == earlier_backups


def test_earlier_timer_goes_on_with_its_bucket(clone, cluster, tmp_path, bucket):
    earlier_backups, running = {path: path.read_bytes() for path in bucket.snapshots}, containers()
    present = install(tmp_path / "present", clone / ARCHIVE, "fbac968f")
    present(cluster, "site")
    assert containers() == running
    expect_one_more_backup(bucket, earlier_backups)
    present(cluster, "health")


def test_latest_backup_of_an_earlier_bucket_restores(clone, cluster, tmp_path, bucket, monkeypatch):
    monkeypatch.setenv("no_proxy", CONTROLLER_ADDRESS)
    earlier_backups = {path: path.read_bytes() for path in bucket.snapshots}
    lab("reinstall", *cluster.hosts)
    given = cluster.confirmed(recover_snapshot="latest", recover_private_key=str(cluster.owner.private))
    install(tmp_path / "present", clone / ARCHIVE, "fbac968f")(cluster, "recover", **given)
    assert (cluster.has("before"), cluster.has("later")) == (True, False)
    cluster.expect_new_pods()
    expect_one_more_backup(bucket, earlier_backups)
