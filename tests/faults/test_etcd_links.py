# SPDX-License-Identifier: GPL-3.0-or-later
"""One link between two members of etcd is cut, while all members work."""

from __future__ import annotations

import etcd_faults as etcd
import pytest
from faults import cut, flat, module, voters
from support import CONTROL_PLANES, INVENTORY, playbook

pytestmark = pytest.mark.state("stacked")


def test_leader_does_not_reboot_while_the_others_do_not_reach_each_other():
    etcd.lead("cp1", CONTROL_PLANES)
    before = etcd.pid("cp1")
    with cut("cp2", "cp3"):
        refused = playbook("-e", "reboot_force=true", "--limit", "cp1", book="playbooks/reboot.yml")
        has_passed, guard = module("before_shutdown", "cp1", INVENTORY, timeout_seconds=60)
    assert (refused.code != 0, refused.changes, has_passed) == (True, set(), False)
    assert "no connection between cp2 and cp3" in flat(refused)
    assert "no connection between cp2 and cp3" in guard["msg"]
    assert etcd.pid("cp1") == before


def test_repair_keeps_a_host_that_only_the_leader_reaches():
    etcd.lead("cp2", CONTROL_PLANES)
    with cut("cp3", "controller"), cut("cp3", "cp1"):
        run = playbook("-e", "recover_apply=true", book="playbooks/recover.yml")
    assert "cp3: unreachable" in run.output
    assert "NotInInventory" not in run.output
    assert voters("cp2") == {*CONTROL_PLANES}
