# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The folders whose content a node needs after its reboot."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import subprocess
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from .._common import constants
from .._common.files import read_text
from .._node import static_pods
from .._runtime import runtime_releases
from .._system import commands
from .mount_table import Mount, is_within

_IN_MEMORY = ("tmpfs", "ramfs", "devtmpfs", "proc", "sysfs", "cgroup", "cgroup2", "bpf", "debugfs", "tracefs")
_NOT_FOR_DATA = ("/proc", "/sys", "/dev", "/run")


@dataclass(frozen=True)
class Folder:
    """A folder without symbolic links.

    Attributes:
        depth: how many levels below it mounts count. Deeper ones are those of its program. None is no limit.
        is_cache: its content can be made again.
    """

    path: str
    depth: int | None = None
    is_cache: bool = False

    def depends_on(self, mount_point: str) -> bool:
        if is_within(self.path, mount_point):
            return True
        levels = mount_point.count("/") - self.path.count("/")
        return is_within(mount_point, self.path) and (self.depth is None or levels <= self.depth)


def of_cluster() -> list[Folder]:
    """Return the folders of etcd, kubeadm, the kubelet and the container runtime, with those of their programs."""
    plain = [constants.KUBERNETES, f"{constants.KUBERNETES}/pki", f"{constants.KUBELET}/pki", constants.SNAPSHOTS]
    if manifest := read_text(constants.ETCD_MANIFEST):
        data = static_pods.etcd_folder_of(manifest)
        plain += [data, f"{data}/member/wal", f"{data}/member/snap"]  # each can be a link to another disk
        if log := static_pods.flags_of(manifest).get("wal-dir"):
            plain.append(static_pods.host_path_of(manifest, log))
    folders = [
        *(Folder(os.path.realpath(path)) for path in plain),
        Folder(os.path.realpath(constants.KUBELET), depth=1),
        *(Folder(os.path.realpath(path), depth=1, is_cache=True) for path in _of_runtimes()),
        *(Folder(path, depth=0) for path in _of_programs()),
    ]
    return [folder for folder in folders if os.path.isdir(folder.path)]


def _of_programs() -> list[str]:
    folders = set()
    for program in ("kubelet", "containerd", "crio"):
        for pid, _flags in static_pods.processes(program):
            with contextlib.suppress(OSError):  # the process has ended
                folders.add(os.path.dirname(os.readlink(f"/proc/{pid}/exe")))
    return sorted(folders)


def _of_runtimes() -> list[str]:
    roots = ["/var/lib/containerd"]
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        configuration = commands.output(runtime_releases.containerd(), "config", "dump")
        roots = re.findall(r"""(?m)^root = ['"](/.*)['"]""", configuration) or roots
    return [*roots, "/var/lib/containers/storage"]


def of_pods(mounts: Sequence[Mount], known: Collection[Folder]) -> list[Folder]:
    """Return the other mount points of the host from which running pods have volumes, such as local disks."""
    volumes = _volumes_of_pods()
    system = {(mount.device, mount.root) for mount in mounts if mount.target == "/"}
    return [
        Folder(mount.target, depth=0)
        for mount in mounts
        if mount.fstype not in _IN_MEMORY
        and (mount.device, mount.root) not in system
        and not any(is_within(mount.target, folder) for folder in (*_NOT_FOR_DATA, *(one.path for one in known)))
        and any(device == mount.device and is_within(root, mount.root) for device, root in volumes)
    ]


def _volumes_of_pods() -> set[tuple[str, str]]:
    """Return the device and the root of each volume. A mount that a volume only contains is none; see proc(5)."""
    volumes = set()
    for process in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(OSError):  # the process has ended
            if "kubepods" in (read_text(f"{process}/cgroup") or ""):
                rows = [line.split() for line in (read_text(f"{process}/mountinfo") or "").splitlines()]
                roots = {row[0] for row in rows if row[4] == "/" and row[3] == "/" and "overlay" in row}
                volumes |= {(row[2], row[3]) for row in rows if row[1] in roots}
    return volumes
