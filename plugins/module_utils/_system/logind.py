# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""systemd-logind, through which the kubelet delays a shutdown until its pods have stopped."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from functools import partial

from .._common.changes import Change
from .._common.problems import Problem
from . import commands

SERVICE = "systemd-logind"
FOLDER = "/etc/systemd/logind.conf.d"
_OF_UNATTENDED_UPGRADES = "unattended-upgrades-logind-maxdelay.conf"
# The kubelet raises logind's longest delay in 99-kubelet.conf. The package unattended-upgrades sets 30 s in a file
# that logind reads later, and the kubelet then delays nothing. With these links, logind reads that file earlier.
LINKS = {
    f"10-{_OF_UNATTENDED_UPGRADES}": f"/usr/lib/systemd/logind.conf.d/{_OF_UNATTENDED_UPGRADES}",
    _OF_UNATTENDED_UPGRADES: os.devnull,
}


def changes() -> Iterator[Change]:
    """Yield the links that are missing. They also work if the package comes later. An administrator's file stays."""
    if os.path.isdir("/etc/apt") and not os.path.lexists(f"{FOLDER}/{_OF_UNATTENDED_UPGRADES}"):
        for name, target in LINKS.items():
            if not os.path.lexists(f"{FOLDER}/{name}"):
                yield Change(f"{FOLDER}/{name}", "", f"a link to {target}", partial(_link, name))


def _link(name: str) -> None:
    os.makedirs(FOLDER, mode=0o755, exist_ok=True)
    os.symlink(LINKS[name], f"{FOLDER}/{name}")


def removal() -> Iterator[Change]:
    """Yield the changes that take ``changes`` back."""
    paths = {f"{FOLDER}/{name}": target for name, target in reversed(LINKS.items())}
    ours = [path for path, target in paths.items() if os.path.islink(path) and os.readlink(path) == target]
    if ours != list(paths)[:1]:  # alone, the link to /dev/null is that of an administrator
        yield from (Change(path, f"a link to {paths[path]}", "", partial(os.unlink, path)) for path in ours)


def missing_delay() -> Iterator[Problem]:
    """Yield a problem if the running kubelet holds no lock of logind. Who masks the service has turned this off."""
    try:
        if commands.output("systemctl", "show", "--property=LoadState", "--value", SERVICE).strip() == "masked":
            return
        if "kubelet" in commands.output("systemd-inhibit", "--list", "--no-pager").split():
            return
        found = "no lock of the kubelet"
        action = (
            f"Remove a shorter InhibitDelayMaxSec from {FOLDER}, and restart the kubelet. Its journal has the cause."
        )
    except (OSError, subprocess.SubprocessError):
        found, action = "no answer", f"Install dbus, start {SERVICE}, and restart the kubelet."
    yield Problem("", SERVICE, found, "a lock that gives pods their time at a shutdown", action, "ShutdownDelay")
