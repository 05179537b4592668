# SPDX-License-Identifier: GPL-3.0-or-later
"""The action health_report reads the results that the tasks of health.yml register."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.action.internal import health_report
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

PROBE_TASKS = Path(__file__).resolve().parents[4] / "playbooks/_health/tasks/probe_pods.yml"
CLUSTER = {"cluster_kubernetes_version": "1.34.3", "cluster_control_plane_endpoint": "192.0.2.10:6443"}


@pytest.mark.parametrize("variable", re.findall(r"register: (\w+)", PROBE_TASKS.read_text()))
def test_repeated_request_in_each_step_of_probe_pods_is_reported(monkeypatch, variable):
    monkeypatch.setattr(health_report.run_notes, "add", lambda **_notes: None)
    registered = {variable: {"repeated": {"node": "cp1", "probes": [["a target", "timed out"]]}}}
    variables = task_vars({"cp1": CLUSTER | registered}, groups={"all": ["cp1"], "control_plane": ["cp1"]})
    plugin = object.__new__(health_report.ActionModule)
    plugin._templar = Templar(None)
    options = {name: spec.get("default") for name, spec in plugin.OPTIONS.items()}
    options |= {"control_plane": ["cp1"], "workers": [], "load_balancers": [], "etcd": []}
    options |= {"scope": ["cp1"], "observation": "seen", "probes": "__health_tried"}
    findings = plugin.plan(options, variables | registered)["report"]["findings"]
    assert [(one["host"], one["status"]) for one in findings if one["code"] == "ProbeRepeated"] == [("cp1", "warn")]
