# SPDX-License-Identifier: GPL-3.0-or-later
"""Which findings of a probe pod stop a run."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import verdict


@pytest.mark.parametrize(("ignored", "stops"), [([], ["MTU"]), (["DNS"], ["MTU"]), (["mtu"], []), (["all"], [])])
def test_fatal_warning_stops_the_run_unless_the_user_ignores_it(ignored, stops):
    problems = (Problem("w1", "pod", "silence", "an answer", "Check it.", code) for code in ("MTU", "NoAPIServer"))
    findings = [verdict.record(verdict.WARN, problem) for problem in problems]
    errors, warnings = verdict.sort_out(verdict.escalate(findings, ["MTU"]), ignored)
    assert [problem.code for problem in errors] == stops
    assert "MTU" in [problem.code for problem in errors + warnings]
