# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start etcd and an API server from a snapshot, beside the running ones and isolated from them.

Both programs are those of the running containers. They get a network of their own, which has only a loopback interface.
It also has the node's address, so that the usual ports and certificates work. Neither program can reach another host.

They also get process ids of their own. If the first process there ends, Linux kills all others. This process waits
until the module closes its input, or is killed, and deletes the data.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import shutil
import socket
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from .._common import constants, wait
from .._common.files import read_text, write_atomic
from .._common.problems import Problem, Refusal, refuse
from .._etcd import client as etcd
from .._kubernetes import client as kube_api
from .._node import pod_logs, self_hosted, static_pods, stopped_pods
from .._pki import files as pki
from .._security import encryption, keys
from . import comparison, database, decryption, restore, restore_steps, restore_tool, stream

# For root only. It has the decrypted data, a copy of it for etcd, and logs.
FOLDER = "/var/backups/kubeadm.ha-rehearsal"
API_SERVER, ETCD = "kube-apiserver", "etcd"

# clone(2)
_NEW_PROCESS_IDS, _NEW_NETWORK = 0x20000000, 0x40000000
_GUARD = 'cat; rm -rf "$0" || rm -rf "$0"'

# Flags of an API server that say how it reads its data and identifies itself. Others, such as those for webhooks and
# audit logs, would connect it to other programs or write to their files.
_PASSED_ON = (
    "advertise-address",
    "client-ca-file",
    "encryption-provider-config",
    "etcd-cafile",
    "etcd-certfile",
    "etcd-keyfile",
    "etcd-prefix",
    "feature-gates",
    "runtime-config",
    "secure-port",
    "service-account-issuer",
    "service-account-key-file",
    "service-account-signing-key-file",
    "service-cluster-ip-range",
    "tls-cert-file",
    "tls-private-key-file",
)

# What a restore does besides: check and prepare all hosts, and build the first control plane. See BENCH=restore.
_MORE_SECONDS = 95

Runner = Callable[..., tuple[int, str, str]]


@dataclass(frozen=True)
class ControlPlane:
    """What a rehearsal needs from this host.

    Attributes:
        cluster_id: of its CA.
        member: its etcd.
        flags: of its API server.
        folders: where the programs are, by the name of the running one.
        release: of its etcd.
    """

    cluster_id: str
    member: restore_steps.Member
    flags: Mapping[str, str]
    folders: Mapping[str, str]
    release: restore_steps.Release


def api_server_flags(flags: Mapping[str, str], member: restore_steps.Member) -> dict[str, str]:
    """The flags of an API server that uses only this etcd, and starts no controller for others."""
    passed = {name: flags[name] for name in _PASSED_ON if name in flags}
    if passed.get(encryption.FLAG) == constants.ENCRYPTION_FILE:
        del passed[encryption.FLAG]  # a snapshot has its own keys, or is from before the encryption
    return {
        **passed,
        "authorization-mode": "RBAC",
        "disable-admission-plugins": "MutatingAdmissionWebhook,ValidatingAdmissionWebhook",
        "endpoint-reconciler-type": "none",
        "etcd-servers": member.local_url,
    }


def encryption_of(files: Mapping[str, bytes], flags: Mapping[str, str]) -> bytes:
    """The EncryptionConfiguration among the files of a snapshot. Retired keys and old copies can lie beside it."""
    paths = (flags.get(encryption.FLAG, ""), constants.ENCRYPTION_FILE, *sorted(files.keys() - {keys.RETIRED}))
    return next((files[path] for path in paths if b"EncryptionConfiguration" in files.get(path, b"")), b"")


