# SPDX-License-Identifier: GPL-3.0-or-later
"""The module etcd_maintenance on real etcd: what it defragments, how it ends a lack of space, and what it refuses."""

from __future__ import annotations

import itertools
import json
import os
import re
from base64 import b64encode
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from conftest import EtcdKind, LocalEtcd

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document, RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import maintenance, space
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import command
from ansible_collections.kubeadm.ha.plugins.modules import etcd_maintenance
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import patch_module_args
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

QUOTA = 8 << 20
VALUE = b64encode(os.urandom(1 << 18)).decode()

Run = Callable[..., dict[str, Any]]


@pytest.fixture
def run(
    local_etcd: LocalEtcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Run:
    """Run the module on a control plane whose API server uses the first member only, as with stacked etcd."""
    local_etcd.begin(3, f"--quota-backend-bytes={QUOTA}")
    manifest, folder = tmp_path / "kube-apiserver.yaml", local_etcd.folder
    flags = {
        "etcd-servers": local_etcd.processes["m0"].client_url,
        "etcd-cafile": folder / "ca.crt",
        "etcd-certfile": folder / "member.crt",
        "etcd-keyfile": folder / "member.key",
    }
    manifest.write_text(pod_with(*(f"--{name}={value}" for name, value in flags.items())))
    monkeypatch.setattr(constants, "POD_MANIFESTS", (str(manifest),))
    monkeypatch.setattr(command, "LOCK", str(tmp_path / "lock"))
    monkeypatch.setattr(maintenance, "LEAST_FILE_BYTES", QUOTA // 4)
    monkeypatch.setattr(etcd_maintenance, "SETTLE_SECONDS", 1.0)

    def module(*, check_mode: bool = False, **options: Any) -> dict[str, Any]:
        capsys.readouterr()
        with patch_module_args({**options, "_ansible_check_mode": check_mode}), pytest.raises(SystemExit):
            etcd_maintenance.main()
        return json.loads(capsys.readouterr().out)

    return module


def ask(local_etcd: LocalEtcd, method: str, **body: Any) -> Document:
    return local_etcd.cluster().ask(method, body)


def fill(local_etcd: LocalEtcd, *, same_key: bool) -> None:
    """Write until etcd has no space, into one key or into ever new ones."""
    with pytest.raises(RequestFailed, match="space exceeded"):
        for number in itertools.count():
            key = b64encode(b"one" if same_key else f"{number}".encode()).decode()
            ask(local_etcd, "/kv/put", key=key, value=VALUE)


def is_half_free(member: Member) -> bool:
    return 2 * member.used_bytes < member.file_bytes


# On a busy machine, another member would become the leader between two runs.
@pytest.mark.parametrize("local_etcd", [EtcdKind(heartbeat=300)], indirect=True)
def test_members_with_much_free_space_are_defragmented_the_leader_last(local_etcd: LocalEtcd, run: Run) -> None:
    for _number in range(10):
        revision = ask(local_etcd, "/kv/put", key="b25l", value=VALUE)["header"]["revision"]
    ask(local_etcd, "/kv/compaction", revision=revision, physical=True)
    # With its next writes, etcd counts the deleted pages as free.
    local_etcd.wait_until(
        lambda: local_etcd.accepts_writes() and all(map(is_half_free, local_etcd.cluster().members()))
    )
    checked, made = run(check_mode=True), run()
    assert (checked["changed"], made["changed"]) == (True, True)
    assert checked["defragmented"] == made["defragmented"]
    # Sizes can change between both runs.
    first, second = ([re.sub(r"[\d.]+ MiB", "", line) for line in one["plan"]] for one in (checked, made))
    assert first == second
    leader = next(one.name for one in local_etcd.cluster().members() if one.leader)
    assert made["defragmented"][-1] == leader
    assert all(one["file_bytes"] < QUOTA // 4 and one["quota_bytes"] == QUOTA for one in made["members"].values())
    again = run()
    assert (again["changed"], again["defragmented"]) == (False, [])
    assert len(run(force=True)["defragmented"]) == 3
    # Nothing keeps the lock.
    assert not ask(local_etcd, "/kv/range", key=b64encode(b"/kubeadm.ha/membership").decode()).get("kvs")


@pytest.mark.parametrize(
    "local_etcd",
    [pytest.param(EtcdKind("bookworm"), marks=pytest.mark.on_demand), EtcdKind("forky")],  # 3.4 needs three minutes
    indirect=True,
    ids=["3.4", "3.5"],
)
def test_lack_of_space_ends(local_etcd: LocalEtcd, run: Run) -> None:
    fill(local_etcd, same_key=True)
    made = run()
    assert (made["alarms"], len(made["defragmented"])) == (["NOSPACE"], 3)
    assert local_etcd.accepts_writes()
    assert run()["alarms"] == []


def test_nothing_is_defragmented_without_a_quorum_of_others_or_with_corrupt_data(
    local_etcd: LocalEtcd, run: Run
) -> None:
    local_etcd.processes["m2"].kill()
    local_etcd.wait_until(local_etcd.accepts_writes)  # it may have been the leader
    for check_mode in (True, False):
        refused = run(force=True, check_mode=check_mode)
        assert refused["failed"]
        assert "[EtcdQuorum]" in refused["msg"]
    member = local_etcd.cluster().members()[0].id
    ask(local_etcd, "/maintenance/alarm", action="ACTIVATE", alarm="CORRUPT", memberID=member)
    refused = run()
    assert refused["failed"]
    assert "CORRUPT" in refused["msg"] and "[EtcdAlarm]" in refused["msg"]
    local_etcd.processes["m1"].kill()
    assert "[EtcdQuorum]" in run()["msg"]


def test_parallel_hosts_raise_the_quota_of_a_full_etcd_in_turn(local_etcd, run):
    fill(local_etcd, same_key=False)
    local_etcd.wait_until(lambda: space.is_full(local_etcd.cluster()))
    steps = []

    def raise_quota(name):
        cluster, own = local_etcd.cluster(), local_etcd.processes[name]
        space.let_others_go_first(cluster, name)
        with guarded.turn(
            60, cluster, stops_api_server=False, stops_member=name, wait_until_safe=True, etcd_is_full=True
        ):
            steps.append((name, space.is_full(cluster)))
            own.kill()
            if name == "m0":
                cluster.wait(
                    lambda members: maintenance.membership.quorum_problem(maintenance.despite_alarm(members), "")
                )
                with (
                    pytest.raises(Refusal, match="EtcdQuorum"),
                    guarded.turn(0, cluster, stops_api_server=False, stops_member="m1", etcd_is_full=True),
                ):
                    pass
            own.arguments = [f"--quota-backend-bytes={16 * QUOTA}"]
            own.start()
            cluster.wait(lambda members: next(iter(maintenance.unhealthy(maintenance.despite_alarm(members))), None))
            space.disarm_if_raised(cluster, name)

    with ThreadPoolExecutor() as threads:
        [*threads.map(raise_quota, ("m2", "m1", "m0"))]
    assert steps == [("m0", True), ("m1", True), ("m2", True)]
    local_etcd.wait_until(local_etcd.accepts_writes)
