# SPDX-License-Identifier: GPL-3.0-or-later
"""Without any variable, a cluster enforces NetworkPolicy objects. The tests of a class build on each other.

NETWORK_IMAGES is a folder with kube-router's image from `docker save` in kube-router/*.tar. The test of Flannel also
needs flannel/manifest.yml, and its images beside it.
"""

import os
import subprocess
from pathlib import Path

import pytest
from kubelab.settings import CONTROLLER_ADDRESS
from restores import Cluster
from support import STATE, eventually, findings, import_images, succeed
from traffic import PODS, pod

IMAGES = sorted(Path(os.environ.get("NETWORK_IMAGES", ""), "kube-router").glob("*.tar"))
FLANNEL = Path(os.environ.get("NETWORK_IMAGES", ""), "flannel/manifest.yml").absolute()
pytestmark = [
    pytest.mark.state("empty"),
    pytest.mark.skipif(not IMAGES, reason="NETWORK_IMAGES must name a folder with kube-router/*.tar"),
]
CONTROL_PLANE, WORKER = NODES = "cp1", "w1"
POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
DAEMON_SET = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-router-policies"
CLOSED = {"metadata": {"name": "closed"}, "spec": {"podSelector": {"matchLabels": {"app": "server"}}}}


@pytest.fixture(scope="class")
def cluster(tmp_path_factory):
    groups = {"control_plane": [CONTROL_PLANE], "workers": [WORKER]}
    cluster = Cluster(tmp_path_factory.mktemp("policies"), groups, cluster_network_policy=None).empty()
    import_images(NODES, IMAGES)
    return cluster


def start_pods(cluster):
    cluster.api.create(PODS, pod("server", WORKER, ["httpd", "-f", "-p", "8080", "-h", "/bin"], restart="Always"))
    for node in NODES:
        cluster.api.create(PODS, pod(node, node, ["sleep", "3600"]))
    for name in ("server", *NODES):
        eventually(lambda name=name: cluster.api.get(f"{PODS}/{name}")["status"]["phase"] == "Running", f"{name} runs")


def admitted(cluster):
    """The nodes whose client reaches the server."""
    address = cluster.api.get(f"{PODS}/server")["status"]["podIP"]
    kubectl = [STATE / "kubectl", "--kubeconfig", cluster.variables["cluster_kubeconfig_path"], "exec"]
    fetch = ["sh", "-c", f"wget -T 3 -qO /dev/null http://{address}:8080/busybox && echo yes || echo no"]
    return {node for node in NODES if subprocess.check_output([*kubectl, node, "--", *fetch], text=True) == "yes\n"}


class TestNewCluster:
    def test_new_cluster_denies_a_connection(self, cluster):
        assert "with kube-router for NetworkPolicy objects" in succeed(cluster.run("site")).output
        start_pods(cluster)
        eventually(lambda: admitted(cluster) == {*NODES}, "both clients reach the server")
        cluster.api.create(POLICIES, CLOSED)
        eventually(lambda: admitted(cluster) == set(), "the policy denies both clients")

    def test_second_run_changes_nothing_and_the_cluster_is_healthy(self, cluster):
        assert succeed(cluster.run("site")).changes == set()
        assert not findings(succeed(cluster.run("health", health_probe_pods=True))) & {
            "NetworkPolicyIgnored",
            "PolicyEnforcement",
        }

    def test_first_connection_of_a_new_pod_follows_the_policies(self, cluster):
        cluster.api.create(PODS, pod("open", WORKER, ["httpd", "-f", "-p", "8080", "-h", "/bin"], restart="Always"))
        spec = {"podSelector": {"matchLabels": {"app": "confined"}}, "policyTypes": ["Egress"]}
        cluster.api.create(POLICIES, {"metadata": {"name": "confined"}, "spec": spec})

        def status(name):
            return cluster.api.get(f"{PODS}/{name}")["status"]

        eventually(lambda: status("open")["phase"] == "Running", "the server runs")
        fetch = ["wget", "-T", "20", "-qO", "/dev/null", f"http://{status('open')['podIP']}:8080/busybox"]
        for name, phase in (("free", "Succeeded"), ("confined", "Failed")):
            cluster.api.create(PODS, pod(name, CONTROL_PLANE, fetch))
            eventually(lambda name=name: status(name)["phase"] in ("Succeeded", "Failed"), f"{name} ends")
            assert status(name)["phase"] == phase

    def test_deleted_enforcer_fails_the_report_until_a_run_restores_it(self, cluster):
        cluster.api.delete(DAEMON_SET)
        eventually(lambda: admitted(cluster) == {*NODES}, "the end of the rules")
        report = cluster.run("health")
        assert report.code != 0
        assert "PolicyEnforcement" in findings(report)
        succeed(cluster.run("site"))
        eventually(lambda: admitted(cluster) == set(), "the policy denies both clients")


@pytest.mark.skipif(not FLANNEL.exists(), reason="NETWORK_IMAGES must name a folder with flannel/manifest.yml")
class TestFlannel:
    def test_new_cluster_denies_a_connection(self, cluster):
        import_images(NODES, sorted(FLANNEL.parent.glob("*.tar")))
        succeed(cluster.run("site", cluster_network="flannel", cluster_network_manifests=[str(FLANNEL)]))
        start_pods(cluster)
        eventually(lambda: admitted(cluster) == {*NODES}, "both clients reach the server")
        cluster.api.create(POLICIES, CLOSED)
        eventually(lambda: admitted(cluster) == set(), "the policy denies both clients")


class TestRunningCluster:
    def test_site_leaves_it_as_it_is(self, cluster):
        succeed(cluster.run("site", cluster_network_policy=False))
        start_pods(cluster)
        assert "upgrade.yml brings kube-router" in succeed(cluster.run("plan")).output

    def test_dormant_policy_needs_a_choice_and_fails_the_report(self, cluster):
        cluster.api.create(POLICIES, CLOSED)
        refused = cluster.run("upgrade")
        assert (refused.code != 0, refused.changes) == (True, set())
        assert "[ChoiceNeeded]" in refused.output
        assert "default/closed" in refused.output
        report = cluster.run("health")
        assert report.code != 0
        assert "NetworkPolicyIgnored" in findings(report)
        assert admitted(cluster) == {*NODES}
        cluster.api.delete(f"{POLICIES}/closed")

    def test_upgrade_leaves_it_out_without_the_image(self, cluster):
        entry = {"name": "kube-router", "values": {"image": f"{CONTROLLER_ADDRESS}:1/kube-router:v2"}}
        assert "its image is missing on cp1, w1" in succeed(cluster.run("upgrade", cluster_charts=[entry])).output
        assert not cluster.api.find(DAEMON_SET)

    def test_upgrade_brings_it_once(self, cluster):
        assert "brings the enforcement of NetworkPolicy objects" in succeed(cluster.run("upgrade")).output
        cluster.api.create(POLICIES, CLOSED)
        eventually(lambda: admitted(cluster) == set(), "the policy denies both clients")
        assert "kube-router" not in succeed(cluster.run("upgrade", "--check")).output
