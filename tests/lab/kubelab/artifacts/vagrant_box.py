# SPDX-License-Identifier: GPL-3.0-or-later
"""A box for Vagrant and libvirt: Debian 12, for machines with emulated processors."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

from .. import chroot, packages, shell
from ..cache import Artifact
from ..settings import LAB_SOURCES

VAGRANTFILE = LAB_SOURCES / "vagrant_box.rb"
"""The settings of all machines with this box."""

PUBLIC_KEY = Path("/usr/share/rubygems-integration/all/gems")
"""Debian's package has Vagrant's public key below this folder. Vagrant replaces it when it creates a machine."""

PACKAGES = (
    "linux-image-cloud-amd64",
    "initramfs-tools",
    "systemd-sysv",
    "dbus",
    "udev",
    "openssh-server",
    "sudo",
    "python3",
    "python3-apt",
    "ca-certificates",
    "curl",
    "iproute2",
    "ifupdown",
    "isc-dhcp-client",
    "kmod",
    "procps",
)

SIZE_GB = 10

_IDLE = ("ifupdown-pre.service", "e2scrub_reap.service", "systemd-logind.service", "apt-daily.timer")
"""Each of these units takes seconds during a boot on an emulated processor."""

_ACCOUNT = """\
chroot "$1" useradd --create-home --shell /bin/bash vagrant
echo 'vagrant ALL=(ALL) NOPASSWD: ALL' > "$1/etc/sudoers.d/vagrant"
mkdir --mode=700 "$1/home/vagrant/.ssh"
cp {key} "$1/home/vagrant/.ssh/authorized_keys"
chroot "$1" chown --recursive vagrant: /home/vagrant/.ssh"""

_SYSTEM = """\
chroot "$1" systemctl mask {idle}
printf 'auto lo eth0\\niface lo inet loopback\\niface eth0 inet dhcp\\n' > "$1/etc/network/interfaces"
printf '127.0.0.1 localhost\\n127.0.1.1 debian\\n' > "$1/etc/hosts"
echo debian > "$1/etc/hostname"
echo '/dev/vda / ext4 defaults 0 1' > "$1/etc/fstab"
rm -f "$1/var/lib/dbus/machine-id" "$1/etc/resolv.conf"
: > "$1/etc/machine-id" """


def box(log: Path) -> Artifact:
    """The box in debian.box."""
    ingredients = {**packages.candidates(PACKAGES, log), "sources": "\n".join(packages.debian_sources())}
    return Artifact("vagrant-box", "Debian for Vagrant", _build, ingredients, (Path(__file__), VAGRANTFILE))


def _build(target: Path, log: Path) -> None:
    root, disk, files = target / "root", target / "disk.raw", target / "box"
    files.mkdir()
    key = next(PUBLIC_KEY.glob("vagrant-*/keys/vagrant.pub"))
    hooks = [_ACCOUNT.format(key=key), _SYSTEM.format(idle=" ".join(_IDLE))]
    chroot.make(root, log, "minbase", PACKAGES, hooks, keep_lists=True)
    for name in ("vmlinuz", "initrd.img"):
        shutil.move(next((root / "boot").glob(f"{name}-*")), files / name)
    disk.touch()
    shell.run(["mke2fs", "-q", "-t", "ext4", "-d", root, disk, f"{SIZE_GB}G"], log)
    shutil.rmtree(root)
    shell.run(["qemu-img", "convert", "-c", "-O", "qcow2", disk, files / "box.img"], log)
    disk.unlink()
    metadata = {"provider": "libvirt", "format": "qcow2", "virtual_size": SIZE_GB}
    (files / "metadata.json").write_text(json.dumps(metadata))
    shutil.copy(VAGRANTFILE, files / "Vagrantfile")
    shell.run(["tar", "--create", "--file", target / "debian.box", "--directory", files, "."], log)
    shutil.rmtree(files)
