# SPDX-License-Identifier: GPL-3.0-or-later
"""A control plane loses its power. The cluster works without it, and it returns after its boot."""

from __future__ import annotations

import pytest
from support import answers, eventually, lab, lease_holder, node_is_ready, playbook, succeed, wait_until_ready

pytestmark = pytest.mark.state("stacked")

LEADERS = ("kube-controller-manager", "kube-scheduler")


def test_cluster_works_without_one_control_plane() -> None:
    victim = lease_holder("kube-controller-manager")
    try:
        lab("power-off", victim)
        eventually(answers, f"the API answers without {victim}")
        eventually(
            lambda: all(lease_holder(component) != victim for component in LEADERS),
            f"controller manager and scheduler lead on other hosts than {victim}",
        )
        eventually(lambda: not node_is_ready(victim), f"{victim} is not Ready")
        assert answers()
        planned = playbook(book="playbooks/plan.yml")
        assert planned.code != 0
        assert f"{victim}: connection: found no answer" in planned.output
        without = succeed(playbook("--limit", f"all:!{victim}", book="playbooks/plan.yml"))
        assert "Plan for Kubernetes" in without.output
    finally:
        lab("power-on", victim)
    wait_until_ready()


def test_run_after_the_failover_changes_nothing() -> None:
    run = succeed(playbook())
    assert set(run.changed.values()) == {0}
