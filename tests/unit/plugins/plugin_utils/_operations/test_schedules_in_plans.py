# SPDX-License-Identifier: GPL-3.0-or-later
"""A schedule goes from the inventory to the hosts with timers, and their answer into the plan."""

import shutil
import time
from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleActionFail
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.action import node_info
from ansible_collections.kubeadm.ha.plugins.module_utils._system import timers
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import checks, questions
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

from .test_action import LOOK
from .test_profile import wanted

GROUPS = {"control_plane": ["cp1"], "workers": ["w1"], "load_balancers": [], "etcd": [], "scope": ["cp1", "w1"]}
CLUSTER = {"cluster_kubernetes_version": "1.36.2", "cluster_control_plane_endpoint": "192.0.2.10:6443"}

pytestmark = pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="needs systemd")


def observed(schedule):
    variables = {**CLUSTER, "cluster_certificate_renewal": schedule}
    inventory = Inventory(GROUPS, task_vars(dict.fromkeys(GROUPS["scope"], variables)), Templar(None))
    options = node_info._options_from_check(questions.of(inventory, []), "cp1")
    result = {**LOOK, "schedules": timers.examine(options["schedules"], time.time())}
    return action.gather({"observation": "result", "scope": ["cp1"]}, task_vars({"cp1": {"result": result}}))


def test_wrong_schedule_ends_the_run_before_any_plan():
    with pytest.raises(AnsibleActionFail, match=r"cluster: cluster_certificate_renewal: .*dayly.*\[InvalidVariable]"):
        observed("dayly")


@pytest.mark.parametrize(("schedule", "codes"), [("yearly", ["DoubtfulValue"]), ("weekly", [])])
def test_rare_renewal_is_among_the_warnings_of_the_inventory(schedule, codes):
    _errors, warnings = checks._inventory(SimpleNamespace(wanted=wanted(), seen=observed(schedule)))
    assert [warning.code for warning in warnings] == codes
