# SPDX-License-Identifier: GPL-3.0-or-later
"""NodeLocal DNSCache. ADDONS names a folder with its image in node-local-dns/*.tar."""

import re
import urllib.request

import pytest
from charts import kubectl
from dns_cache import IMAGES, add_interfaces
from kubelab.settings import HOSTS
from name_servers import answering, resolver
from restores import Cluster
from support import eventually, findings, host, import_images, lab, succeed

SERVICE = "kubernetes.default.svc.cluster.local"
pytestmark = [pytest.mark.state("empty"), pytest.mark.skipif(not IMAGES, reason="needs ADDONS=DIR with node-local-dns")]


def leftovers(name):
    return host(name).run("{ ip link; iptables-legacy-save; iptables-nft-save; } | grep -i nodelocal").stdout


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    lab("up", "cp1", "w1")  # the name servers listen in its network
    with answering("192.0.2.2") as server:
        built = Cluster(
            tmp_path_factory.mktemp("cache"),
            {"control_plane": ["cp1"], "workers": ["w1"]},
            cluster_dns_cache=True,
            cluster_coredns={"zones": {"corp.example": [server]}},
        ).empty()
        import_images(built.nodes, IMAGES)
        add_interfaces(built.nodes)
        succeed(built.run("site"))
        yield built


@pytest.fixture
def resolve(cluster):
    with resolver(cluster, "w1") as function:
        yield function


def test_pod_gets_its_answers_from_the_cache_of_its_node(resolve):
    assert [resolve(name) for name in (SERVICE, "db.corp.example", "db.corp.example")] == [
        "10.96.0.1",
        *["192.0.2.2"] * 2,
    ]
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    lines = opener.open(f"http://{HOSTS['w1'].address}:9253/metrics").read().decode().splitlines()
    hits = [line for line in lines if line.startswith("coredns_cache_hits_total") and 'type="success"' in line]
    assert [line.split()[-1] for line in hits if 'zones="."' in line] == ["1"]


def test_second_run_changes_nothing_and_health_names_a_deleted_object(cluster):
    assert succeed(cluster.run("site")).changes == set()
    assert findings(succeed(cluster.run("health"))) <= {"EtcdVoters"}
    kubectl("cp1", "delete configmap/node-local-dns --namespace kube-system")
    assert "DNSCache" in findings(cluster.run("health"))


def test_running_pod_resolves_names_after_the_removal(cluster, resolve):
    absent = {"name": "node-local-dns", "namespace": "kube-system", "state": "absent"}
    succeed(cluster.run("site", cluster_dns_cache=False, cluster_charts=[absent]))
    eventually(lambda: not any(map(leftovers, cluster.nodes)), "the pods of the cache have cleaned up")
    assert resolve(SERVICE) == "10.96.0.1"


def test_reset_leaves_nothing_that_takes_the_queries_of_the_next_cluster(cluster):
    add_interfaces(cluster.nodes)
    succeed(cluster.run("site"))
    eventually(lambda: "skip conntrack" in leftovers("w1"), "the cache has its rules")
    host("w1").check_output("systemctl stop kubelet && pkill -KILL -x node-cache")
    confirmation = re.search(r"reset_confirm=(\w+)", cluster.run("reset").output)[1]
    succeed(cluster.run("reset", reset_confirm=confirmation))
    assert [*map(leftovers, cluster.nodes)] == ["", ""]
