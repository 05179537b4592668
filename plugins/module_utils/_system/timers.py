# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the timers on the control planes share. Each has a service of its name, a program and a folder."""

from __future__ import annotations

import calendar
import contextlib
import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from functools import partial
from typing import Any

from .._common.changes import Change
from .._common.files import read_text
from .._common.problems import Problem, Refusal
from . import commands, systemd

UNITS = "/etc/systemd/system"


def read_json(path: str) -> dict[str, Any]:
    """Return the object in a JSON file. A missing or damaged file counts as empty."""
    with contextlib.suppress(ValueError, TypeError, OSError):
        return dict(json.loads(read_text(path) or "{}"))
    return {}


def periods(schedule: str, after: float, variable: str) -> list[int]:
    """Return the times at which the next two periods of a systemd calendar event begin.

    Raises:
        Refusal: systemd does not know this schedule, or it ends.
    """
    text = ""
    with contextlib.suppress(subprocess.CalledProcessError):
        options = ("--iterations=2", f"--base-time=@{int(after)}", "--", schedule)
        text = commands.output("env", "TZ=UTC", "systemd-analyze", "calendar", *options)
    starts = re.findall(r"(?m)^ *(?:Next|Iter).* (\d+)-(\d+)-(\d+) (\d+):(\d+):(\d+) UTC", text)
    if len(starts) != 2:
        expected, action = "a calendar event that repeats", "Try it with `systemd-analyze calendar`."
        raise Refusal([Problem("", variable, repr(schedule), expected, action, "InvalidVariable")])
    return [calendar.timegm(tuple(map(int, start))) for start in starts]


def removal(run: systemd.Runner, name: str, program: str, folder: str) -> Iterator[Change]:
    yield from removal_of_units(run, f"{name}.timer", f"{name}.service")
    if os.path.exists(program):
        yield Change(program, "there", "removed", partial(os.unlink, program))
    if os.path.exists(folder):  # last, because it shows the next run that something is left
        yield Change(folder, "there", "removed", partial(shutil.rmtree, folder))


def removal_of_units(run: systemd.Runner, *units: str) -> Iterator[Change]:
    for unit in units:
        if os.path.exists(f"{UNITS}/{unit}"):
            yield Change(unit, "there", "removed", partial(_remove_unit, run, unit))


def _remove_unit(run: systemd.Runner, unit: str) -> None:
    systemd.control(run, "disable", "--now", unit)
    run(["systemctl", "reset-failed", unit])
    os.unlink(f"{UNITS}/{unit}")
    systemd.control(run, "daemon-reload")
