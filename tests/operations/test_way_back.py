# SPDX-License-Identifier: GPL-3.0-or-later
"""A healthy cluster goes back to a snapshot after a namespace was deleted."""

from __future__ import annotations

import json
import re
import signal

import pytest
from owner import create_owner
from support import CONTROL_PLANES, api, cluster_id, eventually, host, playbook, succeed

pytestmark = pytest.mark.state("stacked")

NAMESPACES = "/api/v1/namespaces"
CONFIG_MAPS = f"{NAMESPACES}/default/configmaps"


def test_goes_back_once_and_saves_the_present_state_first(tmp_path):
    owner = create_owner(tmp_path)
    api().create(NAMESPACES, {"metadata": {"name": "deleted"}})
    succeed(owner.take())
    api().delete(f"{NAMESPACES}/deleted")
    eventually(lambda: not api().find(f"{NAMESPACES}/deleted"), "the namespace is gone")
    api().create(CONFIG_MAPS, {"metadata": {"name": "after-the-snapshot"}})

    def recover(confirm, snapshot=owner.snapshots[0], killed_at="", **more):
        given = {"recover_snapshot": str(snapshot), "recover_private_key": str(owner.private), "recover_apply": True}
        options = json.dumps({**given, "recover_confirm": confirm, **more})
        run = playbook("-e", options, book="playbooks/recover.yml", env={"KUBEADM_HA_KILL": killed_at})
        assert not killed_at or run.code == -signal.SIGKILL, run.output[-6000:]
        return run

    # This confirmation is for a lost quorum.
    unconfirmed = recover(cluster_id())
    assert unconfirmed.code != 0 and "[Confirmation]" in unconfirmed.output
    assert unconfirmed.changes == set()
    confirm = re.search(r"To go back to it.*recover_confirm=([\w-]+)", unconfirmed.output)[1]

    (tmp_path / "cut.tar.age").write_bytes(owner.snapshots[0].read_bytes()[:-999])
    (failure,) = recover(confirm, tmp_path / "cut.tar.age").failures
    assert "Nothing was changed" in failure and "[SnapshotChecksum]" in failure
    assert api().find(f"{CONFIG_MAPS}/after-the-snapshot")

    for play in ("Stop the API servers", "Save the present state", "Clear the hosts that are built again"):
        recover(confirm, killed_at=play)
    run = succeed(recover(confirm))
    assert api().find(f"{NAMESPACES}/deleted")
    assert not api().find(f"{CONFIG_MAPS}/after-the-snapshot")
    saved, name = re.search(r"The state before the repair is in\s+(\S+)\s+on\s+(\w+)\.", run.output).groups()
    assert host(name).run(f"grep -q after-the-snapshot {saved}").rc == 0
    assert "This file has all Secrets, and is not encrypted." in run.output
    assert all(f"etcd member {one}: healthy" in run.output for one in CONTROL_PLANES)

    api().delete(f"{NAMESPACES}/deleted")
    api().create(CONFIG_MAPS, {"metadata": {"name": "after-the-restore"}})
    again = succeed(recover(confirm))
    assert again.changes == set()
    assert api().find(f"{CONFIG_MAPS}/after-the-restore")

    confirm = re.search(r"To go back to it.*recover_confirm=([\w-]+)", again.output)[1]
    to_saved = {"recover_private_key": "", "recover_survivor": name}
    recover(confirm, saved, killed_at="Build the first control plane", **to_saved)
    succeed(recover(confirm, saved, **to_saved))
    assert not api().find(f"{CONFIG_MAPS}/after-the-restore")
    api().delete(f"{CONFIG_MAPS}/after-the-snapshot")
    succeed(playbook(book="playbooks/health.yml"))
