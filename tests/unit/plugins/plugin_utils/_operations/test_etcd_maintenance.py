# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of etcd_maintenance.yml."""

from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.etcd_maintenance.plan import plan

SILENT = {"item": "cp1", "unreachable": True, "msg": "ssh"}
WITHOUT_ETCD = {"item": "cp2", "failed": True, "msg": "no etcd"}


def test_one_control_plane_that_reaches_etcd_is_enough():
    planned = plan([SILENT, WITHOUT_ETCD, {"item": "cp3", "plan": ["sizes", "steps"], "defragmented": ["b", "a"]}])
    assert [(change.subject, change.action) for change in planned.changes] == [("b", "defragment"), ("a", "defragment")]
    assert (planned.text, planned.values["host"], planned.failure) == ("sizes\nsteps", "cp3", "")


def test_without_etcd_each_reason_is_named_once():
    assert plan([SILENT, WITHOUT_ETCD, {**WITHOUT_ETCD, "item": "cp3"}]).failure.splitlines() == [
        "Nothing was changed.",
        "  Error: cp1: connection: found no answer, expected one [Unreachable]. Check SSH.",
        "  Error: no etcd",
    ]


def test_refusal_of_the_module_follows_the_sizes():
    planned = plan([{"item": "cp1", "plan": ["sizes"], "failed": True, "msg": "no quorum"}])
    assert (planned.text, planned.failure) == ("sizes", "Nothing was changed.\n  Error: no quorum")
