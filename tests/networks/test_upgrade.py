# SPDX-License-Identifier: GPL-3.0-or-later
"""upgrade.yml takes Calico or Cilium to the release in the folder ``next`` of that network. The tests run in order."""

import pytest
from kubelab import stack
from restores import Cluster
from support import INVENTORY, findings, host, import_images, succeed, variables

NETWORK = "cilium" if "cilium" in stack.chosen() else "calico"
AGENT, PORT = {"calico": ("calico-node", 4789), "cilium": ("cilium", 8472)}[NETWORK]
NEXT = stack.folder(NETWORK) / "next"
NODES = ("w1", "w2", "cp1")
CLOSED_TUNNEL = f"iptables -t raw {{}} PREROUTING -p udp --dport {PORT} -j DROP"

pytestmark = [
    pytest.mark.state("empty"),
    pytest.mark.skipif(
        stack.KUBE_VIP in stack.chosen() or NETWORK not in stack.chosen() or not NEXT.is_dir(),
        reason="needs STACK with calico or cilium and without kube-vip, and the folder next of that network",
    ),
]


@pytest.fixture(scope="module")
def cluster(boot, tmp_path_factory):
    boot(*NODES)
    import_images(NODES, sorted(NEXT.glob("*.tar")))
    built = Cluster(tmp_path_factory.mktemp("upgrade"), {"control_plane": ["cp1"], "workers": ["w1", "w2"]})
    succeed(built.run("site"))
    return built


@pytest.fixture(scope="module")
def first_pods(cluster):
    return agents(cluster)


def next_release():
    if NETWORK == "calico":
        return {"cluster_network_manifests": [str(NEXT / "manifest.yml")]}
    (entry,) = variables(INVENTORY)["cluster_charts"]
    return {"cluster_charts": [{**entry, "chart": str(NEXT / "chart.tgz")}]}


def agents(cluster):
    pods = cluster.api.each(f"/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3D{AGENT}")
    return {pod["spec"]["nodeName"]: (pod["spec"]["containers"][0]["image"], pod["metadata"]["uid"]) for pod in pods}


def upgraded(cluster, first_pods):
    return {node for node, (image, _uid) in agents(cluster).items() if image != first_pods[node][0]}


def test_plan_has_the_step_only_on_request_and_with_all_nodes(cluster, first_pods):
    assert not succeed(cluster.run("upgrade", "--check", **next_release())).result["steps"]
    planned = succeed(cluster.run("upgrade", "--check", upgrade_network=True, **next_release()))
    assert [step["subject"] for step in planned.result["steps"]] == ["pod network"]
    limited = cluster.run("upgrade", "--limit", "cp1,w1", upgrade_network=True, **next_release())
    assert "[NetworkUpgrade]" in str(limited.failures), limited.output
    assert agents(cluster) == first_pods


@pytest.mark.skipif(NETWORK != "cilium", reason="Calico can skip a minor version")
def test_local_chart_cannot_skip_a_minor_version(cluster, tmp_path):
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: cilium, version: 1.99.0}")
    charts = [{"name": "cilium", "chart": str(tmp_path)}]
    refused = cluster.run("upgrade", "--check", upgrade_network=True, cluster_charts=charts)
    assert "to 1.99.0, expected one minor version at a time" in str(refused.failures), refused.output


def test_ready_pod_without_traffic_stops_the_rollout(cluster, first_pods):
    host("w1").check_output(CLOSED_TUNNEL.format("-A"))
    try:
        stopped = cluster.run("upgrade", upgrade_network=True, **next_release())
    finally:
        host("w1").check_output(CLOSED_TUNNEL.format("-D"))
    assert "PodNetwork" in str(stopped.failures), stopped.output
    assert "[NetworkUpgrade]" in str(cluster.run("site", **next_release()).failures)
    assert upgraded(cluster, first_pods) == {"w1"}


def test_way_back_replaces_only_the_upgraded_pod(cluster, first_pods):
    succeed(cluster.run("upgrade", upgrade_network=True))
    assert upgraded(cluster, first_pods) == set()
    assert {node for node, pod in agents(cluster).items() if pod != first_pods[node]} == {"w1"}


def test_all_nodes_get_the_release_and_later_runs_change_nothing(cluster, first_pods):
    cluster.variables |= next_release()
    succeed(cluster.run("upgrade", upgrade_network=True))
    assert upgraded(cluster, first_pods) == set(NODES)
    daemon_set = cluster.api.get(f"/apis/apps/v1/namespaces/kube-system/daemonsets/{AGENT}")
    assert daemon_set["spec"]["updateStrategy"]["type"] == "RollingUpdate"
    cluster.expect_new_pods()
    assert succeed(cluster.run("upgrade", upgrade_network=True)).changes == set()
    assert succeed(cluster.run("site")).changes == set()
    health = succeed(cluster.run("health"))
    assert findings(health) == set(), health.output
