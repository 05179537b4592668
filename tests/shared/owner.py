# SPDX-License-Identifier: GPL-3.0-or-later
"""A user with a key pair for snapshots."""

from __future__ import annotations

import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from support import INVENTORY, ROOT, Run, playbook

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age

OPENED = "/root/opened"
SHOWN = {"ANSIBLE_SHOW_CUSTOM_STATS": "1"}


@dataclass(frozen=True)
class Owner:
    """A user with a key pair, and the snapshots encrypted to it.

    Attributes:
        folder: contains the private key and the snapshots.
        inventory: the cluster's inventory.
    """

    folder: Path
    inventory: Path = INVENTORY

    @property
    def private(self) -> Path:
        return self.folder / "key.txt"

    @property
    def public(self) -> str:
        return age.recipient_of(self.private.read_text())

    @property
    def snapshots(self) -> list[Path]:
        return sorted(path for path in self.folder.glob("kept/*") if path.name != ".gitignore")

    def take(self, *more: str, key: str | None = None) -> Run:
        # A path relative to the working directory, as users type it.
        kept = os.path.relpath(self.folder / "kept", ROOT)
        given = {"snapshot_public_key": key or self.public, "snapshot_directory": kept}
        return playbook(
            "-e", json.dumps(given), *more, inventory=self.inventory, book="playbooks/snapshot.yml", env=SHOWN
        )

    def open(self, name: str, *more: str, key: Path | None = None) -> Run:
        given = {
            "open_snapshot_host": name,
            "open_snapshot_file": os.path.relpath(self.snapshots[0], ROOT),
            "open_snapshot_private_key": str(key or self.private),
            "open_snapshot_files_dest": OPENED,
            "open_snapshot_dest": f"{OPENED}/etcd.db",
        }
        return playbook("-e", json.dumps(given), *more, inventory=self.inventory, book="playbooks/open_snapshot.yml")

    def rehearse(self, *more: str) -> Run:
        given = {
            "rehearse_restore_private_key": str(self.private),
            "snapshot_directory": os.path.relpath(self.folder / "kept", ROOT),
        }
        book = "playbooks/rehearse_restore.yml"
        return playbook("-e", json.dumps(given), *more, inventory=self.inventory, book=book, env=SHOWN)


def create_owner(folder: Path, inventory: Path = INVENTORY) -> Owner:
    """Create a key pair with the command from docs/operations/backup_restore.md."""
    subprocess.run(["age-keygen", "-o", "key.txt"], cwd=folder, check=True, capture_output=True)
    return Owner(folder, inventory)
