# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan says in advance that the guard of the quorum will stop a change of etcd's settings."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import checks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import settings
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster


@pytest.mark.parametrize(
    ("unhealthy", "restarting", "blocked"),
    [([], ["cp1", "cp2"], []), (["cp3"], ["cp3"], []), (["cp3"], ["cp1", "cp2", "cp3"], ["cp1, cp2"])],
)
def test_restart_beside_an_unhealthy_member_is_named(unhealthy, restarting, blocked):
    nodes = {
        host: replace(node, etcd=replace(node.etcd, flags={"name": host}))
        for host, node in SimulatedCluster(3, 0).converge().looks().items()
    }
    members = [replace(member, healthy=member.name not in unhealthy) for member in nodes["cp1"].members]
    plan = SimpleNamespace(settings=settings.Decision(members=restarting))
    run = SimpleNamespace(source=replace(nodes["cp1"], members=members), nodes=nodes, with_kubelet=nodes, plan=plan)
    errors, warnings = checks._restarts_of_members(run)
    assert (errors, [warning.host for warning in warnings]) == ([], blocked)
    assert all("unhealthy: cp3" in warning.found for warning in warnings)
