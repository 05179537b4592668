# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of cluster DNS that cannot work are refused before a run."""

from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import coredns, variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts import dns_cache, presets

CLUSTER = {**variables.DEFAULTS, "cluster_kubernetes_version": "1.34.3", "cluster_dns_cache": True}
CLUSTER["cluster_network_policy"] = False


@pytest.mark.parametrize(
    "given",
    [
        {"forwarder": ["192.0.2.1"]},
        {"forwarders": "192.0.2.1"},
        {"forwarders": ["dns.example.com"]},
        {"forwarders": ["192.0.2.1:99999"]},
        {"forwarders": ["127.0.0.53"]},
        {"zones": {".": ["192.0.2.1"]}},
        {"zones": {"lan": "192.0.2.1"}},
        {"zones": {"lan": None}},
        {"zones": {"lan": "hosts {"}},
        {"replicas": 0},
        {"replicas": True},
        {"resources": {"memory": "1Gi"}},
        {"resources": {"limits": {"memory": "1GB"}}},
        {"resources": {"limits": {"memory": "10Mi"}, "requests": {"memory": "1Gi"}}},
    ],
    ids=str,
)
def test_wrong_form(given):
    assert [problem.code for problem in coredns.check("cluster_coredns", given)] == ["InvalidVariable"]


@pytest.mark.parametrize(
    ("given", "errors"),
    [
        ({"forwarders": ["10.96.0.10:53"]}, 1),
        ({"zones": {"local": ["192.0.2.1"]}}, 1),
        ({"zones": {"shop.svc.cluster.local": ["192.0.2.1"]}}, 1),
        ({"zones": {"corp.local": ["192.0.2.1"]}}, 0),
    ],
)
def test_settings_that_would_end_the_names_of_services(given, errors):
    assert len([*coredns.conflicts({**CLUSTER, "cluster_coredns": given})]) == errors


def test_cache_with_ipvs_warns_until_the_kubelets_have_its_address():
    cluster = {**CLUSTER, "cluster_kube_proxy_configuration": {"mode": "ipvs"}}
    assert dns_cache.values(cluster)["addresses"] == ["169.254.20.10"]
    assert [problem.code for problem in dns_cache.warnings(cluster)] == ["DNSCache"]
    cluster["cluster_kubelet_configuration"] = {"clusterDNS": ["169.254.20.10"]}
    assert [*dns_cache.warnings(cluster), *dns_cache.warnings(CLUSTER)] == []


def test_early_chart_comes_before_the_presets():
    entries = [{"name": "web", "chart": "web"}, {"name": "cloud", "chart": "cloud", "early": True}]
    releases = presets.releases(CLUSTER, entries, {"control_plane": ["cp1"], "workers": []}, "")
    assert [release.name for release in releases] == ["cloud", "node-local-dns", "web"]


def test_bundled_chart_of_the_cache_exists():
    (cache,) = presets.releases(CLUSTER, [], {"control_plane": ["cp1"], "workers": []}, "")
    assert Path(cache.chart, "Chart.yaml").is_file()
