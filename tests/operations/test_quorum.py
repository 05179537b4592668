# SPDX-License-Identifier: GPL-3.0-or-later
"""Recovery from a permanently lost quorum: from the data of one member, and from a snapshot.

The tests kill one recovery and run it again. Afterwards, the other members join again and all nodes are Ready.
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from owner import Owner, create_owner
from support import (
    CONTROL_PLANES,
    INVENTORY,
    NODES,
    ROOT,
    STATE,
    WORKERS,
    answers,
    api,
    destroy_member,
    eventually,
    host,
    lab,
    node_is_ready,
    playbook,
    succeed,
)
from traffic import CONFIG_MAPS, Writer, expect_service_across_nodes

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import cluster_id as id_of_ca

pytestmark = pytest.mark.state("stacked")

BOOK = "playbooks/recover.yml"
SURVIVOR, WIPED, DEAD = CONTROL_PLANES
MANIFESTS = "/etc/kubernetes/manifests"
DECRYPTED = "/var/backups/kubeadm.ha/recover.db"


def cluster_id() -> str:
    authority = host(SURVIVOR).check_output("cat /etc/kubernetes/pki/ca.crt")
    return id_of_ca(x509.parse(authority).public_key_hash)


def module(name: str, on: str, folder: Path, *, check: bool = False, **options: Any) -> dict[str, Any]:
    """Call a module in a playbook of its own, and return its result."""
    task = {"name": "Call the module", f"kubeadm.ha.{name}": options, "check_mode": check, "diff": True}
    task["ignore_errors"] = True  # a failure is a result, too
    book = folder / "call.yml"
    book.write_text(yaml.safe_dump([{"name": "Call", "hosts": on, "gather_facts": False, "tasks": [task]}]))
    run = playbook(book=str(book), log=folder / "call.log")
    (line,) = [line for line in run.tasks if line["task"] == "Call the module"]
    return {**line["result"], "failed": line["outcome"] != "ok"}


def arguments(**options: str) -> list[str]:
    return ["-e", json.dumps({"recover_apply": True, "recover_confirm": cluster_id(), **options})]


def interrupt_restore(**options: str) -> None:
    """Start a recovery. During the restore, kill the module on its host, and then Ansible."""
    log = STATE / "logs" / "quorum-interrupted.log"
    command = ["ansible-playbook", BOOK, "-i", INVENTORY, *arguments(**options)]
    restore_runs = f"until [ -e {MANIFESTS}/etcd-restore.yaml ]; do sleep 0.05; done"
    with log.open("w") as stream:
        run = subprocess.Popen(command, cwd=ROOT, stdout=stream, stderr=stream, start_new_session=True)
        killed = host(SURVIVOR).run(f"timeout 240 sh -c '{restore_runs}; pkill -KILL python3'")
        with contextlib.suppress(ProcessLookupError):
            os.killpg(run.pid, signal.SIGKILL)
        run.wait()
    assert killed.rc == 0, log.read_text()[-3000:]
    assert host(SURVIVOR).file(f"{MANIFESTS}/etcd-restore.yaml").exists


def members(name: str) -> dict[str, dict[str, Any]]:
    """The voters by name, as one of them lists them."""
    pki = "/etc/kubernetes/pki/etcd"
    files = f"--cacert {pki}/ca.crt --cert {pki}/healthcheck-client.crt --key {pki}/healthcheck-client.key"
    answer = host(name).check_output(
        f"curl -sSf --max-time 5 {files} -d '{{}}' https://127.0.0.1:2379/v3/cluster/member/list"
    )
    listed = json.loads(answer)["members"]
    return {member["name"]: member for member in listed if not member.get("isLearner")}


def write(name: str) -> None:
    api(20).create(CONFIG_MAPS, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}})


def is_there(name: str) -> bool:
    return api(20).find(f"{CONFIG_MAPS}/{name}") is not None


def started(name: str) -> str:
    """The start time of the host's kubelet."""
    return str(host(name).check_output("systemctl show --property=ExecMainStartTimestampMonotonic --value kubelet"))


def manifests(name: str) -> dict[str, str]:
    found = host(name).check_output(f"cd {MANIFESTS} && sha256sum *")
    return dict(reversed(line.split("  ")) for line in found.splitlines())


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("quorum")


@pytest.fixture(scope="module")
def owner(tmp_path_factory: pytest.TempPathFactory) -> Owner:
    return create_owner(tmp_path_factory.mktemp("owner"))


