# SPDX-License-Identifier: GPL-3.0-or-later
"""The boot disk of the virtual machine. It contains Debian with its own kernel, and the login keys."""

from __future__ import annotations

import shlex
import shutil
from pathlib import Path

from .. import chroot, packages, shell
from ..cache import Artifact
from ..settings import LAB_SOURCES, VIRTUAL_MACHINE
from ..ssh import make_key
from .base import IDLE_UNITS as IDLE_IN_CONTAINERS

FILES = LAB_SOURCES / "vmfs"
"""Files that the build copies over the Debian files."""

PACKAGES = (
    "linux-image-cloud-amd64",
    "systemd-sysv",
    "dbus",
    "udev",
    "openssh-server",
    "python3",
    "python3-apt",
    "curl",
    "iproute2",
    "iptables",
    "ebtables",
    "arptables",
    "conntrack",
    "ethtool",
    "socat",
    "kmod",
    "procps",
    "systemd-container",  # for the lab inside of it
)
"""The list includes the packages that preflight would install, because the machine cannot reach a package mirror."""

SIZE = "2G"
"""The size of the file system. Blocks that are never written use no disk space."""

_NEEDED = ("systemd-networkd", "systemd-udev", "getty.target")
_IDLE = (
    "getty@tty1.service",
    "modprobe@configfs.service",
    "modprobe@dm_mod.service",
    "modprobe@drm.service",
    "modprobe@efi_pstore.service",
    "modprobe@fuse.service",
    "modprobe@loop.service",
    "proc-sys-fs-binfmt_misc.automount",
    "serial-getty@ttyS0.service",
    "systemd-binfmt.service",
)
"""Each of these units takes seconds on an emulated processor."""


def disk(log: Path) -> Artifact:
    """The boot files (disk.raw and vmlinuz), and the files to log in as root (id_ed25519 and known_hosts)."""
    files = sorted(path for path in FILES.rglob("*") if path.is_file())
    ingredients = {**packages.candidates(PACKAGES, log), "sources": "\n".join(packages.debian_sources())}
    return Artifact("disk", "Debian for the virtual machine", _build, ingredients, (Path(__file__), *files))


def _build(target: Path, log: Path) -> None:
    root, files = target / "root", shlex.quote(str(FILES))
    idle = [unit for unit in IDLE_IN_CONTAINERS if not unit.startswith(_NEEDED)]
    hooks = [
        f'tar --create --directory={files} --owner=root --group=root . | tar --extract --directory="$1"',
        f'chroot "$1" systemctl mask {" ".join((*idle, *_IDLE))}',
        'chroot "$1" systemctl enable systemd-networkd.service',
        'rm -f "$1"/etc/ssh/ssh_host_* "$1"/var/lib/dbus/machine-id',
        ': > "$1/etc/machine-id"',
    ]
    chroot.make(root, log, "minbase", PACKAGES, hooks)
    _lay_keys(target, root)
    # ext4 and NVMe are built into Debian's cloud kernel, so it needs no initial RAM disk.
    kernel = next((root / "boot").glob("vmlinuz-*"))
    shutil.move(kernel, target / "vmlinuz")
    for remains in (root / "boot").glob("initrd.img-*"):
        remains.unlink()
    image = target / "disk.raw"
    with image.open("wb") as empty:
        empty.truncate(0)
    shell.run(["mke2fs", "-q", "-t", "ext4", "-d", root, image, SIZE], log)
    shutil.rmtree(root)


def _lay_keys(target: Path, root: Path) -> None:
    """Create a login key and the virtual machine's host key. Only root on this machine can read the login key."""
    make_key(target / "id_ed25519", "kubeadm-ha-lab")
    host_key = root / "etc/ssh/ssh_host_ed25519_key"
    make_key(host_key, VIRTUAL_MACHINE)
    proof = host_key.with_suffix(".pub").read_text()
    (target / "known_hosts").write_text(f"{VIRTUAL_MACHINE} {proof}")
    folder = root / "root/.ssh"
    folder.mkdir(mode=0o700, exist_ok=True)
    allowed = folder / "authorized_keys"
    allowed.write_text((target / "id_ed25519.pub").read_text())
    allowed.chmod(0o600)
