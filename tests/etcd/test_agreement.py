# SPDX-License-Identifier: GPL-3.0-or-later
"""Members of real etcd with other data, and healthy ones that must never be taken for such."""

from __future__ import annotations

import contextlib
import itertools
import mmap
import os
import signal
import threading
import time

import pytest
from conftest import EtcdKind

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import agreement, examination, membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import stream

# Debian's releases have 3.4 and 3.5.
BOTH = pytest.mark.parametrize(
    "local_etcd",
    [pytest.param(EtcdKind("bookworm", heartbeat=200), marks=pytest.mark.on_demand), EtcdKind("forky", heartbeat=200)],
    indirect=True,
    ids=["3.4", "3.5"],
)
KUBEADM_CONFIG = "/registry/configmaps/kube-system/kubeadm-config"


def call(local, name, method, **body):
    return etcd.call(local.processes[name].client_url, local.context, method, 5.0, body)


def put(local, name, key, value="value"):
    return int(call(local, name, "/kv/put", key=etcd.encoded(key), value=etcd.encoded(value))["header"]["revision"])


def corrupt(local, name, value):
    """Change one value in the database of a running member, which has it mapped into its memory."""
    put(local, name, f"/registry/{name}", value)

    def differs():
        time.sleep(0.3)  # etcd commits every 100 ms
        with (local.processes[name].data / "member/snap/db").open("r+b") as file, mmap.mmap(file.fileno(), 0) as data:
            while (place := data.find(value.encode())) >= 0:
                data[place] = ord("#")
        put(local, name, "/registry/other")  # until then, etcd reads the value from a buffer
        time.sleep(0.3)
        read = call(local, name, "/kv/range", key=etcd.encoded(f"/registry/{name}"))
        return read["kvs"][0]["value"] != etcd.encoded(value)

    local.wait_until(differs)


def remove(local, name):
    def decide(members):
        member = membership.find(members, name=name)
        return member and membership.Remove(member)

    return local.cluster(silence=2).change(decide, name)


def restart(local, name):
    with guarded.turn(10, local.cluster(), stops_api_server=False, stops_member=name):
        pass


def source(local, name):
    return stream.choose([local.processes[name].client_url], local.context, 5.0, hashes=True)


@contextlib.contextmanager
def load(local, *, compacts):
    """Clients that create, change and delete keys through all members, and can compact the history."""
    over = threading.Event()

    def write(name):
        for number in itertools.takewhile(lambda _number: not over.wait(0.01), itertools.count()):
            with contextlib.suppress(etcd.RequestFailed):
                revision = put(local, name, f"/registry/load/{number % 17}", str(number))
                if number % 3 == 0:
                    deleted = call(local, name, "/kv/deleterange", key=etcd.encoded(f"/registry/load/{number % 5}"))
                    revision = int(deleted["header"]["revision"])
                if compacts and number % 15 == 0:
                    call(local, name, "/kv/compaction", revision=str(revision))

    threads = [threading.Thread(target=write, args=(name,)) for name in local.processes]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        over.set()
        for thread in threads:
            thread.join()


@BOTH
@pytest.mark.parametrize("compacts", [False, True], ids=["writes", "compactions"])
def test_healthy_members_under_load_agree(local_etcd, compacts):
    local_etcd.begin(3)
    with load(local_etcd, compacts=compacts):
        views = [local_etcd.cluster().examined() for _round in range(6)]
    assert [problem for view in views for problem in agreement.problems(view)] == []
    assert any(all(member.hashed for member in view) for view in views)
    assert views[-1][0].revision > views[0][0].revision


@BOTH
def test_member_that_catches_up_does_not_differ(local_etcd):
    local_etcd.begin(3, "--snapshot-count=20")
    cluster, views = local_etcd.cluster(timeout=1), []
    members = cluster.members()
    behind = local_etcd.processes[next(member.name for member in members if not member.leader)]
    with load(local_etcd, compacts=True):
        for _pause in range(2):
            os.kill(behind.pid, signal.SIGSTOP)
            # Its status is from before the pause, so that it is asked.
            views.append(examination.examine(members, local_etcd.context, 0.5))
            os.kill(behind.pid, signal.SIGCONT)
            views += [examination.examine(members, local_etcd.context, 0.5) for _round in range(3)]
    assert [problem for view in views for problem in agreement.problems(view)] == []
    assert [member.data_group for member in views[0] if member.name == behind.name] == [0]


