# SPDX-License-Identifier: GPL-3.0-or-later
"""The takeover of kubespray's kubelets loses no setting, and notices a restarted container."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover import comparison, kubelet
from ansible_collections.kubeadm.ha.plugins.plugin_utils._export import kubespray
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan import installation, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan.state import Details, Observation
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster


def plan(named, method="binaries", extras=(), *, takes_over=True):
    cluster = SimulatedCluster(1, 1).converge()
    found = {"configuration": "maxPods: 90\nreadOnlyPort: 0\n", "extras": extras}
    unit = {"path": "/etc/systemd/system/kubelet.service", "own": [], "reads_flags": False, "kubespray": found}
    looks = {name: look and replace(look, kubelet_unit=unit) for name, look in cluster.looks().items()}
    wanted = cluster.wanted(installations=dict.fromkeys(looks, installation.Installation(method)), network="none")
    details = Details(applied={**Details().applied, "cluster_kubelet_configuration": named})
    return site.make(replace(wanted, details=details), looks, takes_over=takes_over)


def codes(made):
    return {one.code for one in made.refusals}


def test_plan_moves_kubelets_only_if_the_inventory_has_their_settings():
    made = plan({"maxPods": 90})
    assert (codes(made), made.of_kubespray) == (set(), ["cp1", "w1"])
    assert "plan_kubespray" in made.groups["w1"]
    assert codes(plan({})) == {"ChangedByHand"}


def test_unit_with_more_than_ours_is_not_replaced():
    assert codes(plan({"maxPods": 90}, extras=["ExecStartPre"])) == {"KubeletUnit"}
    assert codes(plan({"maxPods": 90}, "existing", extras=["ExecStartPre"])) == set()


def test_recovery_does_not_take_over():
    assert codes(plan({"maxPods": 90}, takes_over=False)) == {"KubeletUnit"}


@pytest.mark.parametrize(
    ("server", "joining", "is_refused"),
    [
        ("https://127.0.0.1:6443", ["w2"], True),
        ("https://localhost:6443", ["w2"], True),
        ("https://[::1]:6443", ["w2"], True),
        ("https://127.0.0.1:6443", [], False),
        ("https://127.0.0.1:7445", ["w2"], False),
        ("https://192.0.2.10:6443", ["w2"], False),
        ("", ["w2"], False),
    ],
)
def test_no_node_joins_while_kube_proxy_needs_nginx(server, joining, is_refused):
    source = Observation("cp1", "", servers={"kube-system/kube-proxy": server})
    assert bool(kubespray.check_joins(SimulatedCluster(1, 1).wanted(), source, joining)) == is_refused


def test_flags_stay_with_the_socket_of_kubeadm():
    former = 'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///a.sock --pod-infra-container-image=x"'
    text = kubelet.flags_file(["--v=2", "--config=/a", "--kubeconfig=/b", "--node-labels", "a=b"], former)
    assert text == 'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///a.sock --v=2 --node-labels a=b"\n'
    with pytest.raises(Refusal, match="KubeletUnit"):
        kubelet.flags_file(["--a=b c"], "")


def pod(container="1", state="running", policy="Always", uid="u"):
    status = {"name": "c", "containerID": container, "ready": state == "running", "state": {state: {}}}
    metadata = {"namespace": "n", "name": "p", "uid": uid}
    return {"metadata": metadata, "spec": {"restartPolicy": policy}, "status": {"containerStatuses": [status]}}


@pytest.mark.parametrize(
    ("after", "stopped"),
    [
        ([pod()], []),
        ([], []),
        ([pod("2", uid="other")], []),
        ([pod(state="terminated", policy="Never")], []),
        ([pod("2")], ["n/p/c"]),
        ([pod(state="terminated")], ["n/p/c"]),
    ],
)
def test_restart_counts_but_not_the_end_of_a_job_or_a_deletion(after, stopped):
    assert comparison.restarted(comparison.running([pod()]), after) == stopped