@pytest.fixture(scope="module")
def snapshot(owner: Owner) -> str:
    """A snapshot. One object was created before it, and one after it."""
    write("before-the-snapshot")
    succeed(owner.take())
    write("after-the-snapshot")
    return str(owner.snapshots[0])


def test_modules_refuse_to_damage_a_healthy_cluster(snapshot: str, folder: Path) -> None:
    before = manifests(SURVIVOR)
    cut, other = "/root/cut.db", "0123456789ab"
    host(SURVIVOR).check_output(f"umask 077 && head -c 100000 /var/lib/etcd/member/snap/db > {cut}")
    found = module("etcd_restore", SURVIVOR, folder, source="snapshot", snapshot=cut, cluster_id=other)
    host(SURVIVOR).check_output(f"rm {cut}")  # it may contain tokens, and the search for secrets reads the disks
    assert found["failed"]
    for words in (
        f"{SURVIVOR}: cluster ID: found {other}, expected {cluster_id()} [Confirmation].",
        f"({', '.join(CONTROL_PLANES)}), expected a lost quorum [EtcdHasQuorum].",
        "[SnapshotChecksum]",
    ):
        assert words in found["msg"]
    found = module("etcd_wipe", SURVIVOR, folder, cluster_id=cluster_id())
    assert f"found {SURVIVOR}, a voter in a cluster with a quorum" in found["msg"]
    found = module("control_plane_pods", SURVIVOR, folder, state="stopped", cluster_id=other)
    assert f"found {other}, expected {cluster_id()} [Confirmation]." in found["msg"]
    assert not module("kubelet_restart", SURVIVOR, folder, endpoint="10.210.0.10:6443")["changed"]
    assert manifests(SURVIVOR) == before
    assert set(members(SURVIVOR)) == set(CONTROL_PLANES)


def test_restores_the_quorum_from_the_data_of_one_member(snapshot: str, folder: Path) -> None:
    with Writer("quorum") as writer:
        writer.goes_on()
    before = manifests(SURVIVOR)
    lab("power-off", DEAD)
    destroy_member(WIPED)
    eventually(lambda: not answers(), "the API does not answer without a quorum")
    interrupt_restore()
    host(SURVIVOR).check_output(f"umask 077 && mkdir -p {os.path.dirname(DECRYPTED)} && echo older > {DECRYPTED}")
    run = succeed(playbook(*arguments(), book=BOOK))
    assert not host(SURVIVOR).file(DECRYPTED).exists
    assert not writer.lost() and is_there("after-the-snapshot")
    assert set(members(SURVIVOR)) == {SURVIVOR, WIPED}
    assert {name for name, found in manifests(SURVIVOR).items() if found != before.get(name)} <= {"etcd.yaml"}
    manifest = host(SURVIVOR).check_output(f"cat {MANIFESTS}/etcd.yaml")
    assert "--initial-cluster-state=existing" in manifest and "force" not in manifest
    assert host(SURVIVOR).run("pgrep -f -- '--[f]orce-new-cluster'").rc != 0
    assert not host(SURVIVOR).file("/etc/kubernetes/kubeadm.ha-aside").exists
    assert host(SURVIVOR).run("ls -d /var/lib/etcd-before-*/member /var/lib/etcd/before-*/member").stdout, run.output
    # The cluster has a quorum again, so another restore is refused.
    assert module("etcd_restore", SURVIVOR, folder, source="data", cluster_id=cluster_id())["failed"]


def test_restores_the_quorum_from_a_snapshot_and_all_members_join(snapshot: str, owner: Owner) -> None:
    """After the test above, a host also returns with old data on its disk."""
    lab("power-on", DEAD)
    since = {name: started(name) for name in WORKERS}
    for name in sorted({WIPED, DEAD} & members(SURVIVOR).keys()):
        destroy_member(name)
    eventually(lambda: not answers(), "the API does not answer without a quorum")
    given = {"recover_snapshot": snapshot, "recover_private_key": str(owner.private), "recover_survivor": SURVIVOR}
    run = succeed(playbook(*arguments(**given), book=BOOK))
    assert is_there("before-the-snapshot")
    assert not is_there("after-the-snapshot")
    assert not host(SURVIVOR).file(DECRYPTED).exists
    assert set(members(SURVIVOR)) == set(CONTROL_PLANES), run.output
    assert all(started(name) != before for name, before in since.items())
    eventually(lambda: all(node_is_ready(name) for name in NODES), "all nodes are Ready")
    expect_service_across_nodes("w1", "w2")
    again = succeed(playbook("-e", "recover_apply=true", book=BOOK))
    assert not any(again.changed.values()), again.changes