def look() -> ControlPlane:
    """
    Raises:
        Refusal: this host has no etcd or no API server, or not enough space.
        RequestFailed: its etcd does not answer.
    """
    refuse([self_hosted.problem()] if self_hosted.replaced() else [])
    host, text = socket.gethostname(), read_text(constants.ETCD_MANIFEST) or ""
    member = restore_steps.member_of(text, static_pods.flags_of(text))
    pids = {
        API_SERVER: stopped_pods.pids(API_SERVER),
        ETCD: stopped_pods.pids(ETCD, data_dir=member.data_dir) if member.data_dir else [],
    }
    pids = {name: [pid for pid in found if static_pods.is_trusted(pid, name)] for name, found in pids.items()}
    action = "Choose a control plane that runs both etcd and an API server."
    problems = [
        Problem(host, name, "no running process", "one", action, code)
        for name, code in ((API_SERVER, "NoAPIServer"), (ETCD, "NoEtcdMember"))
        if not pids[name]
    ]
    refuse(problems)
    status = etcd.call(member.local_url, etcd.local_context(), "/maintenance/status", 10.0)
    # The decrypted file, and the data directory with its log.
    refuse(stream.space_problems(f"{FOLDER}/", 2 * int(status.get("dbSize", 0)) + restore_steps.LOG_BYTES))
    return ControlPlane(
        pki.cluster_id(restore.kubernetes_ca()),
        member,
        static_pods.flags_of(read_text(constants.POD_MANIFESTS[0]) or ""),
        {name: _folder(found[0]) for name, found in pids.items()},
        restore_steps.release(status["version"]),
    )


def _folder(pid: int) -> str:
    """The folder of a running program, also if it is in a container."""
    return f"/proc/{pid}/root{os.path.dirname(os.readlink(f'/proc/{pid}/exe'))}"


