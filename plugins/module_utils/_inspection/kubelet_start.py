# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the kubelet on the disk whether it can start with the flags that systemd would give it."""

from __future__ import annotations

import errno
import re
import shlex
import subprocess

from .._common import environment_file
from .._common.files import read_text
from .._common.problems import Problem
from .._system import commands


def command_line(unit: str) -> list[str]:
    """Return the command of the next start from the output of ``systemctl show``, or nothing if it is unclear."""
    command = re.search(r"(?m)^ExecStart=.* argv\[]=(/\S*/kubelet(?: .*?)?) ;", unit)
    if not command:
        return []
    try:
        variables = _environment(unit)
        return shlex.split(re.sub(r"\$\{?(\w+)}?", lambda name: variables.get(name[1], ""), command[1]))
    except ValueError:  # systemd tolerates a quote without an end
        return []


def _environment(unit: str) -> dict[str, str]:
    assignments = shlex.split(" ".join(re.findall(r"(?m)^Environment=(.*)", unit)))
    variables = dict(assignment.partition("=")[::2] for assignment in assignments)
    for path in re.findall(r"(?m)^EnvironmentFiles=(\S+)", unit):
        variables |= environment_file.variables(read_text(path) or "")
    return variables


def obstacle(unit: str) -> Problem | None:
    """Return why the next start would fail. With ``--version``, the kubelet reads all flags and ends."""
    command = command_line(unit)
    if not command:
        return None
    program, *flags = command
    try:
        commands.output(program, "--version", *flags)
    except subprocess.CalledProcessError as error:
        if unknown := re.search(r"unknown flag: (--[\w-]+)", error.stderr):
            action = "Remove it. `systemctl cat kubelet` shows the files with its flags."
            found, expected = f"{unknown[1]}, which {program} does not know", "flags with which it starts again"
            return Problem("", "flags of the kubelet", found, expected, action, "DamagedFile")
        if error.returncode < 0:
            return _damaged(program)
    except OSError as error:
        if error.errno in (errno.ENOEXEC, errno.EACCES):
            return _damaged(program)
    return None


def _damaged(program: str) -> Problem:
    return Problem("", program, "a file that does not run", "a kubelet", "Install it again.", "DamagedFile")
