# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of take_over_etcd.yml."""

from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.take_over_etcd.plan import plan


def test_only_members_that_move_have_a_step():
    planned = plan({"cp1": {"changed": False}, "cp2": {"stacked": "etcd: {local: {}}"}})
    assert [(change.subject, change.action) for change in planned.changes] == [("cp2", "move etcd to a static pod")]
    assert planned.text == "cp1: nothing to do\ncp2: move etcd to a static pod"
