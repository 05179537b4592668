# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts without images, and inventories for them."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

from kubelab.settings import HOSTS
from support import lab, playbook, rewritten


def new_lab(*names):
    """Only these hosts, without images."""
    lab("down")
    without_images(*names)


def without_images(*names):
    lab("up", *names)
    lab("imitate", "no-images", *(name for name in names if HOSTS[name].runs_containers))


def registry(*archives):
    """The variables for the lab's registry."""
    return json.loads(lab("registry", *map(str, archives)))


@dataclass
class Site:
    """The groups and variables of an inventory."""

    folder: Path
    groups: dict
    variables: dict

    def inventory(self, **more):
        def change(everything):
            everything["children"] = {name: {"hosts": dict.fromkeys(hosts)} for name, hosts in self.groups.items()}
            single = {"cluster_control_plane_endpoint": f"{HOSTS['cp1'].address}:6443", "cluster_virtual_ip": ""}
            everything["vars"] |= {**({} if "load_balancers" in self.groups else single), **self.variables, **more}

        return rewritten(self.folder, change)

    def play(self, book, *argv, **more):
        return playbook(*argv, inventory=self.inventory(**more), book=f"playbooks/{book}.yml", seconds=1800)
