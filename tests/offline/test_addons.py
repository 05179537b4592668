# SPDX-License-Identifier: GPL-3.0-or-later
"""Upstream's charts and manifests.

ADDONS is a folder with charts/ (flannel, metallb, metrics-server and cilium, as Helm packages them), images/ (those of
the first three, from `docker save`), kube-flannel.yml and calico.yaml.
"""

from __future__ import annotations

import json
import os
import shutil
import urllib.request
from pathlib import Path

import pytest
import sites
from charts import history, kubectl, sample
from kubelab.artifacts.helm import helm
from kubelab.cache import Cache
from kubelab.settings import HOSTS, cache_directory
from kubelab.shell import output
from support import STATE, api, cluster_id, eventually, findings, lab, served, succeed
from traffic import expect_service_across_nodes

ADDONS = Path(os.environ.get("ADDONS", "")).resolve()
POOL = "10.210.0.200"
pytestmark = [
    pytest.mark.state("empty"),
    pytest.mark.skipif(not (ADDONS / "charts").is_dir(), reason="ADDONS must name a folder with charts and images"),
]


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    sites.without_images("cp1", "w1", "w2")
    folder = shutil.copytree(ADDONS / "charts", tmp_path_factory.mktemp("repository") / "charts")
    shutil.copy(ADDONS / "kube-flannel.yml", folder)
    output([Cache(cache_directory(), STATE / "logs").get(helm()) / "bin/helm", "repo", "index", folder])
    with served(folder) as url:
        yield url


@pytest.fixture
def site(repository, tmp_path):
    sites.registry()
    mirrors = sites.registry(*(ADDONS / "images").glob("*.tar"))
    made = sites.Site(tmp_path / "inventory", {"control_plane": ["cp1"], "workers": ["w1"]}, mirrors)
    made.folder.mkdir()
    yield made
    lab("reinstall", "cp1", "w1", "w2")


def test_flannel_metallb_and_metrics_server_work(site, repository):
    flannel = {"name": "flannel", "chart": "flannel", "version": "v0.28.9", "namespace": "kube-flannel"}
    flannel["namespace_labels"] = {"pod-security.kubernetes.io/enforce": "privileged"}
    entries = [{**one, "repository": repository} for one in (flannel, {"name": "metallb"}, {"name": "metrics-server"})]
    site.variables |= {
        "cluster_network": "flannel",
        "cluster_pod_security": "baseline",
        "cluster_metrics_server": True,
        "cluster_metallb_addresses": [POOL],
        "cluster_charts": [*entries, sample()],
    }
    assert "overlaps w1" in site.play("plan", cluster_metallb_addresses=["10.210.0.30-10.210.0.40"]).output
    assert "[ManifestConflict]" in site.play("plan", cluster_pod_subnet="10.200.0.0/16").output
    succeed(site.play("site"))
    expect_service_across_nodes("cp1", "w1")
    eventually(lambda: len(api().get("/apis/metrics.k8s.io/v1beta1/nodes")["items"]) == 2, "metrics of both nodes")
    assert "insecure" not in kubectl("cp1", "get deployment metrics-server --namespace kube-system --output yaml")
    kubectl("cp1", "expose deployment web --namespace demo --type LoadBalancer --port 80 --target-port 8080")
    eventually(lambda: POOL in kubectl("cp1", "get service web --namespace demo"), "an address")
    eventually(lambda: answers(f"http://{POOL}/busybox"), "an answer at this address")
    assert succeed(site.play("site")).changes == set()
    assert findings(succeed(site.play("health"))) == set()
    # The cluster does not name this release as its network.
    removal = [{**flannel, "state": "absent"}, *entries[1:]]
    assert "[FixedSetting]" in site.play("site", cluster_network="none", cluster_charts=removal).output
    assert history("cp1", "flannel --namespace kube-flannel") == ["deployed"]


def answers(url):
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=3).status == 200
    except OSError:
        return False


def test_flannel_from_a_bundle_uses_the_node_address_in_a_network_that_filters(site, repository, tmp_path):
    """The default route of w2 is on another interface, with an address that no other host reaches."""
    site.groups["workers"] = ["w2"]
    site.variables |= {"cluster_network": "flannel", "cluster_network_manifests": [f"{repository}/kube-flannel.yml"]}
    site.variables |= {"cluster_bundle": str(tmp_path / "bundle"), "bundle_systems": ["debian-12"]}
    succeed(site.play("bundle"))
    assert len([*tmp_path.glob("bundle/manifests/*kube-flannel.yml")]) == 1
    lab("imitate", "cloud-network", "cp1", "w2")
    succeed(site.play("site", cluster_registry_mirrors={}))
    annotations = api().get("/api/v1/nodes/w2")["metadata"]["annotations"]
    assert annotations["flannel.alpha.coreos.com/public-ip"] == HOSTS["w2"].address
    expect_service_across_nodes("cp1", "w2")
    succeed(site.play("reset", "-e", f"reset_confirm={cluster_id()}"))
    assert (
        lab("ssh", "w2", "ctr -n k8s.io images list; ls /etc/systemd/system /var/lib/kubeadm.ha").count("pinned") == 0
    )
    assert "images" not in lab("ssh", "w2", "ls /etc/systemd/system /var/lib/kubeadm.ha")


def test_api_server_accepts_cilium_instead_of_kube_proxy_and_calico(site, repository):
    """Their programs are not available, so the run waits for their pods in vain."""
    site.groups["workers"] = []
    entry = {"name": "cilium", "repository": repository, "timeout_seconds": 10}
    given = {"cluster_network": "cilium", "cluster_kubeadm_skip_phases": ["addon/kube-proxy"]}
    run = site.play("site", **given, cluster_charts=[entry])
    assert "deadline exceeded" in run.output
    assert "Verify" not in run.plays
    assert kubectl("cp1", "get daemonsets --namespace kube-system --output name").split() == [
        "daemonset.apps/cilium",
        "daemonset.apps/cilium-envoy",
    ]
    settings = kubectl("cp1", "get configmap/cilium-config daemonset/cilium --namespace kube-system --output json")
    config, pods = json.loads(settings)["items"]
    assert (config["data"]["kube-proxy-replacement"], config["data"]["ipam"]) == ("true", "kubernetes")
    assert {"name": "KUBERNETES_SERVICE_HOST", "value": HOSTS["cp1"].address} in pods["spec"]["template"]["spec"][
        "containers"
    ][0]["env"]
    # This keeps an upgrade from installing kube-proxy.
    assert "proxy:\n  disabled: true" in kubectl("cp1", "get cm kubeadm-config -n kube-system -o jsonpath={.data.*}")

    kubectl("cp1", "delete configmap --namespace kube-system kubeadm-ha-network")
    calico = {"cluster_network": "calico", "cluster_network_manifests": [str(ADDONS / "calico.yaml")]}
    site.play("site", **{**given, **calico}, cluster_verify_timeout_seconds=5)
    assert "kubernetes-internal-ip" in kubectl("cp1", "get daemonset calico-node --namespace kube-system --output yaml")
