# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads Kubernetes, etcd and CoreDNS, and verifies their checksums."""

from __future__ import annotations

import contextlib
import hashlib
import io
import tarfile
import tempfile
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from . import progress
from .artifacts.kubernetes import PROGRAMS, list_images
from .errors import LabError

NEWEST_TESTED = "1.36"
"""The minor version that the lab downloads by default."""

ETCD_BEFORE_UPGRADE = "v3.5.26"
"""An upgrade to etcd 3.6 first restarts the members with this release. Hosts cannot pull its image."""

TIMEOUT = 5
"""Seconds to wait for an answer of a server."""


@dataclass(frozen=True)
class Servers:
    """The URLs of the download servers."""

    kubernetes: str = "https://dl.k8s.io/release"
    etcd: str = "https://github.com/etcd-io/etcd/releases/download"
    coredns: str = "https://github.com/coredns/coredns/releases/download"
    crictl: str = "https://github.com/kubernetes-sigs/cri-tools/releases/download"
    helm: str = "https://get.helm.sh"


def newest(wanted: str | None = None, servers: Servers | None = None) -> str | None:
    """Return the wanted version, or the newest release of a minor version. None if the server does not answer."""
    wanted = wanted or NEWEST_TESTED
    exact = wanted.count(".") > 1
    name = f"v{wanted}/bin/linux/amd64/kubeadm.sha256" if exact else f"stable-{wanted}.txt"
    try:
        text = _read(f"{(servers or Servers()).kubernetes}/{name}").decode()
    except LabError:
        return None
    return wanted if exact else text.strip().removeprefix("v")


@contextlib.contextmanager
def downloaded(version: str, parent: Path, servers: Servers | None = None) -> Iterator[Path]:
    """A temporary folder in ``parent`` with the programs of a version, and with its etcd, CoreDNS and crictl.

    Raises:
        LabError: a download fails or has another checksum.
    """
    servers = servers or Servers()
    parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".download-", dir=parent) as scratch:
        folder = Path(scratch)
        with progress.step(f"download Kubernetes {version}"), ThreadPoolExecutor(4) as pool:
            base = f"{servers.kubernetes}/v{version}/bin/linux/amd64"
            for done in [pool.submit(_program, f"{base}/{name}", folder / name) for name in PROGRAMS]:
                done.result()
            images = (image.rpartition("/")[2].partition(":") for image in list_images(folder, version))
            tags = {name: tag for name, _colon, tag in images}
            etcd = f"v{tags['etcd'].partition('-')[0]}"
            if etcd.startswith("v3.5."):
                _etcd(servers, ETCD_BEFORE_UPGRADE, folder, ("etcd",))
                (folder / "etcd").rename(folder / f"etcd-{ETCD_BEFORE_UPGRADE}")
            _etcd(servers, etcd, folder, ("etcd", "etcdctl", "etcdutl"))
            dns = tags["coredns"]
            archive = f"{servers.coredns}/{dns}/coredns_{dns.removeprefix('v')}_linux_amd64.tgz"
            _members(archive, f"{archive}.sha256", folder, ("coredns",))
            tools = f"v{version.rpartition('.')[0]}.0"
            archive = f"{servers.crictl}/{tools}/crictl-{tools}-linux-amd64.tar.gz"
            _members(archive, f"{archive}.sha256", folder, ("crictl",))
        yield folder


def helm(archive: str, folder: Path) -> None:
    """Put Helm from the archive with this name into a folder."""
    _members(f"{Servers().helm}/{archive}", f"{Servers().helm}/{archive}.sha256sum", folder, ("helm",))


def _etcd(servers: Servers, tag: str, folder: Path, names: tuple[str, ...]) -> None:
    _members(f"{servers.etcd}/{tag}/etcd-{tag}-linux-amd64.tar.gz", f"{servers.etcd}/{tag}/SHA256SUMS", folder, names)


def _program(url: str, target: Path) -> None:
    target.write_bytes(_verified(url, f"{url}.sha256"))
    target.chmod(0o755)


def _members(url: str, sums: str, folder: Path, names: tuple[str, ...]) -> None:
    """Unpack these programs from an archive."""
    with tarfile.open(fileobj=io.BytesIO(_verified(url, sums))) as archive:
        for member in archive.getmembers():
            name = Path(member.name).name
            if name in names and (content := archive.extractfile(member)):
                (folder / name).write_bytes(content.read())
                (folder / name).chmod(0o755)


def _verified(url: str, sums: str) -> bytes:
    """Download a file, and verify it with a file of SHA-256 checksums."""
    file = url.rpartition("/")[2]
    lines = [line.split() for line in _read(sums).decode().splitlines()]
    digest = next((line[0] for line in lines if line[1:] in ([], [file])), "no checksum")
    content = _read(url)
    if (found := hashlib.sha256(content).hexdigest()) != digest:
        raise LabError(url, found=f"SHA-256 {found}", expected=digest, do="run the command again")
    return content


def _read(url: str) -> bytes:
    try:
        with urllib.request.urlopen(url, timeout=TIMEOUT) as answer:
            return answer.read()
    except OSError as error:
        raise LabError(url, found=str(error), expected="a download", do="run the command again") from error
