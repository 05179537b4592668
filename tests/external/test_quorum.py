# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd hosts permanently lose their quorum. etcd is restored from the data of one member, and from a snapshot."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from external import ETCD, NODES, etcd_is_healthy
from owner import create_owner
from support import answers, cluster_id, destroy_member, eventually, node_is_ready, playbook, succeed
from traffic import Writer, expect_service_across_nodes

pytestmark = pytest.mark.state("external_etcd")

BOOK = "playbooks/recover.yml"
SURVIVOR = "etcd3"


def test_restores_the_quorum_from_the_data_of_one_member() -> None:
    confirmed = cluster_id()
    with Writer("quorum") as writer:
        writer.goes_on()
    for name in set(ETCD) - {SURVIVOR}:
        destroy_member(name)
    eventually(lambda: not answers(), "the API does not answer without a quorum")

    refused = playbook("-e", "recover_apply=true", book=BOOK)
    assert refused.code != 0
    assert refused.changes == set()
    assert f"etcd: quorum lost: 1 of {len(ETCD)} voters run" in refused.output
    assert f"recover_confirm: found nothing, expected {confirmed}" in refused.output

    given = json.dumps({"recover_apply": True, "recover_confirm": confirmed})
    succeed(playbook("-e", given, book=BOOK))
    assert writer.lost() == []
    assert etcd_is_healthy(ETCD)
    for name in NODES:
        eventually(lambda name=name: node_is_ready(name), f"{name} is Ready")
    again = succeed(playbook("-e", "recover_apply=true", book=BOOK))
    assert set(again.changed.values()) == {0}, again.changes


def test_restores_the_quorum_from_a_snapshot(tmp_path: Path) -> None:
    owner = create_owner(tmp_path)
    with Writer("before-the-snapshot") as before:
        before.goes_on()
    succeed(owner.take())
    with Writer("after-the-snapshot") as after:
        after.goes_on()
    for name in set(ETCD) - {SURVIVOR}:
        destroy_member(name)
    eventually(lambda: not answers(), "the API does not answer without a quorum")

    given = {
        "recover_apply": True,
        "recover_confirm": cluster_id(),
        "recover_snapshot": str(owner.snapshots[0]),
        "recover_private_key": str(owner.private),
    }
    succeed(playbook("-e", json.dumps(given), book=BOOK))
    assert before.lost() == []
    assert after.lost() == sorted(after.written)
    assert etcd_is_healthy(ETCD)
    eventually(lambda: all(node_is_ready(name) for name in NODES), "all nodes are Ready")
    expect_service_across_nodes("w1", "cp1")
    assert succeed(playbook("-e", "recover_apply=true", book=BOOK)).changes == set()
