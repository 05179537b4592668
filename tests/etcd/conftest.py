# SPDX-License-Identifier: GPL-3.0-or-later
"""Real etcd on loopback: the program from the lab's images, with one process for each member."""

from __future__ import annotations

import contextlib
import itertools
import os
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from kubelab import packages
from kubelab.artifacts import parts
from kubelab.cache import Cache
from kubelab.settings import STATE, SUITE, cache_directory

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.cluster import EtcdCluster
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates

GIVEN = "ETCD_PROGRAMS"
"""This variable names a folder with etcd, etcdctl and etcdutl. Tests that need no certain version then use them."""
DEFAULT = GIVEN if os.environ.get(GIVEN) else SUITE


class Member:
    """One process of etcd. Its data is in memory.

    Attributes:
        arguments: more arguments for etcd.
    """

    def __init__(self, program: Path, folder: Path, name: str, settings: dict[str, object]) -> None:
        self.name = name
        self._settings = settings
        self._program, self._pki, self.data = program, folder, folder / name
        self.peer_port, self.client_port = _free_ports(2)
        self.arguments: list[str] = []
        self._process: subprocess.Popen[bytes] | None = None
        self._started_with = ("", "")

    @property
    def peer_url(self) -> str:
        return f"https://127.0.0.1:{self.peer_port}"

    @property
    def client_url(self) -> str:
        return f"https://127.0.0.1:{self.client_port}"

    @property
    def runs(self) -> bool:
        return self.pid is not None

    @property
    def pid(self) -> int | None:
        """The id of its process while it runs."""
        return self._process.pid if self._process is not None and self._process.poll() is None else None

    @property
    def should_run(self) -> bool:
        """Whether the test has started and not killed it. The process may have ended by itself."""
        return self._process is not None

    def restart_if_ended(self) -> None:
        """Restart it if it has ended, as a kubelet does. A member ends if it finds no leader at first."""
        if self.should_run and not self.runs:
            self.start(*self._started_with)

    @contextlib.contextmanager
    def kept_running(self):
        """Restart it during the block. A new member ends if the others do not answer its first request."""
        over = threading.Event()

        def watch():
            while not over.wait(1.0):
                self.restart_if_ended()

        kubelet = threading.Thread(target=watch)
        kubelet.start()
        try:
            yield
        finally:
            over.set()
            kubelet.join()

    def start(self, initial_cluster: str = "", state: str = "existing") -> None:
        self._started_with = (initial_cluster, state)
        files = {
            f"{prefix}{kind}-file": self._pki / f"{name}"
            for prefix in ("", "peer-")
            for kind, name in (("cert", "member.crt"), ("key", "member.key"), ("trusted-ca", "ca.crt"))
        }
        settings = {
            "name": self.name,
            **self._settings,
            "data-dir": self.data,
            "listen-peer-urls": self.peer_url,
            "initial-advertise-peer-urls": self.peer_url,
            "listen-client-urls": self.client_url,
            "advertise-client-urls": self.client_url,
            "initial-cluster": initial_cluster or f"{self.name}={self.peer_url}",
            "initial-cluster-state": state,
            **files,
        }
        arguments = [f"--{key}={value}" for key, value in settings.items()]
        with (self._pki / f"{self.name}.log").open("ab") as log:
            self._process = subprocess.Popen(
                [self._program, "--client-cert-auth", "--peer-client-cert-auth", *arguments, *self.arguments],
                stdout=log,
                stderr=log,
                env={**os.environ, "ETCD_UNSUPPORTED_ARCH": "arm64"},
            )

    def kill(self) -> None:
        """End it without a warning, as a power cut does."""
        if self._process is not None:
            self._process.send_signal(signal.SIGKILL)
            self._process.wait()
            self._process = None

    def move(self) -> None:
        """Give the member another address: other ports, because all members are on loopback."""
        self.peer_port, self.client_port = _free_ports(2)

    def wipe(self) -> None:
        """Kill the member and delete its data."""
        self.kill()
        shutil.rmtree(self.data, ignore_errors=True)


