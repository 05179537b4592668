# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that restore etcd as a cluster with one member after its quorum is lost.

A temporary pod prepares the new data beside the old data, and starts etcd with it on loopback only. If etcd answers as
the only member, the old data is renamed and the new data takes its place. Each step is a single rename, or can be
repeated, so that the files show which step is next. All functions are pure.

Sources: etcd's CHANGELOG-3.4, -3.5 and -3.6 for the features and bugs of each release; snapshot restore and
force-new-cluster in etcd's etcdutl/snapshot and server/etcdserver/bootstrap.go.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from .._common import constants, yaml_text
from .._common.https_json import url
from .._common.problems import Problem
from .._etcd import client as etcd
from .._etcd import data_dir as etcd_data
from .._etcd import initial_state
from .._etcd import static_pod as etcd_pod
from .._kubeadm import config as kubeadm_config
from .._node import pod_logs, static_pods
from .._pki import files as pki

DATA, SNAPSHOT = "data", "snapshot"

# Steps, in their order.
STOP, PREPARE, TAKE, START, FINISH, SERVE = "stop", "prepare", "take", "start", "finish", "serve"
_MEANING = {
    STOP: "stop etcd and the API server",
    PREPARE: "prepare the new data, and set the old data aside",
    TAKE: "move the new data into place",
    START: "start etcd as the only member",
    FINISH: "rename the old data",
    SERVE: "start the API server, the controller manager and the scheduler",
}

# A folder in etcd's data directory during a restore. It has the new data, and then the old data.
WORK = etcd_data.WORK

# How the new data is prepared: with --force-new-cluster from a copy of the data and its log, or with a restore of the
# database in the data, or of a snapshot.
FORCE, DATABASE = "force", "database"

# Kubernetes recommends this number. No cluster makes so many changes after a snapshot.
# Source: kubernetes.io, "Operating etcd clusters for Kubernetes", restoring an etcd cluster.
BUMP = 1_000_000_000

# etcd allocates two segments of its log at once.
LOG_BYTES = 2 * 64 * 1024 * 1024

POD = "etcd-restore"
RESTORE_CONTAINER, ETCD_CONTAINER = "restore", "etcd"


Release = tuple[int, ...]


@dataclass(frozen=True)
class Found:
    """The state of a restore.

    Attributes:
        aside: etcd's manifest was moved, so that etcd is stopped.
        work: the folder of a restore exists,
        prepared: with new data,
        kept: and with the old data.
        member: the data directory has the data of a member.
        agrees: this host's etcd has a quorum.
    """

    aside: bool
    work: bool
    prepared: bool
    kept: bool
    member: bool
    agrees: bool


def next_step(found: Found) -> str:
    """The next step. An interrupted step is repeated.

    The old data is set aside only after etcd has started with the new data. There can be old data while etcd is
    neither stopped nor healthy. Then an earlier restore lacked only its last step.
    """
    if not found.kept:
        return PREPARE if found.aside or found.work else STOP
    if not found.member:
        return TAKE if found.prepared else STOP
    if found.aside:
        return START
    return FINISH if found.agrees else STOP


def steps(first: str) -> list[str]:
    """The descriptions of this step and all later ones."""
    names = list(_MEANING)
    return [_MEANING[name] for name in names[names.index(first) :]]


@dataclass(frozen=True)
class Member:
    """The etcd member in the manifest of this host.

    Attributes:
        flags: etcd's, without their dashes.
        image: of its container.
    """

    flags: Mapping[str, str]
    image: str

    @property
    def name(self) -> str:
        return self.flags.get("name", "")

    @property
    def peer_url(self) -> str:
        return self.flags.get("initial-advertise-peer-urls", "")

    @property
    def data_dir(self) -> str:
        return self.flags.get("data-dir", "")

    @property
    def client_port(self) -> int:
        return _port(self.flags.get("listen-client-urls", ""), 2379)

    @property
    def loopback(self) -> str:
        return etcd.loopback(self.flags.get("listen-client-urls", ""))

    @property
    def local_url(self) -> str:
        """The URL for clients on the same host."""
        return url(self.loopback, self.client_port)

    @property
    def peer_port(self) -> int:
        return _port(self.flags.get("listen-peer-urls", ""), 2380)

    @property
    def tag(self) -> str:
        """The version in the tag of the image; empty without one."""
        return etcd_pod.version_of(self.image)


