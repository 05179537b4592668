# SPDX-License-Identifier: GPL-3.0-or-later
"""The versions of Kubernetes in the lab, and the sources of their programs."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Iterable, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path

from . import conda, progress, shell, upstream
from .artifacts import kubernetes
from .artifacts.kubernetes import PROGRAMS, list_images
from .cache import Artifact, Cache
from .errors import LabError, UsageError
from .settings import ETCD_VERSION

OPTIONAL_PROGRAMS = ("etcd", "etcdctl", "etcdutl", "coredns", "crictl")
"""More programs in a folder. Without etcd, the images have Debian's. Without coredns, there is no cluster DNS."""

OTHER_ETCD = "etcd-v*"
"""Other releases of etcd in a folder, such as etcd-v3.5.26. An upgrade may need one before the next minor version."""

OLDEST_DEFAULT = (1, 34)
"""An older version in the cache does not become the default."""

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
        wanted: versions such as 1.34 or 1.34.3, separated by colons, as in KUBERNETES_VERSION. The first one is the
            initial version of clusters. The default is the newest one.

    Raises:
        UsageError: a version has another form, a folder lacks a program, or no folder has the version.
        LabError: the version is in no folder, and the lab can neither download nor build it.
    """
    versions = [one.strip().removeprefix("v") for one in (wanted or "").split(":") if one.strip()]
    if not all(re.fullmatch(r"1\.\d+(\.\d+\S*)?", one) and order(one) >= (1, 20) for one in versions):
        expected = "1.20 or later, in the form 1.34 or 1.34.3, or several versions as in 1.33:1.34"
        raise UsageError("KUBERNETES_VERSION", found=wanted or "", expected=expected)
    if folders and folders.strip(":"):
        offered = [of_folder(cache, Path(folder).absolute(), log) for folder in folders.split(":") if folder]
        first = _newest([release.version for release in offered], versions[0] if versions else None)
        if not first:
            found = " ".join(release.version for release in offered)
            raise UsageError("KUBERNETES_VERSION", found=wanted or "", expected=f"one of {found}")
        progress.say(f"Kubernetes {first}, in {folders}")
    else:
        offered = [_find(cache, log, one) for one in versions] or [_find(cache, log, None)]
        first = offered[0].version
    distinct = {release.version: release for release in offered}.values()
    return sorted(distinct, key=lambda release: (release.version == first, order(release.version)), reverse=True)


def _newest(versions: Iterable[str], wanted: str | None) -> str | None:
    """The newest of these versions that is the wanted one, or one of its patch releases."""
    return max((one for one in versions if not wanted or f"{one}.".startswith(f"{wanted}.")), key=order, default=None)


def _find(cache: Cache, log: Path, wanted: str | None) -> Release:
    """A release from the first source that has it. Print the source, and why the lab uses it."""

    def cached(source: AbstractContextManager[Path], reason: str) -> Release:
        with source as folder:
            version = _version(folder)
            cache.get(of_folder(cache, folder, log).programs)
        progress.say(f"Kubernetes {version}, {reason}")
        return of_folder(cache, _stored(cache)[version] / "bin", log)

    stored = _stored(cache)
    version = _newest(stored, wanted)
    if version and (wanted or order(version) >= OLDEST_DEFAULT):
        progress.say(f"Kubernetes {version}, from the cache in {cache.root}")
        return of_folder(cache, stored[version] / "bin", log)
    if wanted == kubernetes.DEBIAN_VERSION:
        return _of_debian(cache, log, "KUBERNETES_VERSION has its version")
    if version := upstream.newest(wanted):
        return cached(upstream.downloaded(version, cache.root), "from upstream's download server")
    why = "upstream's download server does not " + ("answer or lacks this version" if wanted else "answer")
    if conda.usable():
        listed = [one for one in conda.versions() if order(one) >= (1, 20)]
        if version := _newest(listed, wanted):
            return cached(conda.installed(version, cache, log), f"from {conda.CHANNEL}, because {why}")
        why += f", and {conda.CHANNEL} has only {' '.join(sorted(listed, key=order))}"
    else:
        why += f", and {conda.PROGRAM} is not on the PATH"
    if _newest([kubernetes.DEBIAN_VERSION], wanted):
        return _of_debian(cache, log, why)
    raise LabError(
        f"Kubernetes {wanted}",
        found=f"not in {cache.root}; {why}",
        expected=f"a version of one of these sources, or {kubernetes.DEBIAN_VERSION} of Debian's source package",
        do="choose another version, or set KUBERNETES_PROGRAMS to a folder with its programs",
    )


def _stored(cache: Cache) -> dict[str, Path]:
    """By version, the cached programs that were added last."""
    places = sorted(cache.root.glob(f"{_KIND}*"), key=lambda place: place.stat().st_mtime)
    return {place.name.removeprefix(_KIND).rpartition("-")[0]: place for place in places}


def _version(folder: Path) -> str:
    return shell.output([folder / "kubeadm", "version", "--output=short"]).strip().removeprefix("v")


def etcd_tag(cache: Cache, offered: Sequence[Release]) -> str:
    """The value for ``etcd.local.imageTag`` if a release has another minor version of etcd than its kubeadm expects.

    kubeadm chooses the flags of etcd by this tag. Empty if all releases can use kubeadm's own tags.
    """
    for release in offered:
        programs = cache.get(release.programs) / "bin"
        if (programs / "etcd").exists():
            version = ".".join(map(str, order(shell.output([programs / "etcd", "--version"]))))
            if not _suits(version, list_images(programs, release.version)):
                return f"{version}-0"
    return ""


def _of_debian(cache: Cache, log: Path, why: str) -> Release:
    progress.say(f"Kubernetes {kubernetes.DEBIAN_VERSION} without DNS, from Debian's source package, because {why}")
    return Release(kubernetes.DEBIAN_VERSION, kubernetes.binaries(cache, log))


def of_folder(cache: Cache, folder: Path, log: Path) -> Release:
    """The release of the programs in a folder. The cache gets a copy of them."""
    _require(folder, PROGRAMS)
    version = _version(folder)
    if not _suits(ETCD_VERSION, list_images(folder, version)):
        _require(folder, ["etcd"])
    files = [folder / name for name in (*PROGRAMS, *OPTIONAL_PROGRAMS) if (folder / name).is_file()]
    files += sorted(folder.glob(OTHER_ETCD))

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


def _suits(etcd: str, images: Sequence[str]) -> bool:
    """Whether this version of etcd has the minor version that this kubeadm expects. Otherwise, its flags may differ."""
    tag = next(image.rpartition(":")[2] for image in images if "/etcd:" in image)
    return order(tag)[:2] == order(etcd)[:2]
