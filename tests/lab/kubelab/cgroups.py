# SPDX-License-Identifier: GPL-3.0-or-later
"""Control groups, one for each host. They freeze, measure and kill all processes of a host.

A machine can mount several hierarchies of version 1, one of version 2, or both (hybrid). With version 2 under systemd,
the group is a scope that systemd creates and delegates. Otherwise, the lab creates its own folders.
"""

from __future__ import annotations

import contextlib
import errno
import os
import signal
import time
from functools import cache
from pathlib import Path

from .errors import LabError

NAME = "kubelab"
MOUNT_POINT = Path("/sys/fs/cgroup")


@cache
def hierarchies() -> dict[str, Path]:
    """The root of each controller's hierarchy. "unified" is version 2. A hierarchy without controllers has "name=…"."""
    found: dict[str, Path] = {}
    for line in Path("/proc/self/mounts").read_text().splitlines():
        _device, place, kind, options, *_rest = line.split()
        if not Path(place).is_relative_to(MOUNT_POINT):
            continue
        if kind == "cgroup2":
            found["unified"] = Path(place)
        elif kind == "cgroup":
            # The mount options include the names of the controllers. Other options are harmless.
            found.update(dict.fromkeys(options.split(","), Path(place)))
    return found


def under_systemd() -> bool:
    """Whether systemd is the init system of this machine and manages a hierarchy of version 2."""
    return Path("/run/systemd/system").is_dir() and set(hierarchies()) == {"unified"}


class ControlGroup:
    """The control group of one host, in all hierarchies."""

    def __init__(self, name: str) -> None:
        self.name = name
        # If workers take the processors from etcd, the API fails its health checks.
        self._weight = 4 if name.startswith(("cp", "etcd")) or name in os.environ.get("LAB_SERVERS", "").split() else 1
        self.path = f"{NAME}.slice/{NAME}-{name}.scope" if under_systemd() else f"{NAME}/{name}"

    @property
    def wrapper(self) -> list[str]:
        """The prefix with which a command runs in the group."""
        if not under_systemd():
            return []
        scope = [f"--unit={NAME}-{self.name}", f"--slice={NAME}", "--property=Delegate=yes"]
        scope.append(f"--property=CPUWeight={100 * self._weight}")
        return ["systemd-run", "--scope", "--quiet", "--collect", *scope]

    def create(self) -> list[Path]:
        """Create the group, and return the folders that a process must join."""
        if under_systemd():
            return []
        folders = []
        for root in dict.fromkeys(hierarchies().values()):
            folder = root
            for part in Path(self.path).parts:
                _enable_controllers(folder)
                folder = folder / part
                folder.mkdir(exist_ok=True)
                _inherit_cpuset(folder)
            for name, usual in (("cpu.shares", 1024), ("cpu.weight", 100)):
                if (folder / name).exists():
                    (folder / name).write_text(str(usual * self._weight))
            folders.append(folder)
        return folders

    def _folders(self) -> list[Path]:
        folders = (root / self.path for root in dict.fromkeys(hierarchies().values()))
        return [folder for folder in folders if folder.is_dir()]

    def pids(self) -> set[int]:
        """All processes in the group and in the groups below it."""
        found: set[int] = set()
        for folder in self._folders():
            for below, _folders, _files in os.walk(folder):
                try:
                    found.update(int(pid) for pid in (Path(below) / "cgroup.procs").read_text().split())
                except OSError:
                    continue
        return found

    def kill(self, seconds: float = 10) -> set[int]:
        """Kill all processes of the group, and return those that still exist after this time.

        The processes are frozen first. So none can react to the end of another one, and no process ID is used again.
        They receive the signal before they are thawed, and never run again.
        """
        deadline = time.monotonic() + seconds
        while remaining := self.pids():
            if time.monotonic() > deadline:
                return remaining
            self.set_frozen(True)
            for pid in self.pids():
                # A process that ended before the freeze is still listed for a moment.
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            self.set_frozen(False)
            self._thaw_containers()
            time.sleep(0.02)
        return set()

    def _thaw_containers(self) -> None:
        """runc freezes a container for a moment. With cgroup v1, no signal ends a frozen process."""
        switch, _frozen, thawed = self._freezer()
        for below, _folders, _files in os.walk(switch.parent):
            with contextlib.suppress(OSError):
                Path(below, switch.name).write_text(thawed)

    def remove(self, seconds: float = 5) -> None:
        """Remove the empty group. The kernel may keep it for a moment after the last process has ended."""
        deadline = time.monotonic() + seconds
        for folder in self._folders():
            for below, _folders, _files in os.walk(folder, topdown=False):
                while not _removed(below) and time.monotonic() < deadline:
                    time.sleep(0.02)

    @property
    def frozen(self) -> bool:
        switch, frozen, _thawed = self._freezer()
        return switch.exists() and switch.read_text().strip() in frozen

    def set_frozen(self, frozen: bool) -> None:
        """Freeze or thaw all processes of the group."""
        switch, stopped, going = self._freezer()
        try:
            switch.write_text(stopped[0] if frozen else going)
        except OSError:
            if switch.exists():  # systemd removes a group as soon as it is empty
                raise

    def wait_until_frozen(self, seconds: float = 10) -> None:
        """Wait for the last process. One that is in a system call ends this call first."""
        switch, _frozen, _thawed = self._freezer()
        report = switch if switch.name == "freezer.state" else switch.with_name("cgroup.events")
        deadline = time.monotonic() + seconds
        while {"FROZEN", "frozen 1"}.isdisjoint(report.read_text().splitlines()):
            if time.monotonic() > deadline:
                raise LabError(f"host {self.name}", found=f"not frozen after {seconds} s", do="run the command again")
            time.sleep(0.02)
            self.set_frozen(True)  # version 1 can miss a process that has just started

    def _freezer(self) -> tuple[Path, tuple[str, ...], str]:
        """The file that freezes the group, its values for "frozen" (the first is for writing), and for "thawed"."""
        if root := hierarchies().get("freezer"):
            return root / self.path / "freezer.state", ("FROZEN", "FREEZING"), "THAWED"
        return hierarchies()["unified"] / self.path / "cgroup.freeze", ("1",), "0"

    @property
    def memory(self) -> int:
        """The memory that the group uses, in bytes, without inactive pages of files."""
        if root := hierarchies().get("memory"):
            usage, statistic = "memory.usage_in_bytes", "total_inactive_file"
        else:
            root, usage, statistic = hierarchies()["unified"], "memory.current", "inactive_file"
        folder = root / self.path
        try:
            used = int((folder / usage).read_text())
            statistics = dict(line.split() for line in (folder / "memory.stat").read_text().splitlines())
        except FileNotFoundError:
            return 0
        return max(0, used - int(statistics.get(statistic, 0)))


