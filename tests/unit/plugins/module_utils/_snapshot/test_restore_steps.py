# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a restore of etcd, the features of each etcd release, and the errors before a restore."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import initial_state
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._node import pod_logs, static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore_steps
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot.restore_steps import (
    DATA,
    DATABASE,
    FINISH,
    FORCE,
    PREPARE,
    SNAPSHOT,
    START,
    STOP,
    TAKE,
    Facts,
    Found,
)

MANIFEST = """\
spec:
  containers:
  - command:
    - etcd
    - --advertise-client-urls=https://10.0.0.1:2379
    - --cert-file=/etc/kubernetes/pki/etcd/server.crt
    - --data-dir=/var/lib/etcd
    - --initial-advertise-peer-urls=https://10.0.0.1:2380
    - --initial-cluster=cp1=https://10.0.0.1:2380
    - --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379
    - --listen-metrics-urls=http://127.0.0.1:2381
    - --listen-peer-urls=https://10.0.0.1:2380
    - --name=cp1
    - --snapshot-count=10000
    image: k8s.gcr.io/etcd:3.4.13-0
"""
MEMBER = restore_steps.member_of(MANIFEST, static_pods.flags_of(MANIFEST))
CA = "sha256:0123456789ab" + 52 * "0"
CLUSTER = "0123456789ab"
GIGABYTE = 1 << 30
FACTS = Facts(
    host="cp1",
    ca=CA,
    member=MEMBER,
    has_data=True,
    formed=True,
    kubelet=True,
    voters=(),
    free_bytes=GIGABYTE,
    data_bytes=GIGABYTE // 2,
    database_bytes=GIGABYTE // 4,
    snapshot_bytes=GIGABYTE // 4,
)


class Killed(Exception):
    """The run was killed."""


@dataclass
class Host:
    """The state of a host during a restore. The run can be killed before each change.

    Attributes:
        former: the place of the old data.
        new: the place of the new data, and whether it is verified.
        left: the number of changes until the run is killed.
    """

    manifests: dict[str, str]
    former: str = "member"
    new: tuple[str, bool] | None = None
    work: bool = False
    done: bool = False
    left: int = 10**9

    def change(self, **values: Any) -> None:
        if self.left == 0:
            raise Killed
        self.left -= 1
        for name, value in values.items():
            setattr(self, name, value)

    def found(self) -> Found:
        return Found(
            aside=self.manifests["etcd"] == "aside",
            work=self.work,
            prepared=bool(self.new and self.new[0] == "work"),
            kept=self.former == "work",
            member=self.former == "member" or bool(self.new and self.new[0] == "member"),
            agrees=self.manifests["etcd"] == "place" and self.new == ("member", True),
        )

    def move(self, pod: str, place: str) -> None:
        self.change(manifests={**self.manifests, pod: place})

    def run(self) -> None:
        while not self.done:
            getattr(self, restore_steps.next_step(self.found()))()

    def stop(self) -> None:
        for pod in self.manifests:
            self.move(pod, "aside")

    def prepare(self) -> None:
        self.stop()
        assert self.former == "member"
        self.change(new=None, work=False)
        self.change(work=True)
        self.change(new=("work", False))
        self.change(new=("work", True))
        self.change(former="work")

    def take(self) -> None:
        assert self.new == ("work", True)
        self.change(new=("member", True))

    def start(self) -> None:
        assert self.new == ("member", True)
        self.move("etcd", "place")

    def finish(self) -> None:
        assert self.manifests["etcd"] == "place"
        self.change(former="kept", work=False, done=True)


@given(kills=st.lists(st.integers(0, 12), max_size=6), api=st.sampled_from(["place", "aside"]))
def test_interrupted_restore_ends_with_verified_data_and_keeps_the_old(kills: list[int], api: str) -> None:
    host = Host({"etcd": "place", "api": api})
    for left in kills:
        host.left = left
        try:
            host.run()
        except Killed:
            # etcd never starts with unverified data.
            assert host.manifests["etcd"] == "aside" or host.new in (None, ("member", True))
    host.left = 10**9
    host.run()
    assert (host.new, host.former, host.work) == (("member", True), "kept", False)
    assert host.manifests["etcd"] == "place"


NOTHING = Found(aside=False, work=False, prepared=False, kept=False, member=True, agrees=False)


@pytest.mark.parametrize(
    ("changes", "step"),
    [
        ({}, STOP),
        ({"member": False}, STOP),
        ({"aside": True}, PREPARE),
        ({"work": True}, PREPARE),
        ({"aside": True, "work": True, "prepared": True}, PREPARE),
        ({"aside": True, "work": True, "prepared": True, "kept": True, "member": False}, TAKE),
        ({"aside": True, "work": True, "kept": True}, START),
        ({"work": True, "kept": True, "agrees": True}, FINISH),
        ({"work": True, "kept": True}, STOP),
        ({"work": True, "kept": True, "member": False}, STOP),
    ],
)
def test_state_of_the_files_determines_the_next_step(changes: dict[str, bool], step: str) -> None:
    assert restore_steps.next_step(replace(NOTHING, **changes)) == step


