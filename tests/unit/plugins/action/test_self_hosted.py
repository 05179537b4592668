# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans refuse a self-hosted control plane before they draw conclusions from its missing manifests."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleActionFail
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.action.internal import (
    certificates_plan,
    cluster_plan,
    encryption_plan,
    reboot_plan,
    recover_plan,
    remove_node_plan,
    upgrade_plan,
)
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

RESULT = {"self_hosted": True, "state": {}, "reasons": []}


REMOVAL = {"names": "w1", "least_voters": 2, "drain_timeout_seconds": 300, "returning": False, "without": []}


@pytest.mark.parametrize(
    ("plugin", "more"),
    [
        (cluster_plan, {}),
        (cluster_plan, {"scope": ["w1"], "outside_scope": [{"item": "cp1", **RESULT}]}),
        (recover_plan, {"scope": ["cp1", "w1"]}),
        (upgrade_plan, {}),
        (reboot_plan, {}),
        (encryption_plan, {}),
        (certificates_plan, {"renew": True}),
        (remove_node_plan, {"request": REMOVAL, "observed": [{"item": {"host": "cp1"}, **RESULT}]}),
    ],
)
def test_plan_refuses_and_names_the_way_back(plugin, more):
    cluster = {"cluster_kubernetes_version": "1.20.2", "cluster_control_plane_endpoint": "192.0.2.10:6443"}
    groups = {"control_plane": ["cp1"], "workers": ["w1"], "load_balancers": []}
    options = {name: option.get("default") for name, option in plugin.ActionModule.OPTIONS.items()}
    options |= {**groups, "scope": ["cp1"], "observation": "look", **more}
    variables = task_vars({"cp1": {**cluster, "look": RESULT}, "w1": cluster}, groups={**groups, "all": ["cp1", "w1"]})
    running = SimpleNamespace(_loader=None, _templar=Templar(None), _task=SimpleNamespace(check_mode=False))
    with pytest.raises(AnsibleActionFail, match=r"\[SelfHosted].*self_hosting_state=static_pods"):
        plugin.ActionModule.plan(running, options, variables)
