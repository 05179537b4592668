# SPDX-License-Identifier: GPL-3.0-or-later
"""A tree of downloads with the upstream paths. Hosts download programs from it as they would from the internet."""

from __future__ import annotations

import hashlib
import shutil
import sys
import tarfile
from collections.abc import Sequence
from pathlib import Path

from .. import shell
from ..cache import Artifact, Cache
from ..releases import Release, order
from ..settings import CNI_VERSION, LAB_SOURCES
from . import apt_repository
from .helm import helm
from .parts import parts

PLATFORM = "linux-amd64"
OWN_CRICTL = LAB_SOURCES / "crictl.py"


def mirror(cache: Cache, log: Path, releases: Sequence[Release]) -> Artifact:
    """Downloads in release/, cri-tools/ and cni-plugins/, each with a .sha256 file. Packages are in core:/stable:/."""
    debian = parts(log)

    def build(target: Path, log: Path) -> None:
        shutil.copytree(cache.get(helm()) / "served", target, dirs_exist_ok=True)
        network = cache.get(debian) / "root/usr/lib/cni"
        plugins = target / "cni-plugins" / f"v{CNI_VERSION}" / f"cni-plugins-{PLATFORM}-v{CNI_VERSION}.tgz"
        _pack(plugins, {f"./{file.name}": file for file in sorted(network.iterdir())})
        _write_checksum(plugins, with_name=True)
        # ansible-test accepts only "python" in the first line of a script, and hosts have no such command.
        own = target / "crictl"
        own.write_text(f"#!/usr/bin/python3 -IS\n{OWN_CRICTL.read_text()}")
        own.chmod(0o755)
        series: dict[str, dict[tuple[str, str], apt_repository.Package]] = {}
        for release in sorted(releases, key=lambda release: order(release.version)):
            programs = cache.get(release.programs) / "bin"
            folder = target / "release" / f"v{release.version}" / "bin" / PLATFORM.replace("-", "/")
            folder.mkdir(parents=True)
            for name in ("kubeadm", "kubelet", "kubectl"):
                shutil.copy2(programs / name, folder / name)
                _write_checksum(folder / name)
            crictl = (programs / "crictl" if (programs / "crictl").exists() else own, crictl_version(programs))
            archive = target / "cri-tools" / f"v{crictl[1]}/crictl-v{crictl[1]}-{PLATFORM}.tar.gz"
            _pack(archive, {"crictl": crictl[0]})
            _write_checksum(archive)
            (target / "release" / f"stable-1.{release.minor}.txt").write_text(f"v{release.version}\n")
            packages = apt_repository.catalogue(release.version, folder, crictl, network, CNI_VERSION)
            offered = series.setdefault(release.version.rpartition(".")[0], {})
            offered.update({(package.name, package.version): package for package in packages})
        for minor, offered in series.items():
            apt_repository.write(target, minor, list(offered.values()), log)

    ingredients = {
        "programs": " ".join(sorted(release.programs.key for release in releases)),
        "parts": debian.key,
        "helm": helm().key,
    }
    recipe = (Path(__file__), Path(apt_repository.__file__), OWN_CRICTL)
    return Artifact("mirror", "the mirror's tree", build, ingredients, recipe)


def crictl_version(programs: Path) -> str:
    """The version that the CRI client of a release prints, or else the lab's own, without a leading v."""
    command = [programs / "crictl"] if (programs / "crictl").exists() else [sys.executable, OWN_CRICTL]
    return shell.output([*command, "--version"]).split()[-1].removeprefix("v")


def _pack(archive: Path, files: dict[str, Path]) -> None:
    archive.parent.mkdir(parents=True, exist_ok=True)
    with tarfile.open(archive, "w:gz", compresslevel=1) as tar:
        for name, file in files.items():
            tar.add(file.resolve(), name)


def _write_checksum(file: Path, *, with_name: bool = False) -> None:
    """Write the SHA-256 checksum next to the file, either alone or in the format of sha256sum."""
    with file.open("rb") as content:
        digest = hashlib.file_digest(content, "sha256").hexdigest()
    file.with_name(f"{file.name}.sha256").write_text(f"{digest}  {file.name}\n" if with_name else digest)
