# SPDX-License-Identifier: GPL-3.0-or-later
"""Members of a stacked etcd that lose their data, or have other data. The module etcd_protection prevents the first."""

from __future__ import annotations

import etcd_faults as etcd
import pytest
from faults import cut, flat, is_ready
from owner import create_owner
from support import CONTROL_PLANES, eventually, findings, host, playbook, succeed

pytestmark = pytest.mark.state("stacked")

HEALTH, RECOVER, REBOOT = (f"playbooks/{name}.yml" for name in ("health", "recover", "reboot"))


def repair():
    run = succeed(playbook("-e", "recover_apply=true", book=RECOVER))
    eventually(lambda: all(map(is_ready, CONTROL_PLANES)), "all API servers are ready")
    return run


def test_no_member_of_a_new_cluster_can_begin_another_one():
    assert [*filter(etcd.is_protected, CONTROL_PLANES)] == [*CONTROL_PLANES]


def test_leader_that_has_begun_its_own_cluster_is_left_out_of_snapshots_and_gets_the_data_back(tmp_path):
    etcd.unprotect("cp1")
    etcd.lead("cp1", CONTROL_PLANES)
    etcd.store("before-the-loss", "kept")
    with cut("cp1", "cp2", "cp3"):
        etcd.lose_data("cp1")
        eventually(lambda: etcd.call("cp1", "kv/range", key="AA=="), "cp1 has begun a cluster")
        eventually(lambda: etcd.stored("cp2", "before-the-loss"), "the others have a leader")
    eventually(lambda: etcd.call("cp2", "kv/range", key="AA=="), "cp2 answers")
    revision = int(etcd.call("cp2", "kv/range", key="AA==")["header"]["revision"])

    health = playbook(book=HEALTH)
    assert health.code != 0
    assert findings(health) & {"EtcdDataDiffers", "EtcdDataLost", "EtcdMemberUnhealthy"}
    taken = succeed(create_owner(tmp_path).take())
    (manifest,) = (line["result"]["manifest"] for line in taken.tasks if "manifest" in line["result"])
    assert manifest["etcd"]["revision"] >= revision

    # If the member has written nothing of its own, the leader can send it the whole log first. Then nothing differs.
    is_rebuilt = "Repaired: cp1:" in repair().output
    assert bool(etcd.kept_copies("cp1")) == is_rebuilt
    assert all(b"kept" in etcd.stored(name, "before-the-loss") for name in CONTROL_PLANES)
    common = int(etcd.call("cp1", "kv/range", key="AA==")["header"]["revision"])
    contents = [etcd.call(name, "kv/range", key="AA==", range_end="AA==", revision=common) for name in CONTROL_PLANES]
    assert contents[0]["kvs"] == contents[1]["kvs"] == contents[2]["kvs"]


def test_member_with_one_other_value_stops_restarts_and_is_rebuilt():
    etcd.corrupt("cp2", "flipped")
    assert "cp2: etcd member: found other data" in flat(playbook(book=HEALTH))
    refused = playbook("-e", "reboot_force=true", "--limit", "cp3", book=REBOOT)
    assert (refused.code != 0, refused.changes) == (True, set())
    assert "[EtcdDataDiffers]" in refused.output

    assert "cp2: other data" in flat(repair())
    assert all(b"value-of-all" in etcd.stored(name, "flipped") for name in CONTROL_PLANES)
    (copy,) = etcd.kept_copies("cp2")
    assert host("cp2").run(f"grep -q flipped-value-of-one {copy}/member/snap/db").rc == 0


def test_running_cluster_is_protected_without_a_restart():
    etcd.unprotect("cp3")
    eventually(lambda: is_ready("cp3"), "cp3 is ready")
    before = etcd.pid("cp3")
    assert "EtcdUnprotected" in findings(playbook(book=HEALTH))
    assert ("cp3", "Protect the etcd member") in succeed(playbook()).changes
    assert succeed(playbook("--check")).changes == set()
    assert etcd.pid("cp3") == before

    with cut("cp3", "cp1", "cp2"):
        etcd.lose_data("cp3")
        eventually(lambda: etcd.has_refused_to_start("cp3"), "etcd has refused to start", 180)
        assert host("cp3").run("ls /var/lib/etcd/member/wal/*.wal").rc != 0