@pytest.mark.parametrize(
    ("version", "bumps", "forces", "program"),
    [
        ("3.3.15", False, False, "etcdctl"),
        ("3.4.13-0", False, False, "etcdctl"),
        ("3.4.14", False, True, "etcdctl"),
        ("3.4.26", False, True, "etcdctl"),
        ("3.4.27", True, True, "etcdctl"),
        ("3.5.0-0", False, False, "etcdctl"),
        ("3.5.10", True, False, "etcdctl"),
        ("3.5.22", True, True, "etcdctl"),
        ("3.6.0", True, False, "etcdutl"),
        ("3.6.1", True, True, "etcdutl"),
        ("3.10.0", True, True, "etcdutl"),
    ],
)
def test_restore_uses_the_features_of_the_etcd_release(version: str, bumps: bool, forces: bool, program: str) -> None:
    release = restore_steps.release(version)
    assert (restore_steps.bumps(release), restore_steps.forces(release)) == (bumps, forces)
    assert restore_steps.method(DATA, release) == (FORCE if forces else DATABASE)
    assert restore_steps.method(SNAPSHOT, release) == SNAPSHOT
    command = restore_steps.restore_command(
        SNAPSHOT, release, MEMBER, database="/s/etcd.db", target="/var/lib/etcd/w/new", token="t"
    )
    assert command[:4] == [program, "snapshot", "restore", "/s/etcd.db"]
    assert {"--initial-cluster=cp1=https://10.0.0.1:2380", "--initial-cluster-token=t"} <= set(command)
    assert ("--mark-compacted=true" in command, "--bump-revision=1000000000" in command) == (bumps, bumps)
    assert "--skip-hash-check=true" not in command


@pytest.mark.parametrize("text", ["", "latest", "3.5", "3.5.x", "v3.5.1"])
def test_unknown_release_has_no_features(text: str) -> None:
    assert restore_steps.release(text) == ()


@pytest.mark.parametrize(
    ("image", "tag"),
    [
        ("k8s.gcr.io/etcd:3.4.13-0", "3.4.13"),
        ("registry:5000/etcd:v3.5.16", "3.5.16"),
        ("registry:5000/etcd", ""),
        ("etcd@sha256:" + 64 * "0", ""),
    ],
)
def test_release_is_read_from_the_image_tag(image: str, tag: str) -> None:
    assert restore_steps.member_of(MANIFEST.replace("k8s.gcr.io/etcd:3.4.13-0", image), {}).tag == tag


def test_pod_for_the_restore_listens_only_on_loopback() -> None:
    pod = restore_steps.pod(
        MEMBER,
        uid="u",
        target="/var/lib/etcd/kubeadm.ha-restore/new",
        restore=["etcdctl"],
        force=False,
        read_only="/var/backups",
    )
    (first,), (etcd,) = pod["spec"]["initContainers"], pod["spec"]["containers"]
    assert "--listen-client-urls=https://127.0.0.1:2379" in etcd["command"]
    assert "--listen-peer-urls=https://127.0.0.1:2380" in etcd["command"]
    assert "--data-dir=/var/lib/etcd/kubeadm.ha-restore/new" in etcd["command"]
    assert not [word for word in etcd["command"] if word.startswith(("--initial-cluster", "--force", "--listen-metr"))]
    assert "--snapshot-count=10000" in etcd["command"]
    mounts = {mount["mountPath"]: mount["readOnly"] for mount in etcd["volumeMounts"]}
    assert mounts == {"/var/lib/etcd": False, "/var/backups": True, "/etc/kubernetes/pki/etcd": True}
    assert first["volumeMounts"] == etcd["volumeMounts"]
    paths = {volume["name"]: volume["hostPath"]["path"] for volume in pod["spec"]["volumes"]}
    assert {paths[mount["name"]]: mount["mountPath"] for mount in etcd["volumeMounts"]} == {one: one for one in mounts}
    assert (pod["metadata"]["uid"], pod["spec"]["restartPolicy"]) == ("u", "Never")


def test_pod_can_start_a_new_cluster_without_the_other_members() -> None:
    pod = restore_steps.pod(MEMBER, uid="u", target="/var/lib/etcd/w/new", restore=[], force=True)
    assert pod["spec"]["initContainers"] == []
    assert "--force-new-cluster=true" in pod["spec"]["containers"][0]["command"]


def test_manifest_then_has_the_state_of_an_existing_cluster() -> None:
    once = initial_state.protected(MANIFEST)
    assert static_pods.flags_of(once) == {**MEMBER.flags, "initial-cluster-state": "existing"}
    assert initial_state.protected(once) == once
    began = once.replace("state=existing", "state=new")
    assert initial_state.protected(began) == once


