# SPDX-License-Identifier: GPL-3.0-or-later
"""What the node of a new machine takes over from the former one."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_marks

ZONE = "topology.kubernetes.io/zone"
OF_KUBEADM = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}
DEDICATED = {"key": "dedicated", "value": "db", "effect": "NoSchedule"}
CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
NOT_READY = {"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}


def node(labels=(), taints=(), annotations=(), **spec):
    metadata = {"labels": dict(labels), "annotations": dict(annotations), "resourceVersion": "7"}
    return {"metadata": metadata, "spec": {"taints": list(taints), **spec}}


def taken_over(former, new, is_same_place=True):
    return node_marks.patch(new, node_marks.of(former, is_same_place=is_same_place))


@pytest.mark.parametrize(("is_same_place", "zone"), [(True, {ZONE: "a"}), (False, {})])
def test_labels_of_people_survive_and_those_of_the_machine_do_not(is_same_place, zone):
    former = node({"team": "a", "rack": "1", ZONE: "a", "node.kubernetes.io/instance-type": "small"})
    patch = taken_over(former, node({"rack": "2"}), is_same_place)
    assert patch["metadata"] == {"labels": {"team": "a", "rack": "2", **zone}, "resourceVersion": "7"}


def test_taints_of_controllers_stay_with_their_own_node():
    patch = taken_over(node(taints=[OF_KUBEADM, DEDICATED, CORDON]), node(taints=[OF_KUBEADM, NOT_READY]))
    assert patch["spec"] == {"taints": [OF_KUBEADM, NOT_READY, DEDICATED]}


def test_control_plane_that_ran_workloads_does_so_again():
    assert taken_over(node(), node(taints=[OF_KUBEADM]))["spec"] == {"taints": []}


@pytest.mark.parametrize(
    ("annotations", "is_same_place", "is_cordoned"),
    [({}, True, True), ({}, False, False), ({"kubeadm.ha/drain": "remove_node"}, True, False)],
)
def test_only_a_cordon_of_the_user_survives_a_new_installation(annotations, is_same_place, is_cordoned):
    patch = taken_over(node(annotations=annotations, unschedulable=True), node(), is_same_place)
    assert patch["spec"].get("unschedulable", False) == is_cordoned
