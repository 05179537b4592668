# SPDX-License-Identifier: GPL-3.0-or-later
"""A real Prometheus reads the metrics of etcd on its own hosts."""

import prometheus
import pytest
from external import ETCD
from kubelab.settings import HOSTS
from support import host, playbook, succeed

pytestmark = pytest.mark.state("external_etcd")


def test_metrics_are_reachable_through_a_firewall(tmp_path):
    host(ETCD[0]).check_output("rm -r /var/lib/apt/lists/* && apt-get update")  # the lab has shortened the lists
    host(ETCD[0]).check_output(
        "apt-get install --yes --no-install-recommends ufw && ufw allow 22,2379,2380/tcp && ufw --force enable"
    )
    options = ["--limit", "etcd", "-e", "cluster_expose_metrics=true cluster_firewall=open"]
    succeed(playbook(*options))
    targets = [f"http://{HOSTS[name].address}:2381" for name in ETCD]
    assert prometheus.scrape(prometheus.unpack(tmp_path), tmp_path / "run", targets) == dict.fromkeys(targets, "")
    assert succeed(playbook(*options)).changes == set()
