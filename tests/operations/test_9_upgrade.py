# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster on its own hosts is upgraded; see small_cluster.py."""

from __future__ import annotations

from release import has_coredns
from small_cluster import MACHINES, NEWER, OLDER, WORKER
from support import findings


def test_upgrades_a_small_cluster(small_upgrade):
    before, after, unchanged, again, health, lookups = small_upgrade.result()
    assert before == dict.fromkeys([*MACHINES, "kube-apiserver"], f"v{OLDER}")
    assert after == dict.fromkeys([*MACHINES, "kube-apiserver"], f"v{NEWER}")
    assert unchanged.changes == again.changes == set()
    assert f"node {WORKER}: Ready, worker, kubelet v{NEWER}" in again.output
    if has_coredns():
        assert findings(health) == set(), health.output
        assert health.code == 0
        assert max(lookups) < 5
