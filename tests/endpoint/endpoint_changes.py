# SPDX-License-Identifier: GPL-3.0-or-later
"""A saved cluster whose endpoint is its only control plane, and runs that give it another one."""

from __future__ import annotations

import tempfile
from pathlib import Path
from typing import Any

from kubelab.settings import HOSTS
from states import State
from support import Run, lab, playbook, rewritten, succeed

FIRST, SECOND, THIRD, WORKER = NODES = ("cp1", "cp2", "cp3", "w1")
SINGLE = {"control_plane": [FIRST], "workers": [WORKER]}


def address_of(name: str) -> str:
    return f"{HOSTS[name].address}:6443"


def run_with_endpoint(
    folder: Path,
    groups: dict[str, list[str]],
    endpoint: str,
    *argv: str,
    book: str = "site",
    confirm: bool = False,
    kill: str = "",
    **more: Any,
) -> Run:
    """Write an inventory with these groups and this endpoint to the folder, and run a playbook with it."""

    def change(everything: dict[str, Any]) -> None:
        own = {name: {"cluster_node_address": HOSTS[name].address} for name in NODES}
        everything["children"] = {group: {"hosts": {one: own[one] for one in groups[group]}} for group in groups}
        virtual = endpoint.partition(":")[0] if "load_balancers" in groups else ""
        everything["vars"] |= {"cluster_control_plane_endpoint": endpoint, "cluster_virtual_ip": virtual, **more}

    argv += ("-e", f"cluster_endpoint_confirm={endpoint}") if confirm else ()
    inventory = rewritten(folder, change)
    return playbook(*argv, inventory=inventory, book=f"playbooks/{book}.yml", env={"KUBEADM_HA_KILL": kill})


def _build() -> None:
    lab("up", FIRST, WORKER)
    with tempfile.TemporaryDirectory() as folder:
        succeed(run_with_endpoint(Path(folder), SINGLE, address_of(FIRST)))


ONE_CONTROL_PLANE = State("endpoint", _build)
