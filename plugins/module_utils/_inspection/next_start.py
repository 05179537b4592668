# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What would be different after a restart of this node. ``startup`` has what would not start at all."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import subprocess
import time
from collections.abc import Collection, Iterator

from .._common import constants
from .._common.files import read_text
from .._common.problems import Problem
from .._host import commands, settings, static_pods

_FILES = {
    "kubelet": (constants.KUBELET_CONFIGURATION,),
    "containerd": ("/etc/containerd/config.toml", "/etc/containerd/conf.d/*.toml"),
    "crio": ("/etc/crio/crio.conf", "/etc/crio/crio.conf.d/*"),
}
_READ_ONCE = ("audit-policy-file", "admission-control-config-file", "token-auth-file", "config")
_SYSCTLS = ("net.ipv4.ip_forward", "net.bridge.bridge-nf-call-iptables")
_CODE = "RestartChanges"


def changes(programs: Collection[str], containerd: str) -> list[Problem]:
    """The problems, without a host. See ``startup.obstacles`` for the arguments."""
    found = [*_at_boot(), *_static_pods()] if "kubelet" in programs else []
    for service in sorted(_FILES.keys() & {*programs}):
        with contextlib.suppress(OSError, subprocess.SubprocessError):
            found += _service(service)
    if re.search(r"""(?m)^disabled_plugins = .*[."']cri[."']""", containerd):
        found_text, action = "cri in disabled_plugins", "No pod runs after its next start. Run site.yml."
        found.append(Problem("", _FILES["containerd"][0], found_text, "this plugin on", action, "DamagedFile"))
    return found


def _unread(program: str, subject: str) -> Problem:
    action = f"It takes effect at the next restart. Check it, and restart {program} at a time that you choose."
    return Problem("", subject, f"a change since {program} started", "what it runs with", action, _CODE)


def _service(name: str) -> Iterator[Problem]:
    shown = commands.output("systemctl", "show", "--property=MainPID,ExecStart,EnvironmentFiles,DropInPaths", name)
    unit = dict(line.partition("=")[::2] for line in shown.splitlines())
    process = f"/proc/{unit.get('MainPID')}"
    running = os.readlink(f"{process}/exe")
    for path in re.findall(r"\bpath=(/\S+)", unit.get("ExecStart", "")):
        if not os.path.exists(path):
            yield Problem(
                "", path, "no file", f"one, without which {name} cannot start", "Run site.yml.", "MissingFiles"
            )
        elif running.endswith(" (deleted)"):
            yield _unread(name, path)
    ticks = int((read_text(f"{process}/stat") or "").rpartition(")")[2].split()[19])
    began = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")
    files = [*_FILES[name], *re.findall(r"(?m)^EnvironmentFiles=(\S+)", shown)]
    # site.yml writes its own drop-in of the kubelet without a restart, with the same meaning as before.
    files += [path for path in unit.get("DropInPaths", "").split() if not path.endswith("/10-kubeadm.conf")]
    for path in (path for pattern in files for path in sorted(glob.glob(pattern))):
        if os.stat(path).st_mtime > began + 2:
            yield _unread(name, path)


def _static_pods() -> Iterator[Problem]:
    for pod, manifest in zip(constants.CONTROL_PLANE_PODS, map(read_text, constants.POD_MANIFESTS)):
        flags = static_pods.flags_of(manifest or "")
        for path in (static_pods.host_path_of(manifest or "", flags[name]) for name in _READ_ONCE if name in flags):
            if os.path.exists(path) and static_pods.started_before(pod, os.stat(path).st_mtime - 2):
                yield _unread(pod, path)


def _at_boot() -> Iterator[Problem]:
    paths = settings.sysctl_order(path for folder in settings.SYSCTL_FOLDERS for path in glob.glob(f"{folder}/*.conf"))
    on = {name: 1 for name in _SYSCTLS if read_text(settings.sysctl_path(name)) == "1\n"}
    for name, value, path in settings.undone_sysctls(on, {path: read_text(path) or "" for path in paths}):
        action = "Pods lose their network after a reboot. Remove it from this file."
        yield Problem("", f"sysctl {name}", f"{value} in {path}", "1, as now", action, "SysctlOverride")
    fstab = re.sub(r"(?m)^.*\bnoauto\b.*$", "", read_text("/etc/fstab") or "")
    is_allowed = "failSwapOn: false" in (read_text(constants.KUBELET_CONFIGURATION) or "")
    if settings.without_swap(fstab) != fstab and not is_allowed:
        action = "The kubelet does not start with swap. Remove the entry before the next reboot."
        yield Problem("", "/etc/fstab", "an entry for swap", "none", action, "Swap")
