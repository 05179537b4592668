# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares plan.yml with Ansible's ping, on a new or built cluster and on larger ones that replay its answers.

``make bench BENCH=hosts`` builds the cluster. For one that exists: ``hosts.py INVENTORY [NUMBER OF HOSTS ...]``.
"""

from __future__ import annotations

import json
import math
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

import simulation

ROOT = Path(__file__).resolve().parents[2]
SIMULATED = (100, 1000)
RATIO_GOAL = 1.5
MEMORY_GOAL_MB = 300


def measure(*argv: str | Path) -> tuple[float, float, str]:
    """The processor seconds of a command with all its processes, the MB of the largest one, and the output."""
    environment = {**os.environ, **simulation.ENVIRONMENT, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")}
    with tempfile.TemporaryFile("w+") as output:
        process = subprocess.Popen(
            argv, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
        _pid, process.returncode, usage = os.wait4(process.pid, 0)
        output.seek(0)
        text = output.read()
    if process.returncode:
        sys.exit(f"{' '.join(map(str, argv))} failed:\n{text[-3000:]}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6, text


def compare(inventory: Path, *, is_new: bool) -> tuple[float, float, str]:
    """The ratio of the processor times, the plan's largest process, and both times as text."""
    ping = measure("ansible", "all", "-m", "ping", "-i", inventory)[0]
    plan, memory, printed = measure("ansible-playbook", "playbooks/plan.yml", "-i", inventory)
    has_work = any(word in printed for word in ("join as", "prepares it", ": change "))
    if ("already joined" not in printed, has_work) != (is_new, is_new):
        sys.exit(f"The plan is not that of a {'new' if is_new else 'built'} cluster:\n{printed}")
    return plan / ping, memory, f"{plan:.1f} s over {ping:.1f} s"


def record(inventory: Path, folder: Path) -> tuple[dict[str, dict], dict]:
    """The answers of a control plane and a worker, and the variables of their cluster."""
    measure("ansible-playbook", Path(__file__).with_name("record.yml"), "-i", inventory, "-e", f"folder={folder}")
    answers = {group: json.loads((folder / f"{group}.json").read_text()) for group in ("control_plane", "workers")}
    measure("ansible-inventory", "-i", inventory, "--list", "--export", "--output", folder / "all.json")
    variables = json.loads((folder / "all.json").read_text())["all"]["vars"]
    return answers, {name: value for name, value in variables.items() if name != "cluster_virtual_ip"}


def figures(inventory: Path, counts: Sequence[int] = SIMULATED) -> Iterator[tuple[str, float, float, str]]:
    """The name, goal, value and parts of each figure."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        recorded = record(inventory, folder)  # it also opens the connections of SSH
        is_new = not recorded[0]["control_plane"]["api"]
        kind = "new_plan" if is_new else "plan"
        ratio, _memory, how = compare(inventory, is_new=is_new)
        yield f"{kind}_over_ping_ssh", math.inf, ratio, how
        for count in counts:
            ratio, memory, how = compare(simulation.simulate(folder / str(count), count, *recorded), is_new=is_new)
            yield f"{kind}_over_ping_{count}", RATIO_GOAL, ratio, how
            yield f"{kind}_process_mb_{count}", MEMORY_GOAL_MB, memory, "the largest process"


if __name__ == "__main__":
    for key, _goal, value, parts in figures(Path(sys.argv[1]).resolve(), [*map(int, sys.argv[2:])] or SIMULATED):
        print(f"{key:<24}{value:>8.2f}  {parts}", flush=True)
