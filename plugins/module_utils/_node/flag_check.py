# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let the running programs of the control plane check new flags."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Collection, Mapping

from . import static_pods

_ERROR = re.compile(
    r"(unknown flag: .+|invalid argument .+|flag provided but not defined: .+|invalid (?:boolean )?value .+)"
)


def rejected(wanted: Mapping[str, Collection[str]], present: Mapping[str, Collection[str]]) -> dict[str, str]:
    """What is wrong with flags that a pod does not have yet, by pod.

    Args:
        wanted: flags as ``name=value``, by pod.
        present: those in the manifests; see ``facts.control_plane``.
    """
    found = {}
    for pod, flags in wanted.items():
        new = [f"--{flag}" for flag in flags if flag not in present.get(pod, ())]
        if new and (error := _error(pod, new)):
            found[pod] = error
    return found


def _error(program: str, flags: list[str]) -> str:
    """The error of the running program about these flags; empty if it accepts them, or does not run.

    With ``--help``, the program reads all flags, and ends.
    """
    for pid, _flags in static_pods.processes(program):
        path = f"/proc/{pid}/exe"
        try:
            # Some images start it with another program.
            if os.path.basename(os.readlink(path)) != program or not static_pods.is_trusted(pid, program):
                continue
            # pylint: disable-next=ansible-bad-function  # run_command has no timeout
            done = subprocess.run([path, *flags, "--help"], capture_output=True, text=True, check=False, timeout=30)
        except (OSError, subprocess.SubprocessError):
            continue  # it has ended
        message = _ERROR.search(done.stderr)
        return message[1] if done.returncode and message else ""
    return ""
