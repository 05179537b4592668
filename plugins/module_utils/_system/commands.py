# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a program of the host, and return its output."""

from __future__ import annotations

import subprocess
from collections.abc import Callable

from .._common.changes import ChangeFailed
from .._common.files import find_program

Runner = Callable[..., tuple[int, str, str]]


def output(program: str, *arguments: str) -> str:
    """The output of a program. It can be in a folder that only root has in its search path.

    Raises:
        OSError: the program is missing.
        SubprocessError: it fails, or does not end within 10 s.
    """
    path = find_program(program) or program
    # pylint: disable-next=ansible-bad-function  # run_command has no timeout
    return subprocess.run([path, *arguments], capture_output=True, text=True, check=True, timeout=10).stdout


def output_of(run: Runner, program: str, *arguments: str, data: str | None = None) -> str:
    code, output, error = run([find_program(program) or program, *arguments], data=data)
    if code:
        raise ChangeFailed(
            f"{program}: found exit code {code} ({error.strip()}), expected 0 [CommandFailed]. Run again."
        )
    return output
