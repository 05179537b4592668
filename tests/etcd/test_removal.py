# SPDX-License-Identifier: GPL-3.0-or-later
"""The members as a control plane without a member sees them, compared with etcd's own list."""

from __future__ import annotations

from pathlib import Path

from conftest import LocalEtcd
from test_look import ExternalEtcd, client_files

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node import remove_node
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates


def seen(local_etcd: LocalEtcd, files: Path) -> list[Member]:
    """The members as seen through all endpoints, as in the manifest of an API server."""
    endpoints = [member.client_url for member in local_etcd.processes.values()]
    look = ExternalEtcd(local_etcd, files).look(*endpoints)
    return remove_node.members_of(Observation("cp1", "192.0.2.21", external_etcd=look), external_etcd=True)


def shown(members: list[Member]) -> set[tuple[str, str, tuple[str, ...], bool, bool]]:
    return {(one.id, one.name, one.client_urls, one.learner, one.healthy) for one in members}


def test_control_plane_without_a_member_sees_the_same_members_as_etcd(
    local_etcd: LocalEtcd, authority: certificates.Identity, tmp_path: Path
) -> None:
    client_files(tmp_path, authority, authority)
    local_etcd.begin(3)
    local_etcd.wait_until(local_etcd.is_healthy)
    first = local_etcd.processes["m0"]
    assert shown(seen(local_etcd, tmp_path)) == shown(etcd.members(first.client_url, local_etcd.context))

    local_etcd.processes["m2"].kill()
    local_etcd.wait_until(local_etcd.accepts_writes)
    local_etcd.wait_until(local_etcd.is_healthy)
    members = seen(local_etcd, tmp_path)
    assert shown(members) == shown(etcd.members(first.client_url, local_etcd.context))
    assert {one.name for one in members if not one.healthy} == {"m2"}
    by_name = {one.name: one for one in members}
    assert membership.problem(membership.Remove(by_name["m2"]), members, "etcd3") is None
    refused = membership.problem(membership.Remove(by_name["m1"]), members, "etcd2")
    assert refused is not None
    assert "1 healthy of 2 voters" in refused.found
