# SPDX-License-Identifier: GPL-3.0-or-later
"""The root file system that every host starts from. It is Debian with a container runtime, like a cloud image."""

from __future__ import annotations

import functools
import shlex
import shutil
from pathlib import Path

from .. import chroot, packages
from ..cache import Artifact
from ..settings import LAB_SOURCES, SUITE

ROOTFS = LAB_SOURCES / "rootfs"
"""Files that the build copies over the Debian files."""

PACKAGES = (
    "systemd-sysv",
    "dbus",
    "openssh-server",
    "sudo",
    "python3",
    "python3-apt",
    "ca-certificates",
    "curl",
    "openssl",
    "iproute2",
    "iptables",
    "ebtables",
    "arptables",
    "iputils-ping",
    "conntrack",
    "ethtool",
    "socat",
    "kmod",
    "procps",
    "containerd",
    "runc",
)
"""The list omits packages that the collection installs (haproxy, keepalived, python3-cryptography, Kubernetes)."""

TO_COME = ("haproxy", "keepalived", "python3-cryptography", "docker.io", "docker-cli")
"""Packages that hosts may install later. apt on a host finds other packages only after an update of its lists."""

PINNED = {"forky": {"systemd": "trixie"}}
"""For each release, the source packages that come from another release. systemd 258 and later need cgroup v2."""

TRIM_LISTS = Path(__file__).with_name("trim_lists")

IDLE_UNITS = (
    "apt-daily.timer",
    "apt-daily.service",
    "apt-daily-upgrade.timer",
    "apt-daily-upgrade.service",
    "dpkg-db-backup.timer",
    "e2scrub_all.timer",
    "e2scrub_reap.service",
    "fstrim.timer",
    "systemd-tmpfiles-clean.timer",
    "dev-hugepages.mount",
    "sys-kernel-debug.mount",
    "sys-kernel-tracing.mount",
    "console-getty.service",
    "getty.target",
    "systemd-logind.service",
    "systemd-networkd.service",
    "systemd-networkd.socket",
    "systemd-udevd.service",
    "systemd-udev-trigger.service",
    "systemd-pcrphase.service",
    "systemd-pcrphase-sysinit.service",
)
"""Units that a host without a console, disks or firmware does not need. Each costs every host memory or boot time."""


def base(log: Path, suite: str = SUITE) -> Artifact:
    """Debian with PACKAGES, in root/. This machine's apt cannot look up their versions in another release."""
    certificates = {path.name: path.read_text() for path in sorted(chroot.MACHINE_CERTIFICATES.glob("**/*.crt"))}
    files = sorted(path for path in ROOTFS.rglob("*") if path.is_file())
    ingredients = {
        **(packages.candidates(PACKAGES, log) if suite == SUITE else dict.fromkeys(PACKAGES, suite)),
        **certificates,
        "sources": "\n".join(packages.debian_sources(suite)),
        "apt": packages.apt_settings(),
    }
    kind, name = ("base", "Debian") if suite == SUITE else (f"base-{suite}", f"Debian's {suite}")
    build = functools.partial(_build, suite=suite)
    return Artifact(kind, f"{name} for the hosts", build, ingredients, (Path(__file__), TRIM_LISTS, *files))


def _build(target: Path, log: Path, *, suite: str) -> None:
    root = target / "root"
    files = shlex.quote(str(ROOTFS))
    hooks = [
        f'tar --create --directory={files} --owner=root --group=root . | tar --extract --directory="$1"',
        *chroot.TRUST_MACHINE_CERTIFICATES,
        f'chroot "$1" systemctl mask {" ".join(IDLE_UNITS)}',
        'chroot "$1" systemctl enable lab-mounts.service lab-network.service',
        # Each host has its own version of these files.
        'rm -f "$1"/etc/ssh/ssh_host_* "$1/etc/hostname" "$1/etc/resolv.conf"',
        'rm -f "$1"/etc/machine-id "$1"/var/lib/dbus/machine-id && touch "$1/etc/machine-id"',
        f'{shlex.quote(str(TRIM_LISTS))} "$1" {" ".join(TO_COME)}',
    ]
    chroot.make(root, log, "minbase", PACKAGES, hooks, keep_lists=True, suite=suite, pinned=PINNED.get(suite))
    shutil.rmtree(root / "var/lib/containerd", ignore_errors=True)
    for place in ("var/lib/containerd", "var/lib/docker", "var/lib/kubelet", "var/lib/etcd"):
        (root / place).mkdir(mode=0o700)