def remove_all() -> None:
    """Remove the parent folders of the groups, if they are empty."""
    for root in dict.fromkeys(hierarchies().values()):
        _removed(root / NAME)


def left_over() -> list[str]:
    """The names of all existing groups, also from other clones."""
    names: dict[str, None] = {}
    for root in dict.fromkeys(hierarchies().values()):
        parent = root / NAME
        if parent.is_dir():
            names.update((child.name, None) for child in sorted(parent.iterdir()) if child.is_dir())
        for scope in root.glob(f"{NAME}.slice/{NAME}-*.scope"):
            names[scope.stem.removeprefix(f"{NAME}-")] = None
    return list(names)


def _removed(folder: Path | str) -> bool:
    """Remove the folder, and return whether it no longer exists. The kernel may still keep it."""
    try:
        os.rmdir(folder)
    except FileNotFoundError:
        return True
    except OSError as error:
        return error.errno not in (errno.EBUSY, errno.ENOTEMPTY)
    return True


def _inherit_cpuset(folder: Path) -> None:
    """Copy the parent's cpuset. In version 1, a new one is empty, and accepts no process."""
    for name in ("cpuset.cpus", "cpuset.mems"):
        if hierarchies().get("cpuset") in folder.parents and not (folder / name).read_text().strip():
            (folder / name).write_text((folder.parent / name).read_text())


def _enable_controllers(folder: Path) -> None:
    """In version 2, enable all controllers for the groups below this one."""
    available = folder / "cgroup.controllers"
    if available.exists() and (controllers := available.read_text().split()):
        (folder / "cgroup.subtree_control").write_text(" ".join(f"+{name}" for name in controllers))
