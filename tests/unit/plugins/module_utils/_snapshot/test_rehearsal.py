# SPDX-License-Identifier: GPL-3.0-or-later
"""The flags of the API server in a rehearsal. tests/kubeadm/test_rehearsal.py starts one."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import rehearsal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot.restore_steps import Member


def test_flags_for_connections_to_other_servers_are_removed() -> None:
    kept = {"secure-port": "6443", "encryption-provider-config": "/etc/kubernetes/enc.yaml"}
    others = {
        "etcd-servers": "https://10.0.0.1:2379,https://10.0.0.2:2379",
        "audit-log-path": "/var/log/audit.log",
        "authentication-token-webhook-config-file": "/etc/kubernetes/webhook.yaml",
        "kubelet-client-key": "/etc/kubernetes/pki/apiserver-kubelet-client.key",
    }
    member = Member({"listen-client-urls": "https://127.0.0.1:12379,https://10.0.0.1:12379"}, "")
    flags = rehearsal.api_server_flags({**kept, **others}, member)
    assert kept.items() <= flags.items()
    assert flags["etcd-servers"] == "https://127.0.0.1:12379"
    assert flags["endpoint-reconciler-type"] == "none"
    assert set(others) & set(flags) == {"etcd-servers"}


def test_member_with_ipv6_is_reached_at_its_loopback_address() -> None:
    member = Member({"listen-client-urls": "https://[::1]:2379,https://[fd00::11]:2379"}, "")
    assert rehearsal.api_server_flags({}, member)["etcd-servers"] == "https://[::1]:2379"
