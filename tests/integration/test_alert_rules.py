# SPDX-License-Identifier: GPL-3.0-or-later
"""promtool evaluates the shipped alert rules with the metrics of a health report."""

import json
import subprocess
from pathlib import Path

import prometheus
import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import formats

RULES = Path(__file__).resolve().parents[2] / "playbooks/files/prometheus_rules.yml"

pytestmark = pytest.mark.on_demand  # it downloads Prometheus


@pytest.fixture(scope="module")
def expect(tmp_path_factory):
    folder = tmp_path_factory.mktemp("prometheus")
    programs = prometheus.unpack(folder)

    def expect_firing(series, time, *alerts):
        samples = [{"labels": f'{{alertname="KubeadmHa{name}"}}', "value": 1} for name in alerts]
        query = {
            "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
            "eval_time": time,
            "exp_samples": samples,
        }
        test = {"interval": "1m", "input_series": series, "promql_expr_test": [query]}
        (folder / "test.yml").write_text(json.dumps({"rule_files": [str(RULES)], "tests": [test]}))
        subprocess.run([programs / "promtool", "test", "rules", folder / "test.yml"], check=True)

    return expect_firing


def series_of(code, status, waived=""):
    """Return the metrics of a report with one finding, from the start of promtool's clock."""
    texts = dict.fromkeys(("host", "subject", "found", "expected", "action"), "text")
    report = {
        "schema_version": 1,
        "time": "1970-01-01T00:00:00Z",
        "status": status,
        "cluster": {"name": "shop", "id": "", "endpoint": "192.0.2.10:6443"},
        "hosts": [],
        "findings": [{**texts, "code": code, "status": status, "waived": waived}],
    }
    lines = [line.split() for line in formats.files(report)["health.prom"].splitlines() if not line.startswith("#")]
    return [{"series": name, "values": f"{value}+0x300"} for name, value in lines]


@pytest.mark.parametrize(
    ("code", "status", "alert"),
    [
        ("NodeNotReady", "fail", "CheckFailed"),
        ("CertificateExpires", "warn", "CheckWarning"),
        ("NodeNotReady", "unknown", "CheckUnknown"),
        ("BackupAge", "fail", "BackupMissing"),
        ("BackupFailed", "warn", "BackupWarning"),
    ],
)
def test_finding_raises_one_alert_unless_it_is_waived(expect, code, status, alert):
    expect(series_of(code, status), "10m", alert)
    expect(series_of(code, status, waived="It is known."), "10m")


def test_healthy_report_raises_an_alert_only_when_it_is_old(expect):
    expect(series_of("BackupAge", "pass"), "179m")
    expect(series_of("BackupAge", "pass"), "181m", "ReportOld")


def test_missing_report_raises_an_alert(expect):
    expect([], "61m", "ReportMissing")
