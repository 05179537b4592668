# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster is built with its own folder for etcd's data. An interrupted restore finds the data there."""

import signal

import pytest
from release import RELEASE
from restores import Cluster
from support import host, lab, succeed

pytestmark = pytest.mark.state("empty")

# etcd's data contain tokens, and the search for secrets leaves /opt out.
DATA = "/opt/etcd"


def test_the_same_command_finds_the_data_of_a_member_in_the_folder_of_the_inventory(tmp_path):
    given = {"cluster_configuration": {"etcd": {"local": {**RELEASE.etcd, "dataDir": DATA}}}}
    given |= {"cluster_load_balancer": "local", "cluster_control_plane_endpoint": ""}
    cluster = Cluster(tmp_path, {"control_plane": ["w8", "w9"]}, **given).empty()
    succeed(cluster.run("site"))
    cluster.write("before")
    lab("reinstall", "w9")
    command = cluster.confirmed()
    killed = cluster.run("recover", env={"KUBEADM_HA_KILL": "Build the first control plane"}, **command)
    assert killed.code == -signal.SIGKILL, killed.output
    assert not host("w8").file("/etc/kubernetes/manifests/etcd.yaml").exists
    succeed(cluster.run("recover", **command))
    assert cluster.has("before")
    cluster.expect_new_pods()
