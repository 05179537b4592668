# SPDX-License-Identifier: GPL-3.0-or-later
"""A node whose upgrade has failed gets no pods until it has passed its probe, whichever playbook comes next."""

import pytest
from objects import kubectl, play
from release import upgrade_arguments, upgrade_target
from support import host, succeed

pytestmark = pytest.mark.state("stacked", older=True)

KUBELET = "/usr/local/bin/kubelet"


def node(field):
    return kubectl(f"get node w1 -o jsonpath={{{field}}}")


def upgraded(book, *argv, **variables):
    return play(book, *upgrade_arguments(), *argv, **variables)


def test_node_stays_cordoned_until_the_advised_command_has_finished_it():
    host("w1").check_output(f"mount --bind -o ro {KUBELET} {KUBELET}")
    failed = upgraded("upgrade")
    assert (failed.code, node(".spec.unschedulable")) == (2, "true")
    assert "[CordonedNode]" in failed.output
    succeed(upgraded("reboot", "--limit", "cp1"))
    upgraded("recover", recover_apply=True)
    assert node(".spec.unschedulable") == "true"
    host("w1").check_output(f"umount --lazy {KUBELET}")
    succeed(upgraded("upgrade"))
    assert (node(".spec.unschedulable"), node(".status.nodeInfo.kubeletVersion")) == ("", f"v{upgrade_target()}")
    assert "kubeadm.ha/hook" not in node(".metadata.annotations")
