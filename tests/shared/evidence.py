# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps what a cluster shows after a failed test, because the next file replaces the lab."""

from __future__ import annotations

import re
import shutil
import subprocess
import time
import traceback
from pathlib import Path

from kubelab.lab import Lab
from support import CANARY, INVENTORIES, INVENTORY, STATE, playbook

FAILURES = STATE / "failures"
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout 5s"


def keep(test: str, failure: str) -> Path:
    """Write the evidence to a new folder, and return it. A part that fails hides neither the others nor the test."""
    FAILURES.mkdir(mode=0o700, parents=True, exist_ok=True)  # the failure can be a secret in a log
    name = re.sub(r"\W+", "-", test.removeprefix("tests/"))[:120]
    folder = FAILURES / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}"
    folder.mkdir(exist_ok=True)
    (folder / "failure.txt").write_text(failure)
    for keep_part in (_keep_runs, _keep_journals, _keep_events, _keep_pod_logs, _keep_health_report):
        try:
            keep_part(folder)
        except (OSError, ValueError, subprocess.SubprocessError):
            with (folder / "missing.txt").open("a") as missing:
                traceback.print_exc(file=missing)
    return folder


def _keep_runs(folder: Path) -> None:
    shutil.copytree(CANARY.runs, folder / "playbooks")


def _keep_journals(folder: Path) -> None:
    for machine in Lab().installed:
        if journal := machine.journal():
            _write(folder / f"journal-{machine.host.name}.log", ["journalctl", f"--directory={journal}"])


def _keep_pod_logs(folder: Path) -> None:
    for machine in Lab().installed:
        if (logs := machine.upper / "var/log/pods").is_dir():
            shutil.copytree(logs, folder / f"pods-{machine.host.name}", symlinks=True)


def _keep_events(folder: Path) -> None:
    """Ask each control plane, because a test can have several clusters."""
    lab = Lab()
    script = f"{KUBECTL} get events -A --sort-by .metadata.creationTimestamp; {KUBECTL} get nodes,pods -A -o wide"
    for machine in lab.installed:
        if machine.running and (machine.upper / "etc/kubernetes/admin.conf").exists():
            _write(folder / f"events-{machine.host.name}.txt", lab.ssh.command(machine.host, script))


def _keep_health_report(folder: Path) -> None:
    if Lab().running:
        playbook(
            f"--extra-vars=health_directory={folder}",
            inventory=INVENTORIES[-1] if INVENTORIES else INVENTORY,
            book="playbooks/health.yml",
            env={"ANSIBLE_VERBOSITY": "0"},
            log=folder / "health.log",
            searched=False,
            seconds=240,
        )


def _write(path: Path, command: list[str]) -> None:
    with path.open("w") as file:
        subprocess.run(["timeout", "15", *command], stdin=subprocess.DEVNULL, stdout=file, stderr=file, check=False)
