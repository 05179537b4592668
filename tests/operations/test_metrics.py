# SPDX-License-Identifier: GPL-3.0-or-later
"""A running cluster opens its metrics for a real Prometheus, and closes them again."""

import json

import prometheus
import pytest
from charts import kubectl
from kubelab.settings import HOSTS
from support import CONTROL_PLANES, NODES, WARNINGS_OF_THE_MACHINE, findings, playbook, succeed
from traffic import Writer

pytestmark = pytest.mark.state("stacked")

WITH_TOKEN = [f"https://{HOSTS[name].address}:{port}" for name in CONTROL_PLANES for port in (10257, 10259)]
TARGETS = [
    *WITH_TOKEN,
    *(f"http://{HOSTS[name].address}:2381" for name in CONTROL_PLANES),
    *(f"http://{HOSTS[name].address}:10249" for name in NODES),
]


def run(book, *argv, exposed):
    return succeed(playbook("-e", json.dumps({"cluster_expose_metrics": exposed}), *argv, book=f"playbooks/{book}.yml"))


def test_metrics_open_and_close_while_a_client_writes(tmp_path):
    programs = prometheus.unpack(tmp_path)
    kubectl("cp1", "create clusterrolebinding metrics --clusterrole system:monitoring --serviceaccount default:default")
    token = kubectl("cp1", "create token default")
    assert run("site", "--check", exposed=False).changes == set()

    with Writer("metrics") as writer:
        assert "etcd --listen-metrics-urls" in run("site", exposed=True).output
        writer.goes_on()
    assert writer.wrong == writer.lost() == []
    assert prometheus.scrape(programs, tmp_path / "open", TARGETS, token) == dict.fromkeys(TARGETS, "")
    anonymous = prometheus.scrape(programs, tmp_path / "anonymous", TARGETS)
    assert {url for url, error in anonymous.items() if error} == set(WITH_TOKEN)
    assert run("site", exposed=True).changes == set()
    assert findings(run("health", exposed=True)) <= set(WARNINGS_OF_THE_MACHINE)

    run("site", exposed=False)
    closed = prometheus.scrape(programs, tmp_path / "closed", TARGETS, token)
    assert all("connection refused" in error for error in closed.values()), closed
    assert run("site", exposed=False).changes == set()
