# SPDX-License-Identifier: GPL-3.0-or-later
"""Three control planes lose their quorum, and go back to before an upgrade."""

import re
import shlex
import signal

import pytest
from release import RELEASE, newest
from support import answers, eventually, host, lab, playbook, succeed

pytestmark = pytest.mark.on_demand

OWN_API = "kubectl --kubeconfig /etc/kubernetes/admin.conf --server https://10.210.0.22:6443 --request-timeout 5s"


def test_lost_hosts_that_return_with_a_quorum_join_the_restored_cluster(stacked):
    stacked.snapshot()
    lab("power-off", "cp1", "cp2")  # most playbooks ask the first ones first
    eventually(lambda: not answers(), "the API does not answer")
    stacked.restore()  # from the data of cp3
    stacked.write("after-the-restore")
    lab("power-on", "cp1", "cp2")
    eventually(lambda: host("cp2").run(f"{OWN_API} get secret later").rc == 0, "the lost hosts have a quorum", 300)
    assert [name for name, count in succeed(stacked.owner.take()).changed.items() if count] == ["cp3"]
    for refused in (stacked.run("site"), stacked.run("remove_node", remove_node_name="cp2")):
        assert "[EtcdClusterMismatch]" in refused.failures[0]
        assert refused.changes == set()
    succeed(stacked.run("recover", recover_apply=True))
    assert stacked.has("after-the-restore")
    stacked.expect_working(later=True)


def test_upgrade_prints_the_command_that_rolls_it_back(stacked):
    if newest() == RELEASE.version:
        pytest.skip("it needs KUBERNETES_VERSION=OLDER:NEWER")
    stacked.snapshot()
    target = {"cluster_kubernetes_version": newest()}
    killed = stacked.run("upgrade", env={"KUBEADM_HA_KILL": "Upgrade the workers in batches"}, **target)
    assert killed.code == -signal.SIGKILL, killed.output
    stacked.write("after-the-upgrade")
    assert succeed(stacked.run("recover", recover_apply=True, **target)).changes == set()
    summary = succeed(stacked.run("upgrade", "--limit", "control_plane,w1", **target)).output.partition("SUMMARY")[2]
    _inventory, path, *argv = shlex.split(re.search(r"ansible-playbook kubeadm.ha.recover (.*)", summary)[1])
    succeed(playbook(*argv, inventory=path, book="kubeadm.ha.recover"))
    assert not stacked.has("after-the-upgrade")
    nodes, pods = (stacked.api.get(f"/api/v1/{kind}")["items"] for kind in ("nodes", "namespaces/kube-system/pods"))
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes} == {RELEASE.tag}
    assert {pod["spec"]["containers"][0]["image"] for pod in pods} <= {*RELEASE.images}
    stacked.expect_working(later=True)
