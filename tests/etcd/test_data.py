# SPDX-License-Identifier: GPL-3.0-or-later
"""What the collection reads from a real etcd's log, and how an interrupted first start continues."""

from __future__ import annotations

import re
import shutil
import struct
from pathlib import Path
from typing import Any

import pytest
from conftest import LocalEtcd

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import data_dir, protobuf
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import join as etcd_join
from ansible_collections.kubeadm.ha.plugins.module_utils._node import etcd_first_start, own_node

HEAD_RECORDS = {1, 4, 5}


def look(local_etcd: LocalEtcd, name: str) -> dict[str, Any]:
    found = data_dir.look(str(local_etcd.processes[name].data))
    assert found is not None
    return found


def test_cluster_counts_as_formed_after_the_first_election(
    local_etcd: LocalEtcd, monkeypatch: pytest.MonkeyPatch
) -> None:
    first, second, third = (local_etcd.new() for _number in range(3))
    members = ",".join(f"{one.name}={one.peer_url}" for one in (first, second, third))
    assert data_dir.look(str(first.data)) is None
    first.start(members, "new")
    local_etcd.wait_until(lambda: (data_dir.look(str(first.data)) or {}).get("initial_cluster") == members)
    waiting = look(local_etcd, first.name)
    assert not waiting["formed"]
    second.start(members, "new")
    local_etcd.wait_until(local_etcd.accepts_writes)
    formed = [look(local_etcd, one.name) for one in (first, second)]
    assert [one["formed"] for one in formed] == [True, True]
    status = etcd.call(first.client_url, local_etcd.context, "/maintenance/status", 3.0)
    for key in ("cluster_id", "member_id"):
        assert waiting[key] == formed[0][key] == status["header"][key]
    monkeypatch.setattr(etcd, "local_context", lambda: local_etcd.context)
    state = own_node.etcd_state(3.0, first.client_port)
    assert (state["answers"], state["leader"], state["cluster_id"]) == (True, True, waiting["cluster_id"])
    second.kill()
    local_etcd.wait_until(lambda: not own_node.etcd_state(3.0, first.client_port)["leader"])
    state = own_node.etcd_state(3.0, first.client_port)
    assert state["answers"]
    assert sum(bool(member["client_urls"]) for member in state["members"]) == 2
    # Without the others, a restarted etcd does not answer, as before the first election. Its log differs.
    first.kill()
    first.start(members, "new")
    assert not own_node.etcd_state(1.0, first.client_port)["answers"]
    assert look(local_etcd, first.name)["formed"]


def test_member_that_missed_the_first_start_joins_later(local_etcd: LocalEtcd) -> None:
    processes = [local_etcd.new() for _number in range(5)]
    initial = ",".join(f"{one.name}={one.peer_url}" for one in processes)
    for one in processes[:3]:
        one.start(initial, "new")
    local_etcd.wait_until(local_etcd.accepts_writes)
    listed = local_etcd.cluster().members()
    assert [(bool(one.name), one.started) for one in listed] == [(True, True)] * 3 + [(True, False)] * 2
    for late in processes[3:]:
        etcd_join.join(
            local_etcd.cluster(),
            name=late.name,
            peer_url=late.peer_url,
            data=str(late.data / "member"),
            start=late.start,
        )
    listed = local_etcd.cluster().members()
    assert not any(one.learner for one in listed)
    local_etcd.wait_until(lambda: local_etcd.is_healthy([one.name for one in listed]), "healthy members")


@pytest.mark.on_demand  # etcd must not change its leader during the test, but it may on a busy machine
def test_first_member_that_restarts_without_its_data_is_recognized_by_its_log(
    local_etcd: LocalEtcd,
) -> None:
    local_etcd.begin(1)
    (first,) = local_etcd.processes.values()
    others = [local_etcd.new() for _number in range(2)]
    for one in others:
        etcd_join.join(
            local_etcd.cluster(),
            name=one.name,
            peer_url=one.peer_url,
            data=str(one.data / "member"),
            start=one.start,
        )
    before = look(local_etcd, first.name)
    # The current leader has a record of the progress of the others. A new leader does not.
    leader = {"targetID": look(local_etcd, others[0].name)["member_id"]}
    etcd.call(first.client_url, local_etcd.context, "/maintenance/transfer-leadership", 3.0, leader)
    first.wipe()
    local_etcd.wait_until(local_etcd.accepts_writes)
    first.start(state="new")
    local_etcd.wait_until(lambda: not first.runs, "the end of a member that its leader rejects")
    after = look(local_etcd, first.name)
    assert [after[key] for key in ("cluster_id", "member_id")] == [before[key] for key in ("cluster_id", "member_id")]
    assert [data_dir.began_alone(str(one.data)) for one in (first, *others)] == [True, False, False]


def cut_off(data: Path) -> None:
    """Leave only the head of the log, as a power cut does during the first start."""
    (segment,) = (data / "member/wal").glob("*.wal")
    content, end = segment.read_bytes(), 0
    while True:
        (word,) = struct.unpack_from("<Q", content, end)
        length = word & ((1 << 56) - 1)
        if protobuf.message(content[end + 8 : end + 8 + length])[1] not in HEAD_RECORDS:
            break
        end += 8 + length + ((word >> 56) & 0x7)
    segment.write_bytes(content[:end].ljust(len(content), b"\0"))
    shutil.rmtree(data / "member/snap")


def test_interrupted_first_start_is_repeated_after_its_data_is_moved_away(
    local_etcd: LocalEtcd, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    manifest = tmp_path / "etcd.yaml"
    manifest.write_text("a manifest")
    monkeypatch.setattr(constants, "ETCD_MANIFEST", str(manifest))
    local_etcd.begin(1)
    (member,) = local_etcd.processes.values()
    assert not data_dir.is_half_started(str(member.data))
    assert not etcd_first_start.put_aside(member.name, str(member.data))
    local_etcd.wait_until(lambda: not member.runs)  # its last threads can end later than its command line
    cut_off(member.data)
    assert data_dir.is_half_started(str(member.data))
    member.start(state="new")
    log = local_etcd.folder / f"{member.name}.log"
    without_leader = re.compile("publish error|failed to publish local member")  # of 3.4, and of later versions
    local_etcd.wait_until(lambda: without_leader.search(log.read_text()), "a member without a leader")
    assert not local_etcd.accepts_writes()
    for _attempt in range(2):
        assert etcd_first_start.put_aside(member.name, str(member.data))
        assert not manifest.exists()
        shutil.copytree(member.data / "member.interrupted", member.data / "member")
    shutil.rmtree(member.data / "member")
    member.start(state="new")
    local_etcd.wait_until(local_etcd.accepts_writes)
