# SPDX-License-Identifier: GPL-3.0-or-later
"""A saved cluster of three control planes. The first one is the endpoint."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from kubelab import settings
from states import State
from support import lab, playbook, rewritten, succeed

HOSTS = ("cp1", "cp2", "cp3")


def write_inventory(folder: Path) -> Path:
    """Write the cluster's inventory, and return its folder."""

    def reduce(everything: dict[str, Any]) -> None:
        endpoint = f"{settings.HOSTS[HOSTS[0]].address}:6443"
        everything["vars"].update(cluster_control_plane_endpoint=endpoint, cluster_virtual_ip="")
        everything["children"] = {"control_plane": {"hosts": dict.fromkeys(HOSTS)}}

    return rewritten(folder, reduce)


def _build() -> None:
    lab("up", *HOSTS)
    with TemporaryDirectory() as folder:
        succeed(playbook(inventory=write_inventory(Path(folder))))


ONLY_CONTROL_PLANES = State("only_control_planes", _build)
