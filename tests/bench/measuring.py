# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs and times the commands of the benchmarks, and formats their figures."""

from __future__ import annotations

import importlib
import os
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType

from support import INVENTORY, ROOT, STATE


@dataclass(frozen=True)
class Figure:
    """A measurement and its limit.

    Attributes:
        key: the name in .lab/bench.json.
        limit: the highest allowed value. It guards against a step back.
        value: the measured value.
        how: the measured parts, such as durations in seconds.
        goal: the value that we want, if it has one.
    """

    key: str
    limit: float
    value: float
    how: str
    goal: float | None = None


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def run(*argv: str | Path, tree: Path = ROOT) -> str:
    """Run a command in the clone. Log and return its output. If it fails, print the log's path and exit."""
    log = STATE / "logs" / "bench.log"
    log.parent.mkdir(parents=True, exist_ok=True)
    environment = {**os.environ, "ANSIBLE_CONFIG": str(tree / "ansible.cfg")}
    with log.open("a") as stream:
        begin = stream.tell()
        done = subprocess.run(argv, cwd=tree, env=environment, stdout=stream, stderr=stream, check=False)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, argv))} failed: see {log}")
    with log.open(errors="replace") as stream:
        stream.seek(begin)
        return stream.read()


def seconds(work: Callable[[], None]) -> float:
    begin = time.monotonic()
    work()
    return time.monotonic() - begin


def lab(*argv: str) -> None:
    run(ROOT / "tests/lab/lab", *argv)


def site(*argv: str, inventory: Path = INVENTORY) -> None:
    run("ansible-playbook", "site.yml", "-i", inventory, *argv)


def plain_commands() -> ModuleType:
    """The module with the plain commands. Its import needs a running lab, because it reads the lab's variables."""
    return importlib.import_module("bare")


def idle_seconds() -> float:
    """How long a processor of this machine has been idle, on average."""
    idle, waiting_for_disks = map(int, Path("/proc/stat").read_text().split()[4:6])
    return (idle + waiting_for_disks) / os.sysconf("SC_CLK_TCK") / (os.cpu_count() or 1)


def with_load(work: Callable[[], None]) -> tuple[float, str]:
    """The seconds of some work, and a text that also says how busy the processors were. Waits show in it."""
    before, took = idle_seconds(), seconds(work)
    text = f"{took:.1f} s ({1 - (idle_seconds() - before) / took:.0%} busy)"
    say(f"  {text}")
    return took, text


def table(figures: list[Figure]) -> str:
    """Format the figures as a table."""
    lines = [f"{'figure':<38}{'measured':>10}{'at most':>10}{'goal':>10}  {'':<8}from"]
    for figure in figures:
        goal = "" if figure.goal is None else f"{figure.goal:.2f}"
        verdict = "OVER" if figure.value > figure.limit else "missed" if goal and figure.value > figure.goal else ""
        lines.append(f"{figure.key:<38}{figure.value:>10.2f}{figure.limit:>10.2f}{goal:>10}  {verdict:<8}{figure.how}")
    return "\n".join(lines)
