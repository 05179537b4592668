# SPDX-License-Identifier: GPL-3.0-or-later
"""Unfinished work that the sequences on the simulated cluster lack, and states that only look like it."""

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ADMIN_CONF, KUBELET_CONF
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.unfinished import unfinished
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_life import ENDPOINT, Life

HEALTHY = Life().answering()
CONFIRMED = {"take_over_confirm": "0001aaaaaaaa"}


def commands(endpoint="", **changes):
    """With the observation of one control plane."""
    return [(one.playbook, one.variables) for one in unfinished({"cp1": replace(HEALTHY["cp1"], **changes)}, endpoint)]


def using(server):
    return {"endpoint_use": {"servers": dict.fromkeys((ADMIN_CONF, KUBELET_CONF), f"https://{server}")}}


def external(ca):
    return {"etcd_record": {"files": {"caFile": ca}}, "etcd": EtcdLook(flags={"name": "cp1"})}


@pytest.mark.parametrize(
    "changes",
    [
        {},
        using("127.0.0.1:6443"),
        using("10.0.0.11:6443"),
        external("/etc/kubernetes/pki/etcd/ca.crt"),
        {"kubelet": {"other_cas": ["sha256:of a chain"]}},
        {"kubelet_unit": {"kubespray": {}, "reads_flags": False}},
        {"nodes": {"w1": {"ready": True, "kubelet": "v1.32.0"}}},
    ],
)
def test_cluster_of_another_installer_has_no_unfinished_work(changes):
    assert commands(**changes) == []


@pytest.mark.parametrize(
    ("changes", "playbook", "variables"),
    [
        ({"self_hosted": True}, "self_hosting", {"self_hosting_state": "static_pods"}),
        ({"kubelet_unit": {"kubespray": {}, "reads_flags": True}}, "site", CONFIRMED),
        (external("/etc/ssl/etcd/ssl/ca.pem"), "take_over_etcd", CONFIRMED),
        ({"etcd": EtcdLook(kubernetes="1.35.2")}, "upgrade", {"cluster_kubernetes_version": "1.35.2"}),
        (using("new:443"), "site", {"cluster_endpoint_confirm": "new:443"}),
        (using("former:443") | {"endpoint": ENDPOINT}, "site", {"cluster_endpoint_confirm": ENDPOINT}),
    ],
)
def test_work_has_the_command_that_continues_it(changes, playbook, variables):
    assert commands(**changes) == [(playbook, variables)]


def test_node_that_an_upgrade_has_left_cordoned_needs_no_reboot():
    node = {"ready": True, "kubelet": "v1.34.0", "drained": True}
    assert {playbook for playbook, _variables in commands(nodes={"w1": node})} == {"reboot"}
    assert {playbook for playbook, _variables in commands(nodes={"w1": node | {"hook": "upgrade:probe"}})} == {
        "upgrade"
    }
