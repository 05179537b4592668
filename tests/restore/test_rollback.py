# SPDX-License-Identifier: GPL-3.0-or-later
"""Three control planes go back to before an upgrade."""

import re
import shlex
import signal

import pytest
from release import older_release, upgrade_target
from support import playbook, succeed

pytestmark = pytest.mark.state("stacked", older=True)


def test_upgrade_prints_the_command_that_rolls_it_back(stacked):
    target = {"cluster_kubernetes_version": upgrade_target()}
    stacked.snapshot()
    killed = stacked.run("upgrade", env={"KUBEADM_HA_KILL": "Upgrade the workers in batches"}, **target)
    assert killed.code == -signal.SIGKILL, killed.output
    stacked.write("after-the-upgrade")
    assert succeed(stacked.run("recover", recover_apply=True, **target)).changes == set()
    summary = succeed(stacked.run("upgrade", "--limit", "control_plane,w1", **target)).output.partition("SUMMARY")[2]
    _inventory, path, *argv = shlex.split(re.search(r"ansible-playbook kubeadm.ha.recover (.*)", summary)[1])
    succeed(playbook(*argv, inventory=path, book="kubeadm.ha.recover"))
    assert not stacked.has("after-the-upgrade")
    nodes, pods = (stacked.api.get(f"/api/v1/{kind}")["items"] for kind in ("nodes", "namespaces/kube-system/pods"))
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes} == {older_release().tag}
    assert {pod["spec"]["containers"][0]["image"] for pod in pods} <= {*older_release().images}
    stacked.expect_working(later=True)
