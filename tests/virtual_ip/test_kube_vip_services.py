# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's second kube-vip serves a Service. NETWORK_IMAGES/kube-vip has the image and upstream's chart.tgz."""

import re

import pytest
import yaml
from kubelab import stack
from restores import Cluster
from support import ROOT, eventually, findings, host, import_images, playbook, succeed
from traffic import PODS, SERVICES, pod, service

CHART = stack.folder(stack.KUBE_VIP) / "chart.tgz"
OF_API, OF_SERVICE = "10.210.0.10", "10.210.0.99"
NODES = ["cp1", "cp3", "w1"]  # the example needs one name of the interface on all nodes, and cp2 has another

pytestmark = [
    pytest.mark.state("empty"),
    pytest.mark.skipif(not CHART.exists(), reason="needs NETWORK_IMAGES=DIR with kube-vip/chart.tgz"),
]


def example():
    text = re.search(r"(?s)## kube-vip for Services.*?```yaml\n(.*?)```", (ROOT / "docs/site.md").read_text())[1]
    (chart,) = yaml.safe_load(text.replace("eth0", "host0"))["cluster_charts"]
    return {**chart, "chart": str(CHART), "repository": None}


def holders(address):
    return [name for name in NODES if host(name).check_output(f"ip -oneline address show to {address}")]


def download():
    """From outside of the cluster, where kube-proxy does not redirect the address."""
    return host("lb1").run(f"curl -sf --max-time 5 -o /dev/null http://{OF_SERVICE}/busybox")


@pytest.fixture(scope="module")
def cluster(boot, tmp_path_factory):
    boot(*NODES, "lb1")
    import_images(NODES, stack.archives([stack.KUBE_VIP]))
    built = Cluster(
        tmp_path_factory.mktemp("services"),
        {"control_plane": NODES},
        cluster_control_plane_endpoint=f"{OF_API}:6443",
        cluster_virtual_ip=OF_API,
        cluster_virtual_ip_provider="kube-vip",
        cluster_control_plane_schedulable=True,
        cluster_charts=[example()],
    )
    succeed(built.run("site"))
    web = service("web")
    web["metadata"]["annotations"] = {"kube-vip.io/loadbalancerIPs": OF_SERVICE}
    web["spec"]["type"] = "LoadBalancer"
    built.api.create(SERVICES, web)
    built.api.create(PODS, pod("web", "cp3", ["httpd", "-f", "-p", "8080", "-h", "/bin"]))
    eventually(lambda: download().succeeded, "the Service answers")
    return built


def test_second_run_changes_nothing_and_the_cluster_is_healthy(cluster):
    assert succeed(cluster.run("site")).changes == set()
    assert findings(succeed(cluster.run("health"))) == set()


def test_handover_moves_only_the_address_of_the_api(cluster):
    (of_api,), (of_service,) = holders(OF_API), holders(OF_SERVICE)
    before = host(of_api).check_output("pgrep -x kube-vip").split()
    succeed(playbook("--limit", of_api, book="tests/virtual_ip/handover.yml", inventory=cluster.inventory()))
    assert of_api not in holders(OF_API)
    assert len({*before} & {*host(of_api).check_output("pgrep -x kube-vip").split()}) == 1
    assert (holders(OF_SERVICE), download().rc) == ([of_service], 0)


def test_reset_leaves_neither_address(cluster):
    confirmation = re.search(r"reset_confirm=(\w+)", cluster.run("reset").output)[1]
    succeed(cluster.run("reset", reset_confirm=confirmation))
    assert (holders(OF_API), holders(OF_SERVICE)) == ([], [])
