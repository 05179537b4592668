# SPDX-License-Identifier: GPL-3.0-or-later
"""Three control planes lose their quorum, and the lost ones return after the restore."""

import pytest
from support import answers, eventually, host, lab, succeed

pytestmark = pytest.mark.state("stacked")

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
