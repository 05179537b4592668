# SPDX-License-Identifier: GPL-3.0-or-later
"""Creates root file systems of Debian, and runs commands in them."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from . import packages, shell
from .settings import SUITE

MACHINE_CERTIFICATES = Path("/usr/local/share/ca-certificates")
"""CAs that an administrator has added to this machine. A mirror may need them."""

TRUST_MACHINE_CERTIFICATES = (
    f'[ ! -d {MACHINE_CERTIFICATES} ] || cp --recursive {MACHINE_CERTIFICATES}/. "$1{MACHINE_CERTIFICATES}/"',
    'chroot "$1" update-ca-certificates',
)
"""Hooks for make() that add these CAs to the new root."""

_ENVIRONMENT = ("HOME=/root", "LANG=C.UTF-8", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")

_PREFERENCES = """\
Package: *
Pin: release n={release}*
Pin-Priority: -1

Package: src:{package}
Pin: release n={release}*
Pin-Priority: 1001"""


def make(
    root: Path,
    log: Path,
    variant: str,
    include: Iterable[str],
    hooks: Sequence[str] = (),
    *,
    keep_lists: bool = False,
    suite: str = SUITE,
    pinned: Mapping[str, str] | None = None,
) -> None:
    """Install Debian into root, from this machine's package sources, or from mmdebstrap's default.

    hooks: shell commands that run at the end, with root as $1. keep_lists: whether to keep apt's package lists.
    pinned: source packages from another Debian release, also in later upgrades.
    """
    command = ["mmdebstrap", "--mode=root", f"--variant={variant}", f"--include={','.join(include)}"]
    command += [f"--aptopt={line.rstrip(';')}" for line in packages.apt_settings().splitlines()]
    command += [f"--customize-hook={hook}" for hook in hooks]
    command += ["--skip=cleanup/apt/lists"] if keep_lists else []
    if suite != SUITE:
        # On an old copy of a mirror, the package lists of the other release may have expired.
        command += ['--aptopt=Acquire::Check-Valid-Until "false"']
    sources = packages.debian_sources(suite)
    for package, release in (pinned or {}).items():
        preferences = _PREFERENCES.format(package=package, release=release)
        command += [f'--setup-hook=echo {shlex.quote(preferences)} > "$1/etc/apt/preferences.d/{package}"']
        sources = [*sources, *packages.debian_sources(release)]
    shell.run([*shell.CONTAINED, *command, suite, root, *sources], log)


def run(
    root: Path,
    script: str,
    log: Path,
    *,
    read_only: bool = False,
    writable: Mapping[str, Path] | None = None,
    readable: Mapping[str, Path] | None = None,
    overlaid: Mapping[str, Path] | None = None,
    variables: Mapping[str, str] | None = None,
) -> None:
    """Run a bash script in root. Afterwards, all its mounts and processes are gone.

    read_only: whether root is read-only. /run is always a new empty file system.
    writable, readable: files and folders of this machine, by their mount points in root.
    overlaid: by path in root, the folder on this machine that receives the changes.
    """
    mounts: list[list[str | Path]] = []

    def mount(place: str, *words: str | Path) -> None:
        mounts.append(["mount", *words, f"{root}{place}"])

    if read_only:
        mount("", "--bind", root)
        mount("", "--options", "remount,bind,ro")
    mount("/proc", "--types", "proc", "proc")
    mount("/run", "--types", "tmpfs", "--options", "mode=755", "tmpfs")
    for place in ("/dev", "/sys"):
        mount(place, "--rbind", place)
    for place, source in (writable or {}).items():
        mount(place, "--bind", source)
    for place, source in (readable or {}).items():
        mount(place, "--bind", "--options", "ro", source)
    for place, scratch in (overlaid or {}).items():
        layers = {"lowerdir": f"{root}{place}", "upperdir": scratch / "changes", "workdir": scratch / "work"}
        for folder in ("changes", "work"):
            (scratch / folder).mkdir(parents=True)
        mount(place, "--types", "overlay", "--options", ",".join(f"{k}={v}" for k, v in layers.items()), "overlay")

    environment = [*_ENVIRONMENT, *(f"{name}={value}" for name, value in (variables or {}).items())]
    inside = [
        "env",
        "--ignore-environment",
        *environment,
        "chroot",
        root,
        "/bin/bash",
        "-euxo",
        "pipefail",
        "-c",
        script,
    ]
    steps = [shlex.join(map(str, words)) for words in [*mounts, ["exec", *inside]]]
    shell.run([*shell.CONTAINED, "/bin/sh", "-ec", "\n".join(steps)], log)
