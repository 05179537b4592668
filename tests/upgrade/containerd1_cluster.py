# SPDX-License-Identifier: GPL-3.0-or-later
"""A saved cluster of a control plane and a worker, with Debian's containerd 1."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory

from states import State
from support import KUBECONFIG, lab, playbook, succeed, two_nodes

CONTROL_PLANE, WORKER = MACHINES = ("w8", "w9")


def write_inventory(folder: Path, **more: str) -> Path:
    """Write the cluster's inventory with more variables, and return its folder."""
    return two_nodes(folder, CONTROL_PLANE, WORKER, cluster_kubeconfig_path=str(KUBECONFIG), **more)


def _build() -> None:
    lab("up", *MACHINES)
    with TemporaryDirectory() as folder:
        succeed(playbook(inventory=write_inventory(Path(folder))))


CONTAINERD1 = State("containerd1", _build)
