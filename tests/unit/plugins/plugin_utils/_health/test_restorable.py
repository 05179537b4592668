# SPDX-License-Identifier: GPL-3.0-or-later
"""The space that a restore will need."""

from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import restorable
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation


@pytest.mark.parametrize(("free_mb", "hosts"), [(4000, ["cp1"]), (5000, [])])
def test_large_database_needs_space_for_two_copies(free_mb, hosts):
    observed = Observation("cp1", "", etcd=EtcdLook(folder="/data"), machine={"disks": {"/data": {"free_mb": free_mb}}})
    members = [SimpleNamespace(name=name, file_bytes=2_000_000_000) for name in ("cp1", "dead")]
    state = SimpleNamespace(members=members, answered={"cp1": observed}, host_of=str)
    assert [finding.problem.host for finding in restorable.of_disks(state)] == hosts
