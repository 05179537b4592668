# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore takes Calico's reservations back to before a reboot of one worker and the replacement of another."""

import ipaddress

import pytest
from kubelab import stack
from restores import Cluster
from support import eventually, findings, host, lab, needs_attention, succeed
from traffic import PODS

pytestmark = [
    pytest.mark.state("empty"),
    pytest.mark.skipif(stack.chosen() != ["calico"], reason="needs STACK=calico"),
]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    built = Cluster(tmp_path_factory.mktemp("calico"), {"control_plane": ["cp1"], "workers": ["w1", "w2"]}).empty()
    succeed(built.run("site"))
    return built


def reservations(cluster):
    """By address, the node and the pod. A tunnel has no pod."""
    found = {}
    for block in (item["spec"] for item in cluster.api.each("/apis/crd.projectcalico.org/v1/ipamblocks")):
        for address, index in zip(ipaddress.ip_network(block["cidr"]), block["allocations"], strict=True):
            if index is not None:
                owner = block["attributes"][index].get("secondary", {})
                found[str(address)] = (owner.get("node"), owner.get("pod"))
    return found


def addresses_in_use(cluster):
    found = {
        pod["status"]["podIP"]: (pod["spec"]["nodeName"], pod["metadata"]["name"])
        for pod in cluster.api.each("/api/v1/pods?fieldSelector=status.phase%3DRunning")
        if not pod["spec"].get("hostNetwork") and not pod["metadata"].get("deletionTimestamp")
    }
    for node in cluster.nodes:
        found[host(node).check_output("ip -4 -brief address show vxlan.calico").split()[2].split("/")[0]] = (node, None)
    return found


def application(cluster, node):
    pods = cluster.api.each(f"{PODS}?fieldSelector=spec.nodeName%3D{node}")
    return [pod for pod in pods if pod["metadata"]["name"].startswith("application-")][-1]


def test_all_addresses_are_reserved_and_other_pods_keep_running(cluster):
    cluster.start_application("w1")
    untouched = cluster.start_application("cp1")
    snapshot, containers, saved = cluster.snapshot(), untouched(), reservations(cluster)
    lab("power-off", "w1")
    lab("power-on", "w1")
    eventually(lambda: application(cluster, "w1")["status"].get("podIP") not in {None, *saved}, "a new address")
    succeed(cluster.run("remove_node", remove_node_name="w2"))
    succeed(cluster.run("site", "--limit", "w2"))

    assert "another address from Calico" in cluster.restore(**snapshot).output
    assert addresses_in_use(cluster).items() - reservations(cluster).items() == set()
    assert untouched() == containers
    cluster.expect_working(warnings={"SingleEndpoint", "ComponentRestarts"})


def test_health_names_a_stale_pod_and_recover_restarts_it(cluster):
    containers = cluster.start_application("w2")
    before, name = containers(), application(cluster, "w2")["metadata"]["name"]
    annotate = f"annotate --overwrite pod {name} cni.projectcalico.org/podIPs=10.244.255.1/32"
    host("cp1").check_output(f"kubectl --kubeconfig /etc/kubernetes/admin.conf {annotate}")
    assert "StalePodAddress" in findings(cluster.run("health"))
    assert "w2: stale pod address" in needs_attention(cluster.run("recover")).output
    assert containers() == before
    succeed(cluster.run("recover", recover_apply=True))
    assert containers() != before
    assert "StalePodAddress" not in findings(succeed(cluster.run("health")))
