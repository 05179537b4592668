# SPDX-License-Identifier: GPL-3.0-or-later
"""All control planes are lost, and recover.yml restores a snapshot with the module cluster_restore."""

import pytest
from restores import DEFAULT, Cluster
from support import CONTROL_PLANES, KUBECONFIG, cluster_id, lab, succeed

pytestmark = pytest.mark.state("stacked")


def test_snapshot_brings_the_cluster_back_and_applications_keep_running(tmp_path):
    cluster = Cluster(tmp_path, DEFAULT)
    containers = cluster.start_application("w2")
    given, before, former_user = cluster.snapshot(), containers(), cluster.api
    lab("reinstall", *CONTROL_PLANES)
    confirmation = cluster_id()
    KUBECONFIG.unlink()  # as on a new controller
    run = succeed(cluster.run("recover", recover_apply=True, recover_confirm=confirmation, **given))
    assert "etcd: total loss" in run.output
    changes = [task["module"] for task in run.tasks if task["changed"]]
    assert changes.index("kubeadm.ha.kubeconfigs") < changes.index("kubeadm.ha.kubeadm_join")
    cluster.expect_working()
    assert all(before) and containers() == before
    # Otherwise, no upgrade would replace CoreDNS and kube-proxy.
    assert "disabled" not in str(former_user.get("/api/v1/namespaces/kube-system/configmaps/kubeadm-config")["data"])
