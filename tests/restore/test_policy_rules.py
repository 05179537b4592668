# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore removes the rules of a kube-router that came after the snapshot. They would block all new pods."""

import pytest
from restores import Cluster
from support import host, succeed

pytestmark = pytest.mark.state("empty")

RULES = """\
*filter
:KUBE-ROUTER-FORWARD - [0:0]
:KUBE-NWPLCY-DEFAULT - [0:0]
:OF-THE-USER - [0:0]
-I FORWARD -m comment --comment "kube-router netpol" -j KUBE-ROUTER-FORWARD
-A KUBE-ROUTER-FORWARD -j KUBE-NWPLCY-DEFAULT
-A KUBE-NWPLCY-DEFAULT -j REJECT
COMMIT
"""


def test_new_pods_have_a_network_after_going_back_to_before_kube_router(tmp_path):
    cluster = Cluster(tmp_path, {"control_plane": ["cp1"], "workers": ["w1"]}).empty()
    succeed(cluster.run("site"))
    given = cluster.confirmed(**cluster.snapshot())
    for name in cluster.nodes:
        host(name).check_output("printf %s %s | iptables-restore --noflush", "%s", RULES)
    succeed(cluster.run("recover", **given))
    for name in cluster.nodes:
        rules = host(name).check_output("iptables-save -t filter")
        assert "KUBE-ROUTER" not in rules and "KUBE-NWPLCY" not in rules
        assert "OF-THE-USER" in rules
    cluster.expect_working()
