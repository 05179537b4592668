# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which release of a container runtime runs, and how containerd's service gets one from upstream's archive.

Each release has its own folder, and a drop-in selects it. So a download changes nothing that runs, and containerd never
starts the shim of another release. The package stays: it brings runc and the unit.
"""

from __future__ import annotations

import contextlib
import glob
import os
import re
import shutil
import subprocess

from .._common.files import WRITTEN, read_text
from .._system import commands
from .container_runtimes import CONTAINERD, CRIO, RUNTIMES

FOLDER = "/opt/containerd-releases/{}/bin"
DROP_IN = "/etc/systemd/system/containerd.service.d/90-kubeadm-ha-release.conf"
LINKS = ("/usr/local/bin/containerd", "/usr/local/bin/ctr")
"""People and tools such as nvidia-ctk find these before the programs of the package."""
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def number(text: str) -> str:
    """Return the release in the output of ``--version``, or in a node's ``containerd://1.6.20~ds1``; or empty."""
    match = re.search(r"(?<![\w.])v?([0-9]+\.[0-9]+\.[0-9]+)", text)
    return match[1] if match else ""


def fits(release: str, wanted: str) -> bool:
    """Return whether a release is the wanted one, which can be a minor version."""
    return f"{release}.".startswith(f"{wanted}.")


def drop_in(folder: str, arguments: str = "") -> str:
    """Return the content of ``DROP_IN``. containerd looks for its shims in the PATH."""
    command = f"{folder}/containerd {arguments}".rstrip()
    return f"{WRITTEN}\n[Service]\nExecStart=\nExecStart={command}\nEnvironment=PATH={folder}:{PATH}\n"


def arguments() -> str:
    """Return the arguments in containerd's unit. Without its ``--root``, a new release would find no container."""
    command = _output("systemctl", "show", "--property=ExecStart", "--value", RUNTIMES[CONTAINERD].service)
    match = re.search(r" argv\[]=\S*containerd (.*?) ?; ignore_errors=", command)
    return match[1] if match else ""


def selected() -> str:
    """Return the folder in the drop-in; empty without one."""
    match = re.search(r"^ExecStart=(\S+)/containerd(?: |$)", read_text(DROP_IN) or "", re.MULTILINE)
    return match[1] if match else ""


def containerd() -> str:
    """Return the program of the service. Red Hat's sudo has no /usr/local/bin in its PATH."""
    return os.path.join(selected(), CONTAINERD)


def link(folder: str, *, check_mode: bool) -> list[str]:
    """Point ``LINKS`` to the programs in a folder, and return those that change."""
    targets = {path: os.path.join(folder, os.path.basename(path)) for path in LINKS}
    wrong = [path for path, target in targets.items() if not os.path.islink(path) or os.readlink(path) != target]
    if not check_mode:
        for path in wrong:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(path)
            os.symlink(targets[path], path)
    return wrong


def has_archives() -> bool:
    """Return whether a run has installed a release from upstream's archive, or has begun to."""
    return bool(glob.glob(os.path.dirname(FOLDER.format("*"))))


def running() -> dict[str, str]:
    """Return the release of each installed runtime's process or, if it does not run, the release that would start."""
    path = f"{selected()}:{PATH}".lstrip(":")
    programs = {name: shutil.which(RUNTIMES[name].command, path=path) for name in (CONTAINERD, CRIO)}
    return {
        name: _release_of_service(name) or number(_output(program, "--version"))
        for name, program in programs.items()
        if program
    }


def _release_of_service(name: str) -> str:
    pid = _output("systemctl", "show", "--property=MainPID", "--value", RUNTIMES[name].service).strip()
    return number(_output(f"/proc/{pid}/exe", "--version"))  # this also works after a package has replaced the file


def _output(*argv: str) -> str:
    try:
        return commands.output(*argv)
    except (OSError, subprocess.SubprocessError):
        return ""
