# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster on its own hosts is upgraded, and helm_release changes a chart on it; see small_cluster.py."""

from __future__ import annotations

import pytest
from release import has_coredns
from small_cluster import HARDENED, MACHINES, NEWER, OLDER, WORKER
from support import findings, succeed

hardened = pytest.mark.skipif(not HARDENED, reason="needs Kubernetes 1.32")


def test_upgrades_a_small_cluster(small_upgrade):
    seen = small_upgrade.result()
    assert seen.before.versions == dict.fromkeys([*MACHINES, "kube-apiserver"], f"v{OLDER}")
    assert seen.after.versions == dict.fromkeys([*MACHINES, "kube-apiserver"], f"v{NEWER}")
    assert seen.unchanged.changes == seen.again.changes == set()
    assert f"node {WORKER}: Ready, worker, kubelet v{NEWER}" in seen.again.output
    if has_coredns():
        assert findings(seen.health) == set(), seen.health.output
        assert seen.health.code == 0
        assert max(seen.lookups) < 5


@hardened
def test_upgrade_keeps_the_hardened_profile_and_the_proxies(small_upgrade):
    seen = small_upgrade.result()
    flags = {"--profiling=false", "--audit-log-maxage=30", "--kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt"}
    for cluster in (seen.before, seen.after):
        assert flags <= {*cluster.flags}, cluster
        assert cluster.keys == {"key1"}
        assert cluster.proxies == dict.fromkeys(MACHINES, "active")
        assert cluster.server_of_worker == "https://127.0.0.1:7445"


def test_proxy_keeps_the_connections_to_its_only_api_server(small_upgrade):
    assert small_upgrade.result().watch == 0


@hardened
def test_rotation_gives_all_secrets_a_new_key(small_upgrade):
    seen = small_upgrade.result()
    succeed(seen.rotation)
    assert seen.rotated_keys == {"key2"}


def test_chart_is_installed_repaired_after_a_kill_changed_and_removed(small_upgrade):
    built, killed, changed, removed = small_upgrade.result().chart.values()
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
