# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the mounts at, above or below the data folders that would be different after a boot."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from .._common.problems import Problem
from .._system import commands
from . import data_folders, mount_table, units
from .data_folders import Folder
from .loss import Loss
from .mount_table import Entry, Mount

_CODE = "MountAtBoot"
_FSTAB = "/etc/fstab"
_AUTOMOUNT = "x-systemd.automount"
_NOT_AWAITED = ("noauto", "nofail", "_netdev", _AUTOMOUNT)


@dataclass(frozen=True)
class MountPoint:
    """What decides about the content of one path after a boot.

    Attributes:
        folder: a data folder that depends on it.
        mounts: those at this path now. The last one covers the others.
        unit: its mount unit.
        entry: what the boot mounts there.
        has_entry_mounted: the source of the entry is what the path shows now, as far as that can be seen.
    """

    path: str
    folder: Folder
    mounts: Sequence[Mount]
    unit: units.Unit
    entry: Entry | None = None
    has_entry_mounted: bool = False


def losses(run: commands.Runner, boot: units.LastBoot) -> Iterator[Loss]:
    mounts, fstab = mount_table.without_self_binds(mount_table.mounted(run)), mount_table.fstab(run)
    folders = data_folders.of_cluster()
    for point in _mount_points(run, [*folders, *data_folders.of_pods(mounts, folders)], mounts, fstab):
        if loss := judge(point, boot):
            yield loss
    targets = {mount.target for mount in mounts}
    yield from (_missing_disk(entry) for entry in fstab if entry.target not in targets and _stops_boot(entry))


def judge(point: MountPoint, boot: units.LastBoot) -> Loss | None:
    """Return what the boot changes at this mount point."""
    if not point.mounts:
        return _covered(point, point.entry) if point.entry else None
    is_covering = len(point.mounts) > 1  # then the times of the unit are those of the lowest mount
    mounted_at, by_systemd = units.active_since(point.unit), units.was_started_by_systemd(point.unit)
    if mounted_at <= boot.began and not by_systemd:
        return _over_outside_mount(point) if is_covering else None
    if point.mounts[-1].fstype in ("tmpfs", "ramfs") and not point.folder.is_cache:
        return _loss(point, "a mount in memory", "one of a disk", "Move its content to a disk.")
    if point.entry:
        return None if point.has_entry_mounted else _other_source(point, point.entry)
    if point.mounts[-1].fstype == "zfs":
        return None  # the pool records its mount points
    if mounted_at <= boot.ended and not by_systemd and not is_covering:
        found, action = "a mount that a program made during the last boot", "Check that it does so at each boot."
        return _loss(point, found, f"one of {_FSTAB} or of a mount unit", action, is_fatal=False)
    action = f"Add it to {_FSTAB} without noauto, or enable a mount unit."
    return _loss(point, f"a mount of {_name(point.mounts[-1])} that the boot does not make", "one that returns", action)


def _covered(point: MountPoint, entry: Entry) -> Loss | None:
    if not _exists(entry):
        return None  # nothing can be mounted; see _stops_boot
    action = f"Move the data there and mount it, or remove its mount unit or its line in {_FSTAB}."
    return _loss(point, f"no mount, although the boot mounts {entry.source} there", "the same as now", action)


def _over_outside_mount(point: MountPoint) -> Loss:
    found = f"a mount of {_name(point.mounts[-1])} over one that is there before systemd starts"
    action = f"The boot brings back only the lower one, whatever {_FSTAB} says. Move the data there, and unmount it."
    return _loss(point, found, "one that returns", action)


def _other_source(point: MountPoint, entry: Entry) -> Loss:
    found = f"a mount of {_name(point.mounts[-1])}, although the boot mounts {entry.source or 'a missing device'} there"
    return _loss(point, found, "the same as now", f"Correct its mount unit or its line in {_FSTAB}.")


def _loss(point: MountPoint, found: str, expected: str, action: str, *, is_fatal: bool = True) -> Loss:
    effect = f"{point.folder.path} {'would' if is_fatal else 'could'} lose its present data at the reboot."
    return Loss(Problem("", point.path, found, expected, f"{effect} {action}", _CODE), is_fatal)


def _name(mount: Mount) -> str:
    return mount.source if mount.root == "/" else f"{mount.source}[{mount.root}]"


def _stops_boot(entry: Entry) -> bool:
    return entry.target != "/" and not _exists(entry) and not any(option in entry.options for option in _NOT_AWAITED)


def _exists(entry: Entry) -> bool:
    return os.path.exists(entry.source) if entry.source.startswith("/dev/") else bool(entry.source)


def _missing_disk(entry: Entry) -> Loss:
    found = f"a mount at {entry.target} whose device is missing"
    action = "The boot would stop in emergency mode. Remove the line, or add the option nofail."
    return Loss(Problem("", _FSTAB, found, "only devices that exist", action, _CODE))


def _mount_points(
    run: commands.Runner, folders: Sequence[Folder], mounts: Sequence[Mount], fstab: Sequence[Entry]
) -> Iterator[MountPoint]:
    """Return each path on which one of the folders depends, and that has a mount now or may get one."""
    paths = {one.target for one in mounts} | {one.target for one in fstab}
    paths |= {str(path) for folder in folders for path in (folder.path, *PurePosixPath(folder.path).parents)}
    dependents = {path: [folder for folder in folders if folder.depends_on(path)] for path in sorted(paths - {"/"})}
    needed = [path for path in dependents if dependents[path]]
    for path, unit in zip(needed, units.show(run, *needed) if needed else ()):
        here = [mount for mount in mounts if mount.target == path]
        entry = _entry_of_fstab(path, unit, fstab) or _entry_of_unit(path, unit)
        is_mounted = bool(entry and here and _is_source(entry, here[-1]))
        folder = min(dependents[path], key=lambda one: one.is_cache)
        yield MountPoint(path, folder, here, unit, entry, is_mounted)


def _entry_of_fstab(path: str, unit: units.Unit, fstab: Sequence[Entry]) -> Entry | None:
    """The file decides, because systemd may not have read it since its last change."""
    entry = next((entry for entry in fstab if entry.target == path), None)
    if entry is None or unit.get("UnitFileState") == "masked":
        return None
    if "noauto" not in entry.options or _AUTOMOUNT in entry.options:
        return entry
    required_by = f"{unit.get('RequiredBy', '')} {unit.get('WantedBy', '')}".split()
    return entry if any(name.endswith(".service") for name in required_by) else None


def _entry_of_unit(path: str, unit: units.Unit) -> Entry | None:
    file = unit.get("FragmentPath", "")
    is_temporary = file.startswith(("/run/systemd/transient/", "/run/systemd/system/"))
    if not os.path.exists(file) or is_temporary or unit.get("SourcePath") == _FSTAB:
        return None
    if units.is_left_out(unit) or not units.is_pulled_in(unit):
        return None
    # For an active unit, systemd shows what is mounted, and not what its file says.
    return Entry(path, unit.get("What", ""), unit.get("Type", ""))


def _is_source(entry: Entry, mount: Mount) -> bool:
    """Compare folders and block devices. Other sources, such as file servers, have many names."""
    if "bind" in entry.options or "rbind" in entry.options:
        return os.path.exists(entry.source) and os.path.samefile(entry.source, mount.target)
    if not _exists(entry):
        return False
    if entry.source.startswith("/dev/") and mount.fstype != "btrfs":  # which can have several devices
        return os.path.realpath(entry.source) == os.path.realpath(mount.source)
    return True
