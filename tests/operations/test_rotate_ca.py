# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's CA is replaced in three runs of one command, while clients write.

The playbook uses the modules certificates_plan, cluster_ca, cluster_ca_published, certificate_renew,
kubelet_certificate and static_pod_restart.
"""

from __future__ import annotations

import pytest
from support import KUBECONFIG, NODES, Run, answers, api, cluster_id, eventually, host, node_is_ready, succeed
from support import playbook as run_playbook
from traffic import PODS, Writer, expect_service_across_nodes, pod

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.published_ca import AUTHENTICATION, FOR_PODS
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

pytestmark = pytest.mark.state("stacked")

STAGES = (1, 2, 3)


def rotate(ca: str) -> Run:
    return run_playbook("-e", f"certificates_rotate_ca={ca}", book="playbooks/certificates.yml", seconds=1500)


def works(config: str) -> bool:
    """Whether the API accepts this kubeconfig, and this kubeconfig the API's certificate."""
    try:
        return bool(KubeApi(kubeconfig.parse(config), 5.0).get("/api/v1/namespaces/default"))
    except RequestFailed:
        return False


def test_ca_is_replaced_while_the_cluster_serves() -> None:
    before, former = KUBECONFIG.read_text(), cluster_id()
    api().create(PODS, pod("old", "w1", ["sleep", "86400"]))
    for stage in STAGES:
        assert works(before), f"the former kubeconfig before stage {stage}"
        with Writer(f"ca-{stage}") as writer:
            run = succeed(rotate(former))
            writer.goes_on()
        assert writer.wrong == writer.lost() == []
        assert "found default/old" in " ".join(run.output.split())
        print(f"\nstage {stage}: the longest gap was {writer.longest_gap:.1f} s")
        eventually(answers, "the API answers")
        for name in NODES:
            eventually(lambda name=name: node_is_ready(name), f"{name} is Ready")
        if stage == 1:
            report = run_playbook(book="playbooks/health.yml").output
            assert "[UnfinishedCA]" in report
            assert "[ChangedByHand]" not in report, report
    api().delete(f"{PODS}/old")
    assert not works(before)
    assert cluster_id() != former

    new = kubeconfig.parse(KUBECONFIG.read_text()).ca
    assert len(x509.parse_all(new)) == 1
    assert api().get(FOR_PODS)["data"]["ca.crt"] == new
    assert api().get(AUTHENTICATION)["data"]["client-ca-file"] == new
    for name in NODES:
        assert host(name).file("/etc/kubernetes/pki/ca.crt").content_string == new

    expect_service_across_nodes("w1", "cp1")
    assert "[Confirmation]" in rotate(former).output
    assert set(succeed(run_playbook()).changed.values()) == {0}
