# SPDX-License-Identifier: GPL-3.0-or-later
"""Unmodified Debian programs for the images and the mirror."""

from __future__ import annotations

from pathlib import Path

from .. import chroot, packages
from ..cache import Artifact

PACKAGES = (
    "etcd-server",
    "etcd-client",
    "busybox-static",
    "iptables",
    "conntrack",
    "nftables",
    "ipset",
    "kmod",
    "netbase",
    "containernetworking-plugins",
)
PINNED = {"busybox": "trixie"}
"""Debian 12's busybox crashes at `wget -T`."""


def parts(log: Path) -> Artifact:
    """The files of the packages and their dependencies, in root/. The build unpacks them and does not install them."""

    def build(target: Path, log: Path) -> None:
        chroot.make(target / "root", log, "extract", PACKAGES, pinned=PINNED)
        # The absolute link would give the images this machine's loader, which fails with another release's libc.
        loader = target / "root/lib64/ld-linux-x86-64.so.2"
        loader.unlink()
        loader.symlink_to(f"../lib/x86_64-linux-gnu/{loader.name}")

    ingredients = {**packages.candidates(PACKAGES, log), **PINNED}
    return Artifact("parts", "etcd, busybox, iptables and network plugins", build, ingredients)


def etcd(suite: str) -> Artifact:
    """The etcd of another Debian release with its libraries. This machine's apt cannot look up its version."""

    def build(target: Path, log: Path) -> None:
        chroot.make(target / "root", log, "extract", ["etcd-server", "etcd-client"], suite=suite)

    sources = "\n".join(packages.debian_sources(suite))
    return Artifact(f"etcd-{suite}", f"etcd of Debian's {suite}", build, {"sources": sources, "with": "etcd-client"})
