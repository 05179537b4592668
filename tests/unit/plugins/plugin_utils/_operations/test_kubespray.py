# SPDX-License-Identifier: GPL-3.0-or-later
"""The takeover of kubespray's kubelets loses no setting, and notices a restarted container."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import kubespray_proxy
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_paths
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover import comparison, kubelet
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import installation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import kubespray, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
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


OURS, NGINX = "127.0.0.1:7445", "127.0.0.1:6443"
CALICO = {"DaemonSet kube-system/calico-node": [6443]}


def local(confirm=""):
    return replace(
        SimulatedCluster(1, 1).wanted(), endpoint=OURS, local_proxy=True, details=Details(confirmed_endpoint=confirm)
    )


def source(kube_proxy, clients):
    servers = {"kube-system/kube-proxy": f"https://{kube_proxy}"}
    return Observation("cp1", "", servers=servers, endpoint_use={"loopback_clients": clients})


def test_one_confirmation_covers_the_move_also_after_the_last_kubelet():
    done = Observation("cp1", "", ca=f"sha256:{'a' * 64}")
    waiting = replace(done, kubelet_unit={"kubespray": {}})

    def confirmed(wanted, look, given):
        return kubespray.confirming(wanted, {"cp1": look}, given).details.confirmed_endpoint

    assert [confirmed(local(), done, given) for given in ("a" * 12, "b" * 12, "None")] == [OURS, "", ""]
    assert confirmed(local(), waiting, "None") == OURS  # the first play refuses
    assert confirmed(replace(local(), local_proxy=False), waiting, "a" * 12) == ""


@pytest.mark.parametrize(
    ("kube_proxy", "clients", "joining", "moves", "is_refused"),
    [
        (NGINX, {}, "w2", False, True),
        ("[::1]:6443", {}, "w2", False, True),
        (NGINX, {}, "w2", True, False),
        (OURS, {}, "w2", False, False),
        (OURS, CALICO, "w2", True, True),
        (OURS, CALICO, "cp1", False, False),  # its own API server listens there
    ],
)
def test_no_worker_joins_while_a_workload_needs_nginx(kube_proxy, clients, joining, moves, is_refused):
    assert bool(kubespray.check_joins(local(), {}, source(kube_proxy, clients), [joining], moves=moves)) == is_refused


@pytest.mark.parametrize(
    ("kube_proxy", "clients", "users", "moves", "stays_for"),
    [
        (NGINX, {}, ["kubelet", "kube-proxy"], True, ""),
        (OURS, {"DaemonSet other": [7445]}, [], False, ""),
        (NGINX, {}, [], False, "kube-proxy"),
        (OURS, {}, ["kubelet"], False, "kubelet"),
        (NGINX, CALICO, ["kubelet"], True, "calico-node"),
        (NGINX, {}, ["kubelet", "agent"], True, "agent"),
    ],
)
def test_nginx_stays_while_something_uses_it(kube_proxy, clients, users, moves, stays_for):
    worker = Observation("w1", "", endpoint_use={"kubespray_proxy": {"port": 6443, "users": users}})
    unused, warnings = kubespray.proxies(local(), {"w1": worker}, source(kube_proxy, clients), moves=moves)
    assert unused == ([] if stays_for else ["w1"])
    assert [stays_for in one.found for one in warnings] == [True] * bool(stays_for)
    assert kubespray.proxies(local(), {"w1": worker}, Observation("cp1", ""), moves=moves)[0] == []


@pytest.mark.parametrize(
    ("container", "data", "ports"),
    [
        ({}, {"KUBERNETES_SERVICE_HOST": "localhost", "KUBERNETES_SERVICE_PORT": "6443"}, [6443]),
        ({}, {"KUBERNETES_SERVICE_HOST": "192.0.2.10", "KUBERNETES_SERVICE_PORT": "6443"}, []),
        ({}, {"kubeconfig": "server: https://127.0.0.1:6443"}, [6443]),
        ({"args": ["--master=https://[::1]:8443"]}, {}, [8443]),
        ({"env": [{"name": "API", "value": "https://localhost:6443"}, {"name": "B", "valueFrom": {}}]}, {}, [6443]),
    ],
)
def test_workloads_name_the_proxy_in_several_ways(container, data, ports):
    assert kubespray_proxy.named_ports({"containers": [container]}, [{"data": data}]) == ports


def test_flags_stay_with_the_socket_of_kubeadm():
    former = 'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///a.sock --pod-infra-container-image=x"'
    text = kubelet.flags_file(["--v=2", "--config=/a", "--kubeconfig=/b", "--node-labels", "a=b"], former)
    assert text == 'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///a.sock --v=2 --node-labels a=b"\n'
    with pytest.raises(Refusal, match="KubeletUnit"):
        kubelet.flags_file(["--a=b c"], "")


def test_socket_is_spelled_as_in_the_configuration_of_kubespray():
    former = 'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///var/run/a.sock"'
    text = kubelet.flags_file([], former, "maxPods: 1\ncontainerRuntimeEndpoint : unix:///run/a.sock\n")
    assert text == 'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///run/a.sock"\n'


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


@pytest.mark.parametrize(
    ("runc", "runtime", "is_node", "expected"),
    [
        ({"base_runtime_spec": "/no/spec"}, None, False, [{"/no/spec"}, set()]),
        ({"base_runtime_spec": "/no/spec"}, None, True, [set(), {"/no/spec"}]),
        ({"base_runtime_spec": "/no/spec"}, "crio", False, [set(), set()]),
        ({"base_runtime_spec": "", "options": {"BinaryName": "/no/runc"}}, None, False, [set(), {"/no/runc"}]),
        ({"base_runtime_spec": __file__, "options": {"BinaryName": "crun"}}, None, False, [set(), set()]),
        ({"options": {"BinaryName": "/usr/sbin/runc"}}, None, False, [set(), set()]),  # the run installs it
    ],
)
def test_plan_names_the_files_of_containerd_that_a_host_lacks(runc, runtime, is_node, expected):
    cluster = SimulatedCluster(1, 1).converge() if is_node else SimulatedCluster(1, 1)
    cri = {"containerd": {"runtimes": {"runc": runc}}}
    found = runtime_paths.missing({"cluster_containerd_cri_settings": cri, "cluster_container_runtime": runtime})
    more = {"missing_runtime_files": found, "time": 0.0}
    looks = {name: look and replace(look, machine={**look.machine, **more}) for name, look in cluster.looks().items()}
    made = site.make(cluster.wanted(), looks)
    named = [{one.subject for one in part if one.code == "RuntimeFile"} for part in (made.refusals, made.warnings)]
    assert named == expected
