# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure what a node can use up while it stays Ready. ``machine_checks.check_disks`` has the space on its disks."""

from __future__ import annotations

import contextlib
import glob
import ipaddress
import os
import re
from collections.abc import Iterator

from .._common import constants
from .._common.files import read_text
from .._networks.leases import LEASES
from .._node import static_pods
from . import network

Use = tuple[str, int, int, str]
"""The subject, the used amount, the limit, and the advice."""

NEARLY = 0.9
_FOLDERS = ("/", "/run", constants.KUBELET, "/var/lib/containerd", "/var/lib/containers", constants.POD_LOGS)


def nearly_used_up() -> list[Use]:
    uses: list[Use] = []
    for measure in KINDS:
        with contextlib.suppress(OSError, ValueError, LookupError, TypeError):  # this kernel or network lacks it
            for use in measure():
                _subject, used, limit, _advice = use
                if used >= NEARLY * limit > 0:
                    uses.append(use)
    return uses


def _words(path: str) -> list[str]:
    return (read_text(path) or "").split()


def _sysctl_use(subject: str, used: int, name: str) -> Use:
    advice = f"Find the program that uses them, or raise the sysctl {name}."
    return subject, used, int(_words(f"/proc/sys/{name.replace('.', '/')}")[0]), advice


def _addresses() -> Iterator[Use]:
    """Yield the use of the pod subnets. The plugin host-local keeps one file for each address."""
    ranges = [{"subnet": subnet} for subnet in re.findall(r"SUBNET=(\S+)", read_text("/run/flannel/subnet.env") or "")]
    for ipam in (plugin.get("ipam", {}) for plugin in network.plugins()):
        candidates = (ipam, *(range_set[0] for range_set in ipam.get("ranges", ())))
        ranges += [candidate for candidate in candidates if "/" in candidate.get("subnet", "")]
    for folder in glob.glob(f"{LEASES}/*"):
        leases = [ipaddress.ip_address(name) for name in os.listdir(folder) if re.fullmatch(r"[0-9a-f.:]+", name)]
        for subnet in (ipaddress.ip_network(address_range["subnet"], strict=False) for address_range in ranges):
            advice = f"Delete the files in {folder} whose addresses no pod of this node has."
            yield (
                f"pod addresses in {subnet}",
                sum(lease in subnet for lease in leases),
                subnet.num_addresses - 3,
                advice,
            )


def _file_systems() -> Iterator[Use]:
    for folder in {os.stat(path).st_dev: path for path in reversed(_FOLDERS) if os.path.isdir(path)}.values():
        disk = os.statvfs(folder)
        yield (
            f"inodes of {folder}",
            disk.f_files - disk.f_ffree,
            disk.f_files,
            "Delete files. `du --inodes` finds them.",
        )
        if folder == "/run":
            used, size = (blocks * disk.f_frsize >> 10 for blocks in (disk.f_blocks - disk.f_bavail, disk.f_blocks))
            yield "KiB of /run", used, size, "The container runtime needs it for each pod. Delete files there."


def _memory() -> Iterator[Use]:
    sizes = {name: int(size) >> 10 for name, size in re.findall(r"(\w+): +(\d+)", read_text("/proc/meminfo") or "")}
    yield "MiB of memory", sizes["MemTotal"] - sizes["MemAvailable"], sizes["MemTotal"], "Move pods, or add memory."


def _processes() -> Iterator[Use]:
    for name in ("kernel.pid_max", "kernel.threads-max"):
        yield _sysctl_use("processes and threads", int(_words("/proc/loadavg")[3].partition("/")[2]), name)
    groups = ("kubepods*", *(f"system.slice/{name}.service" for name in ("kubelet", "containerd", "crio")))
    for pattern in (f"/sys/fs/cgroup/{version}{group}/pids.max" for version in ("", "pids/") for group in groups):
        for folder in map(os.path.dirname, glob.glob(pattern)):
            if (limit := _words(f"{folder}/pids.max")[0]) != "max":
                advice = "Find the pod that starts them, or raise TasksMax of this unit."
                yield (
                    f"tasks of {os.path.basename(folder)}",
                    int(_words(f"{folder}/pids.current")[0]),
                    int(limit),
                    advice,
                )


def _open_files() -> Iterator[Use]:
    yield _sysctl_use("open files", int(_words("/proc/sys/fs/file-nr")[0]), "fs.file-max")
    for program in ("kubelet", "containerd", "crio"):
        for pid, _flags in static_pods.processes(program):
            limit = int(re.findall(r"Max open files +(\d+)", read_text(f"/proc/{pid}/limits") or "")[0])
            advice = "Restart it, and raise LimitNOFILE of its unit."
            yield f"open files of {program}", len(os.listdir(f"/proc/{pid}/fd")), limit, advice


def _inotify() -> Iterator[Use]:
    """Yield root's use of inotify. The limits are for each user, and the kubelet and the runtime run as root."""
    watches = []
    for process in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(OSError):  # it has ended
            for descriptor in os.listdir(f"{process}/fd") if os.stat(process).st_uid == 0 else ():
                with contextlib.suppress(OSError):
                    if os.readlink(f"{process}/fd/{descriptor}") == "anon_inode:inotify":
                        watches.append(_count_lines(f"{process}/fdinfo/{descriptor}", b"inotify"))
    yield _sysctl_use("inotify instances of root", len(watches), "fs.inotify.max_user_instances")
    yield _sysctl_use("inotify watches of root", sum(watches), "fs.inotify.max_user_watches")


def _count_lines(path: str, start: bytes = b"") -> int:
    with open(path, "rb") as file:
        return sum(line.startswith(start) for line in file)


def _connections() -> Iterator[Use]:
    used = int(_words("/proc/sys/net/netfilter/nf_conntrack_count")[0])
    yield _sysctl_use("entries of conntrack", used, "net.netfilter.nf_conntrack_max")


def _neighbours() -> Iterator[Use]:
    for family, table in (("ipv4", "arp"), ("ipv6", "ndisc")):
        used = int((read_text(f"/proc/net/stat/{table}_cache") or "").splitlines()[1].split()[0], 16)
        yield _sysctl_use(f"neighbours in the {table} cache", used, f"net.{family}.neigh.default.gc_thresh3")


def _mounts() -> Iterator[Use]:
    yield _sysctl_use("mounts", _count_lines("/proc/1/mountinfo"), "fs.mount-max")


def _namespaces() -> Iterator[Use]:
    yield _sysctl_use("network namespaces", len(os.listdir("/run/netns")), "user.max_net_namespaces")


def _keys() -> Iterator[Use]:
    """Yield root's use of kernel keys, from the first line of the file. runc creates a keyring for each container."""
    yield _sysctl_use(
        "kernel keys of root", int(_words("/proc/key-users")[3].split("/")[0]), "kernel.keys.root_maxkeys"
    )


def _asynchronous_io() -> Iterator[Use]:
    yield _sysctl_use("requests of asynchronous I/O", int(_words("/proc/sys/fs/aio-nr")[0]), "fs.aio-max-nr")


KINDS = (
    *(_addresses, _file_systems, _memory, _processes, _open_files, _inotify),
    *(_connections, _neighbours, _mounts, _namespaces, _keys, _asynchronous_io),
)
