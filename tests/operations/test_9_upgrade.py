# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster on its own hosts is upgraded, and helm_release changes a chart on it; see small_cluster.py."""

from __future__ import annotations

from release import has_coredns
from small_cluster import MACHINES, NEWER, OLDER, WORKER
from support import findings, succeed


def test_upgrades_a_small_cluster(small_upgrade):
    before, after, unchanged, again, health, lookups, _chart = small_upgrade.result()
    assert before == dict.fromkeys([*MACHINES, "kube-apiserver"], f"v{OLDER}")
    assert after == dict.fromkeys([*MACHINES, "kube-apiserver"], f"v{NEWER}")
    assert unchanged.changes == again.changes == set()
    assert f"node {WORKER}: Ready, worker, kubelet v{NEWER}" in again.output
    if has_coredns():
        assert findings(health) == set(), health.output
        assert health.code == 0
        assert max(lookups) < 5


def test_chart_is_installed_repaired_after_a_kill_changed_and_removed(small_upgrade):
    built, killed, changed, removed = small_upgrade.result()[-1].values()
    assert built[1:] == ("Deployment Greeting hello", ["deployed"])
    assert killed[0].code != 0
    assert "[ReleaseFailed]" in killed[0].output
    assert killed[2] == ["deployed", "pending-upgrade"]
    assert "revision 2 has the status pending-upgrade" in succeed(changed[0]).output
    assert changed[1:] == ("Deployment Greeting welcome", ["superseded", "failed", "deployed"])
    assert '+  "text": "welcome"' in changed[0].output
    assert "demo/web  uninstall" in succeed(removed[0]).output
    assert removed[1].strip() == ""
    for run in (killed[0], changed[0], removed[0]):
        assert "Kanarienvogel" not in run.output + str(run.tasks)
