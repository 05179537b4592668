# SPDX-License-Identifier: GPL-3.0-or-later
"""A hardened cluster gets the default profile, and then stops encrypting its Secrets."""

from __future__ import annotations

import pytest
from hardened import expect_one_key, expect_readable, flags, plant
from support import CANARY, CONTROL_PLANES, NODES, api, findings, host, playbook, succeed

pytestmark = pytest.mark.state("hardened")


def test_missing_variables_turn_nothing_off():
    assert succeed(playbook()).changes == set()


def test_default_profile_turns_off_all_but_the_encryption(hardened):
    plant(3)
    default, key = hardened.having(cluster_security_profile="default"), expect_one_key()
    assert "turn off: " in succeed(default.run()).output
    assert expect_one_key() == key
    for name in CONTROL_PLANES:
        ours = [flag for flag in flags(name) if flag.startswith(("audit", "admission", "authentication", "profiling"))]
        assert ours == []
        assert not host(name).service("kubelet-approver").is_running
        assert host(name).check_output("stat -c '%a %U' /var/lib/etcd") == "700 root"
    for name in NODES:
        assert api().get(f"/api/v1/nodes/{name}/proxy/healthz") == {"text": "ok"}
        assert "serverTLSBootstrap" not in host(name).file("/var/lib/kubelet/config.yaml").content_string
    assert succeed(default.run()).changes == set()


def test_encryption_is_turned_off_only_on_request(hardened):
    default, planted = hardened.having(cluster_security_profile="default", cluster_encryption="none"), plant(5)
    assert "Secrets stay encrypted" in succeed(default.run()).output
    succeed(default.run("encryption", encryption_action="disable"))
    assert expect_one_key() == "identity"
    expect_readable(planted)
    assert findings(succeed(default.run("health"))) == set()


def test_search_for_secrets_covers_the_encryption_keys():
    assert CANARY.harvest.encryption_keys