def member_of(manifest: str, flags: Mapping[str, str]) -> Member:
    """The member in a manifest of kubeadm."""
    return Member(flags, static_pods.image_of(manifest))


def _port(urls: str, default: int) -> int:
    return urlsplit(urls.split(",")[0]).port or default


def release(version: str) -> Release:
    """``3.4.13`` as numbers. Empty if it is not a version."""
    parts = version.split("-")[0].split(".")
    return tuple(int(part) for part in parts) if len(parts) == 3 and all(map(str.isdigit, parts)) else ()


def bumps(etcd_release: Release) -> bool:
    """Whether a restore can increase the revision and mark earlier ones as compacted.

    Then programs that watch the API get an error and read everything again. Otherwise they may miss changes.
    """
    return etcd_release >= (3, 5, 10) or (3, 4, 27) <= etcd_release < (3, 5)


def forces(etcd_release: Release) -> bool:
    """Whether --force-new-cluster works, also with learners in the log."""
    return etcd_release >= (3, 6, 1) or (3, 5, 22) <= etcd_release < (3, 6) or (3, 4, 14) <= etcd_release < (3, 5)


def method(source: str, etcd_release: Release) -> str:
    """How to prepare the new data."""
    if source == SNAPSHOT:
        return SNAPSHOT
    return FORCE if forces(etcd_release) else DATABASE


def restore_command(
    how: str, etcd_release: Release, member: Member, *, database: str, target: str, token: str, bump: int = BUMP
) -> list[str]:
    """The command in etcd's image that creates a data directory from a database.

    Args:
        how: ``SNAPSHOT``, or ``DATABASE`` for one without a checksum.
        etcd_release: the image's release.
        member: to restore.
        database: path of the file in the container.
        target: the new data directory.
        token: of the new cluster. A new token gives it a new ID, so that old members cannot join it.
        bump: what is added to the revision.
    """
    arguments = [
        f"--data-dir={target}",
        f"--name={member.name}",
        f"--initial-cluster={member.name}={member.peer_url}",
        f"--initial-cluster-token={token}",
        f"--initial-advertise-peer-urls={member.peer_url}",
    ]
    arguments += ["--skip-hash-check=true"] if how == DATABASE else []
    arguments += [f"--bump-revision={bump}", "--mark-compacted=true"] if bumps(etcd_release) else []
    return ["etcdutl" if etcd_release >= (3, 6) else "etcdctl", "snapshot", "restore", database, *arguments]


def pod(
    member: Member, *, uid: str, target: str, restore: list[str], force: bool, read_only: str = "", tool_image: str = ""
) -> dict[str, Any]:
    """A static pod that prepares the new data and starts etcd with it, on loopback only.

    Args:
        member: to restore.
        uid: of the pod. Its logs have it in their path.
        target: the new data directory.
        restore: the command that creates it. Empty if it exists.
        force: whether etcd removes all other members.
        read_only: a folder of the host that the restore reads.
        tool_image: the image that has the command, if that of the member lacks it.
    """
    flags = {**flags_alone(member, target), **({"force-new-cluster": "true"} if force else {})}
    folders = {os.path.dirname(value): True for value in flags.values() if value.startswith("/")}
    folders = {member.data_dir: False, **({read_only: True} if read_only else {}), **folders}
    folders.pop(os.path.dirname(target), None)
    places = [folder for folder in folders if not folder.startswith(f"{member.data_dir}/")]
    mounts = [{"name": f"v{n}", "mountPath": place, "readOnly": folders[place]} for n, place in enumerate(places)]
    container = {"image": member.image, "imagePullPolicy": "IfNotPresent", "volumeMounts": mounts}
    environment = [{"name": "ETCDCTL_API", "value": "3"}]
    first = {"name": RESTORE_CONTAINER, "command": restore, "env": environment, **container}
    first["image"] = tool_image or member.image
    command = ["etcd", *(f"--{name}={value}" for name, value in flags.items())]
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": f"{POD}-{uid[:8]}", "namespace": "kube-system", "uid": uid},
        "spec": {
            "hostNetwork": True,
            "priorityClassName": "system-node-critical",
            "restartPolicy": "Never",
            "initContainers": [first] if restore else [],
            "containers": [{"name": ETCD_CONTAINER, "command": command, **container}],
            "volumes": [{"name": f"v{n}", "hostPath": {"path": place}} for n, place in enumerate(places)],
        },
    }


