# SPDX-License-Identifier: GPL-3.0-or-later
"""The presets in a new cluster with Flannel, and with kube-proxy in the mode nftables."""

import add_ons
import pytest
from kubelab.settings import HOSTS
from restores import Cluster
from support import succeed

pytestmark = [pytest.mark.state("empty"), *add_ons.MARKS]


def test_policies_apply_with_flannel(tmp_path):
    cluster = Cluster(tmp_path, {"control_plane": ["w8"], "workers": ["w9"]}, **add_ons.ALL).empty()
    cluster.variables |= {
        **add_ons.mirrors(),
        "cluster_network": "flannel",
        "cluster_network_manifests": [str(add_ons.FOLDER / "kube-flannel.yml")],
        "cluster_kube_proxy_configuration": {"mode": "nftables", "conntrack": {"maxPerCore": 0}},
    }
    shop = add_ons.Shop(cluster)
    with add_ons.repository() as url:
        cluster.variables["cluster_charts"] = add_ons.entries(url)
        succeed(cluster.run("site"))
    shop.deploy()
    shop.expect_served(HOSTS["w9"].address)
    shop.expect_clients(blocked=True)
    shop.expect_healthy()