def test_kubeadm_configuration_changes_like_the_manifest() -> None:
    flags = {"initial-cluster": "new=https://10.0.0.1:2380", "initial-cluster-state": "new", "name": "new"}
    for said in (flags, [{"name": name, "value": value} for name, value in flags.items()]):
        told = kubeadm_config.dump([{"etcd": {"local": {"extraArgs": said}}}])
        protected = restore_steps.protected_configuration(told)
        (line,) = set(protected.splitlines()) - set(told.splitlines())
        assert '"existing"' in line
        assert restore_steps.protected_configuration(protected) == protected


def refusals(facts: Facts, **options: Any) -> list[tuple[str, str, str]]:
    given = {
        "source": DATA,
        "etcd_release": (3, 4, 23),
        "cluster_id": CLUSTER,
        "expected": {},
        "begun": False,
        **options,
    }
    return [(one.code, one.found, one.expected) for one in restore_steps.refusals(facts, **given)]


def test_possible_restore_has_no_error() -> None:
    assert refusals(FACTS) == []
    assert refusals(replace(FACTS, has_data=False, formed=False), source=SNAPSHOT) == []
    assert refusals(replace(FACTS, ca=None)) == []
    assert refusals(FACTS, expected={"name": "cp1", "data-dir": ""}) == []


@pytest.mark.parametrize(
    ("changes", "options", "code", "found"),
    [
        ({"voters": ("cp1", "cp2")}, {}, "EtcdHasQuorum", "2 healthy voting members (cp1, cp2)"),
        ({}, {"cluster_id": "ba9876543210"}, "Confirmation", "ba9876543210"),
        ({}, {"cluster_id": ""}, "Confirmation", "no confirmation"),
        ({"ca": None}, {"cluster_id": ""}, "Confirmation", "no confirmation"),
        ({"kubelet": False}, {}, "KubeletNotRunning", "stopped"),
        ({"member": None}, {}, "NoEtcdMember", "no file"),
        ({"member": restore_steps.Member({}, "")}, {}, "NoEtcdMember", "no manifest of kubeadm"),
        ({}, {"expected": {"name": "cp2"}}, "EtcdSettings", "cp1"),
        ({"member": replace(MEMBER, flags={**MEMBER.flags, "wal-dir": "/wal"})}, {}, "UnsupportedSetting", "/wal"),
        ({}, {"etcd_release": ()}, "EtcdVersion", "none in k8s.gcr.io/etcd:3.4.13-0"),
        ({"has_data": False, "formed": False}, {}, "EtcdDataLost", "no data"),
        ({"formed": False}, {}, "EtcdDataLost", "data of a member that never joined a cluster"),
        ({"free_bytes": 1 << 20}, {}, "DiskSpace", "1 MiB"),
    ],
)
def test_impossible_restore_is_refused(changes: dict[str, Any], options: dict[str, Any], code: str, found: str) -> None:
    ((*said, _expected),) = refusals(replace(FACTS, **changes), **options)
    assert said == [code, found]


def test_restore_needs_free_space_for_the_copies() -> None:
    small = replace(FACTS, free_bytes=1 << 20)
    assert [refusals(small, source=source)[0][2] for source in (DATA, SNAPSHOT)] == ["640 MiB", "384 MiB"]


def test_prepared_restore_needs_no_space_and_no_data() -> None:
    assert refusals(replace(FACTS, has_data=False, free_bytes=0), begun=True) == []


def test_missing_feature_of_a_release_is_a_warning() -> None:
    assert restore_steps.warnings(SNAPSHOT, (3, 5, 16)) == []
    assert restore_steps.warnings(DATA, (3, 4, 23)) == []
    assert len(restore_steps.warnings(DATA, (3, 4, 13))) == 2


def test_member_is_alone_if_it_lists_only_itself() -> None:
    own = {"name": "cp1", "peerURLs": ["https://10.0.0.1:2380"]}
    assert restore_steps.is_alone("cp1", MEMBER.peer_url, [own])
    assert not restore_steps.is_alone("cp1", MEMBER.peer_url, [own, {"peerURLs": ["https://10.0.0.2:2380"]}])
    assert not restore_steps.is_alone("cp1", MEMBER.peer_url, [{**own, "name": "cp2"}])
    assert not restore_steps.is_alone("cp1", "https://10.0.0.9:2380", [own])
    assert not restore_steps.is_alone("cp1", MEMBER.peer_url, [])


def test_output_is_read_from_the_logs_of_each_runtime() -> None:
    of_cri = "2026-01-02T03:04:05.678Z stderr F Error: it failed\n2026-01-02T03:04:06.678Z stdout F bye\n"
    of_docker = '{"log":"Error: it failed\\n","stream":"stderr","time":"2026-01-02T03:04:05.678Z"}\n'
    assert pod_logs.words(of_cri) == "Error: it failed\nbye"
    assert pod_logs.words(of_cri, 1) == "bye"
    assert pod_logs.words(of_docker) == "Error: it failed"
    assert restore_steps.has_failed(of_cri) and restore_steps.has_failed(of_docker)
    assert not restore_steps.has_failed('2026-01-02T03:04:05.678Z stderr F {"msg":"restored snapshot"}\n')
    assert not restore_steps.has_failed("")
