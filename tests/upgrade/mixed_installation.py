# SPDX-License-Identifier: GPL-3.0-or-later
"""A saved cluster with etcd on its own hosts. One control plane has packages, and the other hosts have binaries."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from states import State
from support import ROOT, lab, playbook, rewritten, succeed

ETCD, CONTROL_PLANES, WORKER = ("etcd1", "etcd2", "etcd3"), ("cp1", "cp2"), "w1"
NODES = (*CONTROL_PLANES, WORKER)


def write_inventory(folder: Path) -> Path:
    """Write the cluster's inventory, and return its folder."""

    def reduce(everything: dict[str, Any]) -> None:
        for group, hosts in (("control_plane", CONTROL_PLANES), ("workers", [WORKER]), ("load_balancers", ["lb1"])):
            everything["children"][group]["hosts"] = dict.fromkeys(hosts)
        everything["children"]["control_plane"]["hosts"]["cp2"] = {"cluster_install_method": "packages"}

    return rewritten(folder, reduce, ROOT / "inventories" / "lab_external_etcd")


def _build() -> None:
    lab("up", *ETCD, *NODES, "lb1")
    with TemporaryDirectory() as folder:
        succeed(playbook(inventory=write_inventory(Path(folder))))


MIXED_INSTALLATION = State("mixed_installation", _build)
