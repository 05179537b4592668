# SPDX-License-Identifier: GPL-3.0-or-later
"""A reset removes the cluster from all its hosts, with those of etcd and the virtual IP."""

from __future__ import annotations

import pytest
from external import BALANCERS, ETCD, NODES, holders
from support import cluster_id, host, playbook, succeed

pytestmark = pytest.mark.state("external_etcd")


def test_reset_removes_the_cluster_from_every_host() -> None:
    confirmed = ("-e", f"reset_confirm={cluster_id()}")
    succeed(playbook(*confirmed, book="playbooks/reset.yml"))
    for name in (*ETCD, *NODES):
        found = host(name).run("find /etc/kubernetes /var/lib/kubelet /var/lib/etcd -mindepth 1")
        assert (name, found.stdout) == (name, "")
        assert not host(name).service("kubelet").is_running
        assert not host(name).file("/etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf").exists
    for name in BALANCERS:
        assert not host(name).service("haproxy").is_running
        assert not host(name).service("keepalived").is_running
    assert holders() == []
    again = playbook(*confirmed, book="playbooks/reset.yml")
    assert set(succeed(again).changed.values()) == {0}
