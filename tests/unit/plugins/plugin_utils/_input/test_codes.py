# SPDX-License-Identifier: GPL-3.0-or-later
"""Codes that users waive or ignore."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import checks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import codes

OF_KUBEADM = """
all CRI ContainerRuntimeVersion ControlPlaneNodesReady CoreDNSMigration CoreDNSUnsupportedPlugins CreateJob
DirAvailable--var-lib-etcd ExternalEtcdClientCertificates ExternalEtcdVersion FileExisting-ip Firewalld HTTPProxy
HTTPProxyCIDR Hostname ImagePull IsDockerSystemdCheck IsPrivilegedUser KubeletVersion KubernetesVersion Mem NumCPU
Port-6443 Service-Kubelet StaticPodManifest Swap SystemVerification
"""


def test_waiver_without_a_check_names_the_nearest_code() -> None:
    found = codes.unknown_waivers(["RebootDeu", "rebootdue", "RebootDue", 404])
    assert [one.action for one in found[:2]] == ["Did you mean RebootDue?"] * 2
    assert [one.code for one in found] == ["UnknownVariable"] * 3
    assert codes.unknown_waivers(one.code for one in checks.ALL) == []


def test_only_misspelt_names_among_the_ignored_ones_are_reported() -> None:
    (problem,) = codes.misspelt_ignored(["ChangeByHand", "changedbyhand", *OF_KUBEADM.split()])
    assert problem.action == "Did you mean ChangedByHand?"
