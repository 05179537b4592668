# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs of playbooks and of the role preflight on the virtual machine."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

import testinfra
from release import RELEASE
from support import Run, playbook, succeed

HERE = Path(__file__).parent
INVENTORY = HERE / "inventory"
PLAYBOOK = HERE / "preflight.yml"


@dataclass(frozen=True)
class Runs:
    """The role's runs on the machine and the swap devices between them, in order."""

    machine: testinfra.host.Host
    swaps_before: str
    checked: Run
    swaps_after_check: str
    done: Run
    again: Run


def run(book: str, *arguments: str) -> Run:
    """Run a playbook for the machine. The inventory does not set the Kubernetes version."""
    return playbook("-e", f"cluster_kubernetes_version={RELEASE.version}", *arguments, inventory=INVENTORY, book=book)


def preflight(*arguments: str) -> Run:
    """Run only the role."""
    return succeed(run(str(PLAYBOOK), "--diff", *arguments))
