# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of self_hosting.yml, and the check of its variables."""

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.self_hosting.options import first_problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.self_hosting.plan import plan


def test_each_step_of_each_host_needs_the_approval():
    planned = plan({"cp1": {"steps": ["start", "replace"]}, "cp2": {"steps": []}})
    assert [(change.subject, change.action) for change in planned.changes] == [("cp1", "start"), ("cp1", "replace")]
    assert planned.text == "cp1: start, replace\ncp2: nothing to do"
    assert not planned.failure


def test_error_of_one_host_stops_all_and_is_named_once():
    planned = plan({"cp1": {"steps": ["start"]}, "cp2": {"msg": "no etcd"}, "cp3": {"msg": "no etcd"}})
    assert planned.failure == "Nothing was changed.\n  Error: no etcd"
    assert planned.changes == []


@pytest.mark.parametrize(
    ("state", "timeout", "subject"),
    [
        ("static_pods", 300, None),
        ("daemon_sets", "20", None),
        ("pods", 300, "self_hosting_state"),
        (None, 300, "self_hosting_state"),
        ("daemon_sets", "5m", "self_hosting_timeout_seconds"),
        ("daemon_sets", None, "self_hosting_timeout_seconds"),
    ],
)
def test_wrong_variable_is_named(state, timeout, subject):
    problem = first_problem(state, timeout)
    assert (problem and problem.subject) == subject
