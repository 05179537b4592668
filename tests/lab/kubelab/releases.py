# SPDX-License-Identifier: GPL-3.0-or-later
"""The versions of Kubernetes in the lab, and the sources of their programs."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from . import packages, progress, shell, upstream
from .artifacts import kubernetes
from .artifacts.kubernetes import PROGRAMS, list_images
from .cache import Artifact, Cache
from .errors import LabError, UsageError

OPTIONAL_PROGRAMS = ("etcd", "etcdctl", "etcdutl", "coredns", "crictl")
"""More programs in a folder. Without etcd, the images have Debian's. Without coredns, there is no cluster DNS."""

OTHER_ETCD = "etcd-v*"
"""Other releases of etcd in a folder, such as etcd-v3.5.26. An upgrade may need one before the next minor version."""

_KIND = "programs-"


@dataclass(frozen=True)
class Release:
    """One version of Kubernetes.

    Attributes:
        version: without a leading v.
        programs: the artefact with its programs in bin/.
    """

    version: str
    programs: Artifact

    @property
    def minor(self) -> int:
        return order(self.version)[1]

    @property
    def runs_on_docker(self) -> bool:
        """Whether the kubelet supports Docker. Only versions before 1.24 do."""
        return self.minor < 24


def order(version: str) -> tuple[int, ...]:
    """The numbers of a version, to sort versions."""
    return tuple(int(number) for number in re.findall(r"\d+", version)[:3])


def choose(cache: Cache, log: Path, folders: str | None, wanted: str | None) -> list[Release]:
    """Return the available versions. The first one is the initial version of clusters.

    Args:
        folders: folders with programs, separated by colons, as in KUBERNETES_PROGRAMS.
        wanted: the initial version of clusters, as in KUBERNETES_VERSION. The default is the newest one.

    Raises:
        UsageError: a folder lacks a program, or no folder has the version.
        LabError: the version is in no folder, and the lab can neither download nor build it.
    """
    wanted = wanted.removeprefix("v") if wanted else None
    if folders and folders.strip(":"):
        offered = [of_folder(cache, Path(folder).absolute(), log) for folder in folders.split(":") if folder]
        return _ordered(offered, wanted, f"in {folders}")
    stored = [of_folder(cache, place / "bin", log) for place in _stored(cache, wanted)]
    if stored:
        return _ordered(stored, wanted, f"the newest in {cache.root}")[:1]
    if wanted == kubernetes.DEBIAN_VERSION:
        return _ordered([_of_debian(cache, log)], wanted, "built from Debian's source package")
    found = upstream.newest(wanted)
    if found:
        with upstream.downloaded(found, cache.root) as folder:
            release = of_folder(cache, folder, log)
            cache.get(release.programs)
        return _ordered([release], wanted, "downloaded from upstream")
    if wanted:
        raise LabError(
            f"Kubernetes {wanted}",
            found=f"not in {cache.root}, and upstream's download server does not answer",
            expected=f"a folder with its programs, or {kubernetes.DEBIAN_VERSION}, which Debian's source package has",
            do="set KUBERNETES_PROGRAMS to that folder",
        )
    reason = "built from Debian's source package, because upstream's download server does not answer"
    return _ordered([_of_debian(cache, log)], wanted, reason)


def _ordered(offered: Sequence[Release], wanted: str | None, reason: str) -> list[Release]:
    newest_first = sorted(offered, key=lambda release: order(release.version), reverse=True)
    chosen = [release for release in newest_first if release.version == wanted] if wanted else newest_first
    if not chosen:
        found = " ".join(release.version for release in newest_first)
        raise UsageError("KUBERNETES_VERSION", found=wanted or "", expected=f"one of {found}")
    progress.say(f"Kubernetes {chosen[0].version}, {reason}")
    return [chosen[0], *(release for release in newest_first if release is not chosen[0])]


def _stored(cache: Cache, wanted: str | None) -> list[Path]:
    """The cached programs of the wanted version, or else of the newest one."""
    found = {}
    for place in sorted(cache.root.glob(f"{_KIND}*"), key=lambda place: place.stat().st_mtime):
        found[place.name.removeprefix(_KIND).rpartition("-")[0]] = place
    version = wanted or max(found, key=order, default="")
    return [found[version]] if version in found else []


def _of_debian(cache: Cache, log: Path) -> Release:
    return Release(kubernetes.DEBIAN_VERSION, kubernetes.binaries(cache, log))


def of_folder(cache: Cache, folder: Path, log: Path) -> Release:
    """The release of the programs in a folder. The cache gets a copy of them."""
    _require(folder, PROGRAMS)
    version = shell.output([folder / "kubeadm", "version", "--output=short"]).strip().removeprefix("v")
    if not _suits(packages.candidates(["etcd-server"], log)["etcd-server"], list_images(folder, version)):
        _require(folder, ["etcd"])
    files = [folder / name for name in (*PROGRAMS, *OPTIONAL_PROGRAMS) if (folder / name).is_file()]
    files += sorted(folder.glob(OTHER_ETCD))
    if not (folder / "crictl").is_file():  # the collection always installs it
        files.append(cache.get(kubernetes.client(cache, log)) / "bin" / "crictl")

    def build(target: Path, log: Path) -> None:
        (target / "bin").mkdir()
        for file in files:
            shutil.copy2(file, target / "bin" / file.name)

    states = {file.name: f"{file.stat().st_size} {file.stat().st_mtime_ns}" for file in files}
    return Release(version, Artifact(f"{_KIND}{version}", f"copy {folder}", build, states))


def _require(folder: Path, programs: Sequence[str]) -> None:
    if missing := [name for name in programs if not os.access(folder / name, os.X_OK)]:
        raise UsageError(
            f"KUBERNETES_PROGRAMS, {folder}",
            found=f"no {', no '.join(missing)}",
            expected=f"a folder with {', '.join(PROGRAMS)}, and etcd and coredns where this version needs them",
            do="add the programs, or make them executable with chmod +x",
        )


def _suits(debian: str, images: Sequence[str]) -> bool:
    """Whether Debian's etcd has the minor version that this kubeadm expects. Otherwise, its flags may differ."""
    tag = next(image.rpartition(":")[2] for image in images if "/etcd:" in image)
    return order(tag)[:2] == order(debian)[:2]