def flags_alone(member: Member, target: str) -> dict[str, str]:
    """The flags with which etcd starts with new data, on loopback only."""
    return {
        **{name: value for name, value in member.flags.items() if name not in _NOT_PASSED_ON},
        "data-dir": target,
        "listen-client-urls": member.local_url,
        "listen-peer-urls": url(member.loopback, member.peer_port),
    }


# Flags for the first start, and addresses for others.
_NOT_PASSED_ON = frozenset(
    ("initial-cluster", "initial-cluster-state", "initial-cluster-token", "listen-metrics-urls", "force-new-cluster")
)


def protected_configuration(cause: str) -> str:
    """The change of ``initial_state.protected`` in the kubeadm configuration of an etcd host, in each API."""
    documents = yaml_text.load_all(cause, constants.ETCD_CONFIGURATION)
    for document in documents:
        given = yaml_text.value_at(document, "etcd", "local", "extraArgs")
        if isinstance(given, dict) and initial_state.FLAG in given:
            given[initial_state.FLAG] = "existing"
        for flag in given if isinstance(given, list) else ():
            if flag["name"] == initial_state.FLAG:
                flag["value"] = "existing"
    return kubeadm_config.dump(documents)


@dataclass(frozen=True)
class Facts:
    """The state of a host before a restore.

    Attributes:
        host: for messages.
        ca: public key hash of the Kubernetes CA. None if there is none.
        member: in the manifest. None if there is none.
        has_data: the host has a member's data,
        formed: from a cluster that had a quorum once.
        kubelet: it is running.
        voters: the voting members, if they have a quorum now.
        free_bytes: on the file system of the data.
        data_bytes: of the member's data.
        database_bytes: of its database.
        snapshot_bytes: of the snapshot. 0 without one.
    """

    host: str
    ca: str | None
    member: Member | None
    has_data: bool
    formed: bool
    kubelet: bool
    voters: tuple[str, ...]
    free_bytes: int
    data_bytes: int
    database_bytes: int
    snapshot_bytes: int


def needed_bytes(facts: Facts, how: str) -> int:
    """The size of the new data."""
    copied = {FORCE: facts.data_bytes, DATABASE: facts.database_bytes, SNAPSHOT: facts.snapshot_bytes}
    return copied[how] + LOG_BYTES