@BOTH
def test_member_with_one_other_value_is_outvoted(local_etcd):
    local_etcd.begin(3)
    corrupt(local_etcd, "m0", "a-value-of-all")
    with load(local_etcd, compacts=False):
        (problem,) = agreement.problems(local_etcd.cluster().examined())
    assert (problem.host, problem.code) == ("m0", "EtcdDataDiffers")
    assert source(local_etcd, "m0").endpoint == local_etcd.processes["m1"].client_url
    for refused in (restart, remove):
        with pytest.raises(Refusal, match="m0: etcd member: found other data"):
            refused(local_etcd, "m1")
    with pytest.raises(Refusal, match="EtcdDataDiffers"):
        local_etcd.cluster().change(lambda _members: membership.Add(("https://127.0.0.1:1",), learner=True), "new")
    remove(local_etcd, "m0")
    assert [(member.name, member.data_group) for member in local_etcd.cluster().examined()] == [("m1", 1), ("m2", 1)]


@pytest.mark.parametrize("local_etcd", [EtcdKind("forky", heartbeat=200)], indirect=True)
def test_first_member_that_has_begun_again_and_was_taken_back_is_outvoted(local_etcd):
    local_etcd.begin(1)
    first = local_etcd.processes["m0"]
    put(local_etcd, "m0", KUBEADM_CONFIG)
    for number in range(30):
        put(local_etcd, "m0", f"/registry/{number}")
    for _other in range(2):
        added = local_etcd.new()
        call(local_etcd, "m0", "/cluster/member/add", peerURLs=[added.peer_url])
        added.start(",".join(f"{one.name}={one.peer_url}" for one in local_etcd.processes.values()))
        with added.kept_running():
            local_etcd.wait_until(lambda: local_etcd.is_healthy(local_etcd.processes))
    for member in local_etcd.processes.values():
        member.kill()
    first.wipe()
    first.start(state="new")
    # Its own entries have the positions and the term of those that it has lost.
    local_etcd.wait_until(lambda: call(local_etcd, "m0", "/lease/grant", TTL="600"))
    for _entry in range(10):
        call(local_etcd, "m0", "/lease/grant", TTL="600")
    os.kill(first.pid, signal.SIGSTOP)
    for name in ("m1", "m2"):
        local_etcd.processes[name].start()
    local_etcd.wait_until(lambda: put(local_etcd, "m1", "/registry/later"))
    os.kill(first.pid, signal.SIGCONT)
    local_etcd.wait_until(lambda: call(local_etcd, "m0", "/kv/range", key=etcd.encoded("/registry/later")).get("kvs"))

    members = local_etcd.cluster().members()
    assert [member.healthy for member in members] == [True] * 3
    outvoted = agreement.outvoted(examination.examine(members, local_etcd.context, 5.0, hashes=False))
    assert [member.name for member in outvoted] == ["m0"]
    assert source(local_etcd, "m0").revision == source(local_etcd, "m1").revision


def test_two_members_without_the_objects_do_not_outvote_the_third(local_etcd):
    local_etcd.begin(3)
    put(local_etcd, "m0", KUBEADM_CONFIG)
    for name in ("m1", "m2"):
        database = local_etcd.processes[name].data / "member/snap/db"
        local_etcd.wait_until(lambda database=database: KUBEADM_CONFIG.encode() in database.read_bytes())
        time.sleep(0.3)
        local_etcd.processes[name].kill()
        database.write_bytes(database.read_bytes().replace(b"kubeadm-config", b"something-else"))
        local_etcd.processes[name].start()
        local_etcd.wait_until(lambda: local_etcd.is_healthy() and local_etcd.accepts_writes())
    for refused in (source, restart, remove):
        with pytest.raises(Refusal, match=r"the cluster's data on m0 .*, but not on m1, m2 .*Switch off m1, m2"):
            refused(local_etcd, "m0")


def test_two_members_that_differ_are_no_majority_without_the_third(local_etcd):
    local_etcd.begin(3)
    corrupt(local_etcd, "m0", "a-value-of-all")
    local_etcd.processes["m2"].kill()
    local_etcd.wait_until(lambda: local_etcd.is_healthy() and local_etcd.accepts_writes())
    for refused, name in ((source, "m1"), (remove, "m2")):
        with pytest.raises(Refusal, match="different data on m0 .* and on m1 .*Start the other members"):
            refused(local_etcd, name)
