# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds everything that hosts need before they boot, with independent parts in parallel."""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import packages, releases
from .artifacts import disk, docker, helm, images, kubernetes, mirror, parts, vagrant_box
from .artifacts.base import PACKAGES, base
from .cache import Cache
from .errors import LabError
from .releases import Release
from .settings import SUITE
from .variables import variables

ARCHITECTURE = "x86_64"


@dataclass(frozen=True)
class Build:
    """The folders of all build results."""

    bases: Mapping[str, Path]
    """By Debian release."""
    stores: Mapping[str, Path]
    """Image stores, by folder of /var/lib."""
    mirror: Path
    variables: Mapping[str, Any]
    """The inventory variables for this version of Kubernetes."""


def choose(cache: Cache, log: Path, folders: str | None, version: str | None) -> list[Release]:
    """Return the available versions of Kubernetes, the selected one first. See ``releases.choose``."""
    log.unlink(missing_ok=True)
    packages.install_missing(log)
    known = {*PACKAGES, *kubernetes.COMPILER, kubernetes.BINARY_PACKAGE, *parts.PACKAGES, *docker.PACKAGES}
    packages.candidates(known, log)
    if os.uname().machine != ARCHITECTURE:
        raise LabError(
            "this machine's architecture",
            found=os.uname().machine,
            expected=f"{ARCHITECTURE}, the only one that the lab has Kubernetes for",
        )
    return releases.choose(cache, log, folders, version)


def build(cache: Cache, log: Path, offered: Sequence[Release], suites: Collection[str] = (SUITE,)) -> Build:
    """Return everything that hosts with these Debian releases need. Build what the cache does not have."""
    roots = {suite: base(log, suite) for suite in {SUITE, *suites}}
    first = [*(release.programs for release in offered), *roots.values(), parts.parts(log), helm.helm()]
    with ThreadPoolExecutor(len(first)) as pool:
        for work in [pool.submit(cache.get, artifact) for artifact in first]:
            work.result()
    stores = {"containerd": images.store(cache, log, roots[SUITE], offered)}
    if all(release.runs_on_docker for release in offered):
        stores["docker"] = docker.store(cache, log, offered)
    return Build(
        {suite: cache.get(root) / "root" for suite, root in roots.items()},
        {name: cache.get(store) / name for name, store in stores.items()},
        cache.get(mirror.mirror(cache, log, offered)),
        variables(cache, offered),
    )


def build_disk(cache: Cache, log: Path) -> Path:
    """Return the folder of the virtual machine's disk. Build it if the cache does not have it."""
    packages.install_missing(log, packages.VIRTUAL_TOOLS)
    if os.uname().machine != ARCHITECTURE:
        raise LabError("this machine's architecture", found=os.uname().machine, expected=ARCHITECTURE)
    return cache.get(disk.disk(log))


def build_vagrant_box(cache: Cache, log: Path) -> Path:
    """Return the file of a box for Vagrant. Build it if the cache does not have it."""
    packages.install_missing(log, packages.VAGRANT_TOOLS)
    return cache.get(vagrant_box.box(log)) / "debian.box"
