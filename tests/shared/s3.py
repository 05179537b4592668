# SPDX-License-Identifier: GPL-3.0-or-later
"""A real S3 server with TLS and a private CA: rclone from conda-forge."""

from __future__ import annotations

import contextlib
import secrets
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from kubelab import conda
from kubelab.settings import cache_directory

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates


def _rclone() -> Path:
    """That of Debian is too old to serve S3."""
    path = cache_directory() / "rclone"
    if not path.exists():
        if not conda.usable():
            pytest.skip("rclone comes from conda-forge, which needs micromamba")
        path.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix=".download-", dir=path.parent) as scratch:
            (conda.create(Path(scratch), ["rclone"], Path(scratch, "log")) / "bin/rclone").rename(path)
    return path


class Server:
    """
    Attributes:
        settings: for ``cluster_backup.s3``, with characters that files, URLs and commands could misread.
        objects: the folder that has the objects below the prefix.
    """

    def __init__(self, folder: Path, address: str) -> None:
        with socket.create_server((address, 0)) as free:
            self._place = free.getsockname()
        ca = certificates.authority("s3-ca")
        ca.issue("s3", address=address).write(folder, "s3")
        self.settings = {
            "endpoint": "https://{}:{}".format(*self._place),
            "bucket": "backups",
            "prefix": "the lab/a+b&ü%20",
            "access_key": secrets.token_hex(10),
            "secret_key": f"{secrets.token_hex(10)}/+ $x%n'\\",
            "ca": ca.pem,
        }
        self._folder, self.objects = folder, folder / "data/backups" / self.settings["prefix"]
        (folder / "data/backups").mkdir(parents=True)

    def start(self, *more: str) -> None:
        folder, key = self._folder, "{access_key},{secret_key}".format(**self.settings)
        options = ["--addr={}:{}".format(*self._place), f"--auth-key={key}", "--config=/dev/null"]
        options.append("--dir-cache-time=100ms")  # tests change its files; with 0, it takes a whole processor
        files = [f"--cert={folder}/s3.crt", f"--key={folder}/s3.key", f"--log-file={folder}/s3.log"]
        self._process = subprocess.Popen([_rclone(), "serve", "s3", folder / "data", *options, *files, *more])
        assert wait.until(self._listens, 60)

    def _listens(self) -> bool:
        with socket.socket() as client:
            return client.connect_ex(self._place) == 0

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()

    @property
    def snapshots(self) -> list[Path]:
        return sorted(self.objects.glob("*/*.tar.age"))


@contextlib.contextmanager
def served(folder: Path, address: str = "127.0.0.1") -> Iterator[Server]:
    server = Server(folder, address)
    server.start()
    try:
        yield server
    finally:
        server.stop()
