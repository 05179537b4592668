# SPDX-License-Identifier: GPL-3.0-or-later
"""The installed collection builds a cluster, and operates those of the earlier releases."""

import json
import re

import pytest
from release_tools import ARCHIVE, run
from restores import Cluster
from support import host, lab

pytestmark = pytest.mark.state("empty")

PROCESSES = "systemctl show --property MainPID kubelet containerd"


def install(folder, source, unknown=None):
    """Return a function that runs a playbook of this installation, outside of each clone and without an ansible.cfg."""
    folder.mkdir()
    alone = {"ANSIBLE_COLLECTIONS_PATH": str(folder), "PYTHONPATH": ""}
    run(folder, "ansible-galaxy", "collection", "install", str(source), **alone)

    def play(cluster, book, **given):
        inventory = cluster.inventory()
        for file in inventory.rglob("*.yml") if unknown else ():
            file.write_text(re.sub(rf"(?m)^ *{unknown}: .*\n", "", file.read_text()))
        argv = (f"kubeadm.ha.{book}", "-i", str(inventory), "-e", json.dumps(given))
        return run(folder, "ansible-playbook", *argv, **alone)

    return play


@pytest.fixture
def cluster(boot, tmp_path):
    boot("cp1")
    return Cluster(tmp_path, {"control_plane": ["cp1"]}).empty()


@pytest.mark.parametrize("source", [f"{{}}/{ARCHIVE}", "git+file://{}"], ids=["file", "git"])
def test_it_builds_a_cluster(clone, cluster, tmp_path, source):
    install(tmp_path / "installed", source.format(clone))(cluster, "site")
    cluster.expect_new_pods()


@pytest.mark.parametrize("release", ["72960d4", "9a8a4ced", "fbac968f"])
def test_earlier_cluster_keeps_its_containers_and_its_snapshot_restores(clone, cluster, tmp_path, release):
    earlier = install(tmp_path / "earlier", f"git+file://{clone},{release}", unknown=r"cluster_helm_\w+")
    present, owner = install(tmp_path / "present", clone / ARCHIVE), cluster.owner
    earlier(cluster, "site")
    cluster.write("before")
    earlier(cluster, "snapshot", snapshot_public_key=owner.public, snapshot_directory=str(owner.folder / "kept"))
    cluster.write("later")
    running = set(host(cluster.nodes[0]).check_output("crictl ps --quiet").split())
    services = host("cp1").check_output(PROCESSES)
    present(cluster, "site")
    if release == "fbac968f":
        assert host("cp1").check_output(PROCESSES) == services
    assert len(running) >= 5
    assert running <= set(host(cluster.nodes[0]).check_output("crictl ps --quiet").split())

    lab("reinstall", *cluster.hosts)
    given = cluster.confirmed(recover_snapshot=str(owner.snapshots[0]), recover_private_key=str(owner.private))
    present(cluster, "recover", **given)
    assert (cluster.has("before"), cluster.has("later")) == (True, False)
    cluster.expect_new_pods()