class Rehearsal:
    """A restore that replaces nothing."""

    def __init__(self, own: ControlPlane, run: Runner, timeout: float) -> None:
        self._own, self._run, self._timeout = own, run, timeout
        self._host = socket.gethostname()
        self._processes: list[subprocess.Popen[bytes]] = []
        self._revision = 0
        self._keys: dict[str, str] = {}
        self.seconds: dict[str, float] = {}

    def work(self, snapshot: str, header: str) -> comparison.Comparison:
        """Restore a snapshot, and compare it with the cluster.

        Args:
            snapshot: the path of its copy on this host, which is deleted.
            header: see ``decryption.unpack``.

        Raises:
            Refusal: the snapshot is damaged or of another cluster, or a program does not start with it.
            AgeError: the snapshot was changed.
            RequestFailed: an API server does not return its objects.
            OSError: a file cannot be written, or the kernel has no namespaces.
        """
        api = kube_api.local_admin(self._timeout)
        live = comparison.look(api)
        with self._isolated(str(urlsplit(api.server).hostname)):
            for name, step in (
                ("decrypt", lambda: self._decrypt(snapshot, header)),
                ("restore", self._restore),
                (ETCD, self._start_etcd),
                (API_SERVER, self._start_api_server),
            ):
                began = time.monotonic()
                step()
                self.seconds[name] = round(time.monotonic() - began, 1)
            found = comparison.compare(live, api, self._revision)
        if found.wrong:
            subject, wanted = f"snapshot: {len(found.wrong)} of {found.compared} objects", "those of the cluster"
            missing = f"missing or different ones ({', '.join(found.wrong[:5])})"
            action = "Take a new snapshot and rehearse again. Keep older ones until then."
            raise Refusal([Problem(self._host, subject, missing, wanted, action, "SnapshotIncomplete")])
        return found

    @contextlib.contextmanager
    def _isolated(self, address: str) -> Iterator[None]:
        """Isolate this process and those that it starts. This cannot be undone, so a module can do it only once."""
        shutil.rmtree(FOLDER, ignore_errors=True)  # after a loss of power
        os.makedirs(FOLDER, mode=0o700)
        # If memory or processors are scarce, the running programs are more important.
        os.nice(10)
        with open("/proc/self/oom_score_adj", "w", encoding="ascii") as file:
            file.write("1000")
        if ctypes.CDLL(None, use_errno=True).unshare(_NEW_PROCESS_IDS | _NEW_NETWORK) != 0:
            raise OSError(ctypes.get_errno(), "unshare")
        # pylint: disable-next=ansible-bad-function  # run_command cannot start a program in the background
        guard = subprocess.Popen(
            ["sh", "-c", _GUARD, FOLDER], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, start_new_session=True
        )
        try:
            self._call(["ip", "link", "set", "lo", "up"])
            self._call(["ip", "address", "add", address, "dev", "lo"])
            yield
        finally:
            if guard.stdin:
                guard.stdin.close()
            for process in (*self._processes, guard):
                process.wait()

    def _decrypt(self, snapshot: str, header: str) -> None:
        files: dict[str, bytes] = {}
        decryption.unpack(snapshot, header, f"{FOLDER}/etcd.db", None, seen=files)
        if content := encryption_of(files, self._own.flags):  # the running API server may have other keys by now
            write_atomic(f"{FOLDER}/encryption.yaml", content, 0o600)
            self._keys = {encryption.FLAG: f"{FOLDER}/encryption.yaml"}
        os.unlink(snapshot)  # if Ansible is interrupted, it does not delete its copy
        refuse(database.verify(f"{FOLDER}/etcd.db", self._own.cluster_id))

    def _restore(self) -> None:
        tool, *arguments = restore_steps.restore_command(
            restore_steps.SNAPSHOT,
            self._own.release,
            self._own.member,
            database=f"{FOLDER}/etcd.db",
            target=f"{FOLDER}/data",
            token=f"kubeadm.ha-{uuid.uuid4()}",
        )
        with self._tool(tool) as program:
            self._call([program, *arguments], {"ETCDCTL_API": "3"})

    def _tool(self, name: str) -> contextlib.AbstractContextManager[str]:
        """The path of the program that restores the data."""
        etcd_image = self._own.member.image
        in_container, tool_image = f"{self._own.folders[ETCD]}/{name}", restore_tool.image_for(etcd_image)
        if tool_image == etcd_image or os.path.exists(in_container):
            return contextlib.nullcontext(in_container)
        if os.path.exists(restore_tool.PROGRAM) and not restore_tool.is_in_image(self._run, tool_image):
            return contextlib.nullcontext(restore_tool.PROGRAM)
        return restore_tool.mounted(self._run, tool_image)

    def _start_etcd(self) -> None:
        member, context = self._own.member, etcd.local_context()
        endpoint = member.local_url
        flags = restore_steps.flags_alone(member, f"{FOLDER}/data")
        self._start(ETCD, flags, lambda: restore.is_alone(endpoint, context, member))
        answer = etcd.call(endpoint, context, "/kv/range", self._timeout, {"key": "AA==", "count_only": True})
        bumped = restore_steps.BUMP if restore_steps.bumps(self._own.release) else 0
        self._revision = int(answer["header"]["revision"]) - bumped

    def _start_api_server(self) -> None:
        flags = api_server_flags(self._own.flags, self._own.member)
        self._start(API_SERVER, flags | self._keys, kube_api.local_is_ready)

    def _start(self, name: str, flags: Mapping[str, str], ready: Callable[[], bool]) -> None:
        """Start a program, and wait until it is ready."""
        command = [f"{self._own.folders[name]}/{name}", *(f"--{flag}={value}" for flag, value in flags.items())]
        log = f"{FOLDER}/{name}.log"
        with open(log, "wb") as file:
            # pylint: disable-next=ansible-bad-function  # run_command cannot start a program in the background
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        self._processes.append(process)
        in_time = wait.until(lambda: process.poll() is not None or ready(), self._timeout)
        if not in_time or process.poll() is not None:
            raise self._failure(name, read_text(log) or "")

    def _call(self, command: list[str], environment: dict[str, str] | None = None) -> None:
        code, output, error = self._run(command, environ_update=environment)
        if code != 0:
            raise self._failure(os.path.basename(command[0]), f"{output}{error}")

    def _failure(self, name: str, log: str) -> Refusal:
        found = f"a failure. Its output ends with:\n{pod_logs.words(log)}\n"
        action = "Correct the cause, or try another snapshot. The cluster is unchanged."
        return Refusal([Problem(self._host, f"rehearsed {name}", found, "success", action, "RehearsalFailed")])


def restore_seconds(seconds: Mapping[str, float]) -> int:
    """How long a restore of the same snapshot takes until the API answers, from the times of a rehearsal."""
    return round(sum(seconds.values()) + _MORE_SECONDS)


def result(found: comparison.Comparison) -> dict[str, Any]:
    """The comparison as a part of the module's result."""
    return {
        "objects": {
            "cluster": sum(live for live, _restored in found.counts.values()),
            "snapshot": sum(restored for _live, restored in found.counts.values()),
            "compared": found.compared,
            "secrets": found.secrets,
        },
        "differences": {
            name: {"cluster": live, "snapshot": restored}
            for name, (live, restored) in sorted(found.counts.items())
            if live != restored
        },
    }
