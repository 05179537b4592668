# SPDX-License-Identifier: GPL-3.0-or-later
"""Gets Kubernetes and CoreDNS from the channel conda-forge with micromamba, and etcd from Debian."""

from __future__ import annotations

import contextlib
import json
import shutil
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import progress, shell
from .artifacts import parts
from .artifacts.kubernetes import PROGRAMS, list_images
from .cache import Cache

PROGRAM = "micromamba"
CHANNEL = "conda-forge"
ETCD_SUITE = "forky"
"""Debian testing has etcd 3.5.30. Debian 13 has 3.5.16, which kubeadm 1.34 refuses as an external etcd."""

_OPTIONS = ("--override-channels", "--channel", CHANNEL)


def usable() -> bool:
    return shutil.which(PROGRAM) is not None


def versions() -> list[str]:
    """The versions of Kubernetes in the channel."""
    answer = json.loads(shell.output([PROGRAM, "search", *_OPTIONS, "--json", "kubernetes-server"]))
    return sorted({package["version"] for package in answer["result"]["pkgs"]})


def create(folder: Path, packages: list[str], log: Path) -> Path:
    """Install packages below a folder, and return their prefix."""
    # With its own root, micromamba leaves no packages behind. The programs need no library of the channel.
    command: list[str | Path] = [PROGRAM, "create", "--yes", "--root-prefix", folder / "root"]
    shell.run([*command, "--prefix", folder / "prefix", *_OPTIONS, "--no-deps", *packages], log)
    return folder / "prefix"


@contextlib.contextmanager
def installed(version: str, cache: Cache, log: Path) -> Iterator[Path]:
    """A temporary folder with the programs of a version, and with CoreDNS and etcd."""
    cache.root.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".download-", dir=cache.root) as scratch:
        folder = Path(scratch)
        wanted = [f"kubernetes-{part}=={version}" for part in ("server", "node", "client")]
        with ThreadPoolExecutor(1) as pool:
            etcd = pool.submit(cache.get, parts.etcd(ETCD_SUITE))
            with progress.step(f"install Kubernetes {version} from {CHANNEL}"):
                prefix = create(folder, [*wanted, "coredns"], log)
        # The channel's CoreDNS reads EndpointSlices, which kubeadm 1.20 does not allow it to.
        for name in PROGRAMS if version.startswith("1.20.") else (*PROGRAMS, "coredns"):
            (prefix / "bin" / name).rename(folder / name)
        # Without an etcd in the folder, the images get etcd 3.4 of the lab's own Debian release.
        if not any("/etcd:3.4." in image for image in list_images(folder, version)):
            for name in ("etcd", "etcdctl", "etcdutl"):
                shutil.copy2(etcd.result() / "root/usr/bin" / name, folder / name)
        yield folder
