# SPDX-License-Identifier: GPL-3.0-or-later
"""An approval covers the pods without a controller that its plan has named, and no others."""

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import advice, approval, unmanaged_pods


def plan(*pods):
    steps = [approval.Change("w1", "reboot"), *unmanaged_pods.steps(pods)]
    return approval.digest("goal", "cluster", steps), steps


def test_rest_of_an_approved_plan_does_not_cover_a_new_pod():
    approved, steps = plan("shop/one", "shop/two")
    stored = approval.record(approved, steps)
    assert approval.check(approved, *plan("shop/two"), stored) == []
    (problem,) = approval.check(approved, *plan("shop/two", "shop/three"), stored)
    assert "shop/three" in problem.action


def test_only_the_code_itself_gives_the_pods_up():
    assert unmanaged_pods.are_given_up(["NumCPU", "unmanagedpods"])
    assert not unmanaged_pods.are_given_up(["all"])


def test_no_program_is_advised_to_approve_the_loss():
    assert advice.after("reboot", unmanaged_pods.without_consent(["shop/one"], plan("shop/one")[0]), []) is None