def refusals(
    facts: Facts, *, source: str, etcd_release: Release, cluster_id: str, expected: Mapping[str, str], begun: bool
) -> list[Problem]:
    """Why etcd cannot be restored on this host.

    Args:
        facts: of this host.
        source: ``DATA`` or ``SNAPSHOT``.
        etcd_release: the release of etcd.
        cluster_id: the confirmation.
        expected: values of etcd's flags; empty values accept anything.
        begun: an earlier run has already prepared the new data.
    """
    host, member = facts.host, facts.member
    problems = check_cluster(host, facts.ca, cluster_id)
    if facts.voters:
        found = f"{len(facts.voters)} healthy voting members ({', '.join(facts.voters)})"
        action = "The cluster works. Remove and add single members instead (recover.yml)."
        problems.append(Problem(host, "etcd quorum", found, "a lost quorum", action, "EtcdHasQuorum"))
    if not facts.kubelet:
        action = "Start it (systemctl start kubelet), because it runs etcd."
        problems.append(Problem(host, "kubelet", "stopped", "running", action, "KubeletNotRunning"))
    if member is None or not member.image or not member.data_dir or not member.name or not member.peer_url:
        found, manifest = (
            "no file" if member is None else "no manifest of kubeadm",
            "/etc/kubernetes/manifests/etcd.yaml",
        )
        action = "Choose a host that had an etcd member, or restore the file."
        return [*problems, Problem(host, manifest, found, "the manifest of etcd", action, "NoEtcdMember")]
    for flag, wanted in expected.items():
        current = member.flags.get(flag, "")
        if wanted and current != wanted:
            action = "Correct the option of the module, or choose another host."
            problems.append(Problem(host, f"etcd's --{flag}", current or "none", wanted, action, "EtcdSettings"))
    if member.flags.get("wal-dir"):
        action = "Restore this member by hand. A separate folder for the log is not supported."
        found = member.flags["wal-dir"]
        problems.append(Problem(host, "etcd's --wal-dir", found, "none", action, "UnsupportedSetting"))
    if not etcd_release:
        found, action = f"none in {member.image}", "Set etcd_version."
        problems.append(Problem(host, "etcd version", found, "a version such as 3.5.16", action, "EtcdVersion"))
    if begun or not etcd_release:
        return problems
    if source == DATA and not (facts.has_data and facts.formed):
        found = "data of a member that never joined a cluster" if facts.has_data else "no data"
        action = "Choose the host of a member with data, or restore a snapshot."
        problems.append(Problem(host, f"{member.data_dir}/member", found, "a member's data", action, "EtcdDataLost"))
    needed = needed_bytes(facts, method(source, etcd_release))
    if facts.free_bytes < needed:
        found, wanted = _mebibytes(facts.free_bytes), _mebibytes(needed)
        action = "Free some space. The new data needs it beside the old data, which is kept."
        problems.append(Problem(host, f"free space at {member.data_dir}", found, wanted, action, "DiskSpace"))
    return problems


def check_cluster(host: str, ca: str | None, confirmed: str) -> list[Problem]:
    """Compare the confirmation with the cluster of this host. An etcd host may have no CA of Kubernetes."""
    own = pki.cluster_id(ca)
    if confirmed and own in ("", confirmed):
        return []
    action = "Confirm with the ID of the cluster, which recover.yml prints."
    found, wanted = confirmed or "no confirmation", own or "the ID of the cluster"
    return [Problem(host, "cluster ID", found, wanted, action, "Confirmation")]


def warnings(source: str, etcd_release: Release) -> list[str]:
    """Warnings for the user about a restore with this release of etcd."""
    found = []
    if method(source, etcd_release) != FORCE and not bumps(etcd_release):
        found.append(
            "This version of etcd cannot increase the revision when it restores data. Programs that watch the API may "
            "miss changes. The playbook restarts those of Kubernetes. Restart others, such as operators, yourself."
        )
    if method(source, etcd_release) == DATABASE:
        found.append(
            "This version of etcd has a faulty --force-new-cluster. Therefore only its database is restored, without "
            "the log. After a crash, up to 0.1 s of changes may be lost."
        )
    return found


def is_alone(name: str, peer_url: str, listed: list[Mapping[str, Any]]) -> bool:
    """Whether a member is the only one of its cluster.

    Args:
        name: of the member.
        peer_url: of the member.
        listed: the members, as the gateway lists them.
    """
    return [one.get("name") for one in listed] == [name] and peer_url in listed[0].get("peerURLs", ())


def has_failed(log: str) -> bool:
    """Whether the log of etcdctl or etcdutl has an error."""
    return any(line.startswith(("Error: ", "panic: ")) for line in pod_logs.words(log, len(log)).splitlines())


def _mebibytes(count: int) -> str:
    return f"{count // (1024 * 1024)} MiB"
