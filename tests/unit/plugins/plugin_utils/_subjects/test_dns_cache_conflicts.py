# SPDX-License-Identifier: GPL-3.0-or-later
"""No change of the DNS cache takes the name server away from the pods."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts.release import Release
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.charts.chart_steps import Step
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.network import dns_cache

CACHE = Release("node-local-dns", "kube-system", preset="node-local-dns")


@pytest.mark.parametrize(
    ("action", "state", "settings", "subjects"),
    [
        ("install", {"caches": ["nodelocaldns"]}, {}, ["DaemonSet kube-system/nodelocaldns"]),
        ("install", {}, {"kube_proxy": "mode: ipvs"}, ["cluster_kube_proxy_configuration"]),
        ("install", {}, {"kube_proxy": "mode: nftables"}, []),
        ("uninstall", {"is_own_cache": True}, {"kubelet": "clusterDNS: [169.254.20.10]"}, ["kubelet clusterDNS"]),
        ("uninstall", {"is_own_cache": True}, {"kubelet": "clusterDNS: [10.96.0.10]"}, []),
    ],
)
def test_refusals(action, state, settings, subjects):
    cluster = Observation("cp1", "", releases={"add_ons": {CACHE.key: state}}, settings=settings)
    wanted = Wanted(versions.parse("1.34.3"), "", frozenset())
    assert [
        found.problem.subject for found in dns_cache.conflicts(Step(CACHE, action, ""), wanted, cluster)
    ] == subjects
