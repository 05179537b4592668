# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker was removed and added again after the snapshot, so its bridge has another range for pods."""

import pytest
from kubelab.settings import HOSTS
from restores import Cluster
from support import host, succeed

pytestmark = pytest.mark.state("empty")


def test_replaced_worker_starts_pods_and_the_other_one_keeps_its_containers(tmp_path):
    cluster = Cluster(tmp_path, {"control_plane": ["cp1"], "workers": ["w1", "w2"]}).empty()

    def pod_range():
        return cluster.api.get("/api/v1/nodes/w2")["spec"]["podCIDR"]

    succeed(cluster.run("site"))
    containers = cluster.start_application("w1")
    snapshot, saved_range, saved_containers = cluster.snapshot(), pod_range(), containers()
    succeed(cluster.run("remove_node", remove_node_name="w2"))
    succeed(cluster.run("site", "--limit", "w2"))
    cluster.start_application("w2")
    assert pod_range() != saved_range
    later_range = pod_range()

    cluster.restore(**snapshot)
    assert pod_range() == saved_range
    assert containers() == saved_containers
    cluster.expect_working(warnings={"SingleEndpoint"})
    for name in ("cp1", "w1", "w2"):
        assert later_range not in host(name).check_output("ip route")
    assert f"{saved_range} via {HOSTS['w2'].address} " in host("w1").check_output("ip route")
