# SPDX-License-Identifier: GPL-3.0-or-later
"""encryption.yml rotates the key, with encryption_plan and encryption_keys. Snapshots from before and after restore."""

from __future__ import annotations

import re

import pytest
from hardened import KEYS, SECRETS, expect_one_key, expect_readable, own_server, plant
from owner import create_owner
from support import api, eventually, findings, host, succeed
from traffic import Writer

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

pytestmark = pytest.mark.state("hardened")

FOLDER = KEYS.rpartition("/")[0]


@pytest.fixture(scope="module")
def rotated(hardened, tmp_path_factory):
    """The owner of two snapshots, and the Secrets that both have."""
    owner, planted, old = create_owner(tmp_path_factory.mktemp("owner")), plant(20), expect_one_key()
    succeed(owner.take())
    host("cp3").check_output(f"cp -a {FOLDER} /etc/kubernetes/keys-before")
    with Writer("rotation", per_second=3, kind="secrets") as writer:
        succeed(hardened.run("encryption", encryption_action="rotate"))
    print(f"longest gap: {writer.longest_gap:.1f} s, of {len(writer.written)} writes")
    assert (writer.lost(), writer.wrong, writer.undecrypted) == ([], [], [])
    assert writer.longest_gap < 5, writer.gap_began
    assert expect_one_key() not in (old, "identity")
    succeed(owner.take())
    return owner, planted


def test_state_is_shown_and_check_mode_and_wrong_actions_change_nothing(hardened, rotated):
    key, shown = expect_one_key(), succeed(hardened.run("encryption"))
    assert f"cp2: writes with the key secretbox:{key}\n" in shown.output
    assert re.search(rf"Secrets in etcd: \d+ with the key secretbox:{key}\n", shown.output)
    assert shown.changes == succeed(hardened.run("encryption", encryption_action="rewrite")).changes == set()
    assert succeed(hardened.run("encryption", "--check", encryption_action="rotate")).changes
    assert "[ConflictingVariables]" in hardened.run("encryption", encryption_action="disable").failures[0]
    assert (
        "[ControlPlaneLeftOut]" in hardened.run("encryption", "-l", "cp1,cp2", encryption_action="rotate").failures[0]
    )
    assert expect_one_key() == key


@pytest.mark.parametrize("number", [0, 1], ids=["before", "after"])
def test_rehearsal_reads_the_secrets(rotated, number):
    owner, planted = rotated
    run = succeed(owner.rehearse("-e", f"rehearse_restore_snapshot={owner.snapshots[number]}"))
    assert int(re.search(r"(\d+)\s+Secrets\s+were\s+read", run.output)[1]) >= len(planted)


def is_ready(name):
    try:
        return bool(own_server(name).request("GET", "/readyz"))
    except RequestFailed:
        return False


def test_control_plane_with_old_keys_does_not_serve_until_it_gets_the_new_ones(hardened, rotated):
    """As after its disk was restored from a backup."""
    cp3 = host("cp3")
    cp3.check_output(f"rm {FOLDER}/* && mv /etc/kubernetes/keys-before/* {FOLDER} && pkill -KILL -x kube-apiserver")
    eventually(lambda: "Secret" in cp3.run("tail -qn 50 /var/log/pods/*apiserver*/*/*.log").stdout, "it fails to read")
    assert "EncryptionKeyLost" in findings(hardened.run("health"))
    assert not is_ready("cp3")
    succeed(hardened.run())
    expect_readable(rotated[1])
    expect_one_key()


def test_snapshot_from_before_the_rotation_restores(hardened, rotated):
    (owner, planted), key, later = rotated, expect_one_key(), plant(1)
    for name in ("cp1", "cp2", "cp3"):  # so the old key comes from the snapshot
        host(name).check_output(f"rm {FOLDER}/retired.yaml")
    given = {"recover_snapshot": str(owner.snapshots[0]), "recover_private_key": str(owner.private)}
    asked = succeed(hardened.run("recover", **given))
    confirm = re.search(r"To go back to it.*recover_confirm=([\w-]+)", asked.output)[1]
    succeed(hardened.run("recover", recover_apply=True, recover_confirm=confirm, **given))
    assert not api().find(f"{SECRETS}/{min(later)}")
    expect_readable(planted)
    assert expect_one_key() == key