class LocalEtcd:
    """A cluster of such processes, and a client for it."""

    def __init__(
        self, program: Path, folder: Path, ca: certificates.Identity, *, strict: bool = True, heartbeat: int = 50
    ) -> None:
        """
        Args:
            program: etcd.
            folder: for data, certificates and logs; ``end`` removes it.
            ca: signs the certificates.
            strict: whether etcd itself also refuses unsafe changes.
            heartbeat: the interval between heartbeats of the leader, in ms.
        """
        self._settings = {
            "heartbeat-interval": heartbeat,
            "election-timeout": 10 * heartbeat,
            "strict-reconfig-check": str(strict).lower(),
        }
        self.folder = folder
        self._program = program
        (folder / "ca.crt").write_text(ca.pem, encoding="ascii")
        ca.issue("member", address="127.0.0.1", not_before=certificates.VALID_FROM).write(folder, "member")
        self._numbers = itertools.count()
        self.processes: dict[str, Member] = {}
        self.context: ssl.SSLContext = etcd.client_context(
            f"{folder}/ca.crt", f"{folder}/member.crt", f"{folder}/member.key"
        )

    def new(self) -> Member:
        """Another member, which is not started yet."""
        member = Member(self._program, self.folder, f"m{next(self._numbers)}", self._settings)
        self.processes[member.name] = member
        return member

    def begin(self, size: int, *arguments: str) -> None:
        """Start a cluster of this many voters, and wait until all of them are healthy."""
        members = [self.new() for _number in range(size)]
        for member in members:
            member.arguments += arguments
        initial = ",".join(f"{member.name}={member.peer_url}" for member in members)
        for member in members:
            member.start(initial, "new")

        def all_healthy() -> bool:
            for member in members:
                member.restart_if_ended()
            return self.is_healthy([member.name for member in members]) and self.accepts_writes()

        self.wait_until(all_healthy, "a healthy cluster")

    def wait_until(
        self, condition: Callable[[], bool], what: str = "the expected state", seconds: float = 60.0
    ) -> None:
        """Wait until a condition is true. A failed request counts as false."""
        deadline = time.monotonic() + seconds
        while True:
            with contextlib.suppress(etcd.RequestFailed):
                if condition():
                    return
            assert time.monotonic() < deadline, f"timed out while waiting for {what}"
            time.sleep(0.1)

    def cluster(self, *, patience: float = 60.0, silence: float = 30.0, timeout: float = 5.0) -> EtcdCluster:
        """The cluster as a module sees it, through the client URLs of all members, removed ones included."""
        urls = [member.client_url for member in self.processes.values()]
        return EtcdCluster(urls, self.context, timeout=timeout, patience=patience, silence=silence)

    def is_healthy(self, names: Collection[str] | None = None) -> bool:
        """Whether these members are healthy. Without names, all running ones."""
        try:
            healthy = {member.name for member in self.cluster().members() if member.healthy}
        except etcd.RequestFailed:
            return False
        running = {name for name, process in self.processes.items() if process.runs}
        return (running if names is None else set(names)) <= healthy

    def accepts_writes(self) -> bool:
        """Whether one of the running members accepts a write."""
        for member in self.processes.values():
            if member.runs:
                try:
                    etcd.call(member.client_url, self.context, "/kv/put", 3.0, {"key": "dGVzdA==", "value": "dGVzdA=="})
                    return True
                except etcd.RequestFailed:
                    continue
        return False

    def end(self, *, keep_logs: bool = False) -> None:
        for member in self.processes.values():
            member.kill()
        if not keep_logs:
            shutil.rmtree(self.folder)


# Below the ports that the kernel gives to clients, which could take one before etcd listens on it.
_PORTS = (20000 + number % 9000 for number in itertools.count(os.getpid() * 1000))


def _is_free(port):
    with contextlib.suppress(OSError), socket.socket() as probe:
        probe.bind(("127.0.0.1", port))
        return True
    return False


def _free_ports(count: int) -> list[int]:
    return [*itertools.islice(filter(_is_free, _PORTS), count)]


Program = Callable[[str], Path]


@pytest.fixture(scope="session")
def program(tmp_path_factory: pytest.TempPathFactory) -> Program:
    """The path of etcd, by Debian release. The lab's images use the one of the lab's own release."""
    log = tmp_path_factory.mktemp("build") / "build.log"
    packages.install_missing(log)
    cache = Cache(cache_directory(), STATE / "logs")

    def path(suite):
        if suite == GIVEN:
            return Path(os.environ[GIVEN], "etcd").resolve()
        return cache.get(parts.parts(log) if suite == SUITE else parts.etcd(suite)) / "root/usr/bin/etcd"

    return path


@pytest.fixture(scope="session")
def authority() -> certificates.Identity:
    return certificates.authority("etcd-ca")


@dataclass(frozen=True)
class EtcdKind:
    """Which etcd a test uses.

    Attributes:
        suite: the Debian release.
        strict: whether etcd itself refuses unsafe changes, as it does by default. Then it also refuses all changes for
            5 s after each start. Most tests disable this, so that only the module protects the quorum.
        heartbeat: the interval between heartbeats of the leader, in ms.
    """

    suite: str = DEFAULT
    strict: bool = False
    heartbeat: int = 50


@pytest.fixture
def local_etcd(
    program: Program, authority: certificates.Identity, request: pytest.FixtureRequest
) -> Iterator[LocalEtcd]:
    """A cluster without members yet. Its data is in memory, which is faster. Its parameter is an ``EtcdKind``."""
    folder = Path(tempfile.mkdtemp(dir="/dev/shm"))
    kind = getattr(request, "param", EtcdKind())
    etcd_processes = LocalEtcd(program(kind.suite), folder, authority, strict=kind.strict, heartbeat=kind.heartbeat)
    yield etcd_processes
    for name, member in etcd_processes.processes.items():  # pytest shows this only after a failure
        if member.should_run:
            log = (folder / f"{name}.log").read_text(errors="replace")
            print(name, "runs:" if member.runs else "has ended:", log[-1500:])
    etcd_processes.end()
