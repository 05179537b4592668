# SPDX-License-Identifier: GPL-3.0-or-later
"""A checkpoint is a saved state from before a step. These functions add the files of the test, and bring them back."""

from __future__ import annotations

import shutil
from pathlib import Path

from plans import Plan

LOGS = ("runs", "soak.log")
"""They stay in their place, so that a continued test keeps the logs of its failure."""


def add_files(checkpoint: Path, plan: Plan, folder: Path, bundle: Path | None) -> None:
    """Store the cluster's folder, with its memory, kubeconfig, key and snapshots."""
    shutil.copytree(folder, checkpoint / "soak/cluster", ignore=shutil.ignore_patterns(*LOGS))
    if bundle:
        shutil.copytree(bundle, checkpoint / "soak/bundle", symlinks=True)
    plan.write(checkpoint)  # last, because it marks the checkpoint as complete


def restore_files(checkpoint: Path, folder: Path, bundle: Path | None) -> None:
    """Bring the files back, and remove newer ones, such as a snapshot of the step that has failed."""
    for path in folder.glob("*"):
        if path.name not in LOGS:
            _remove(path)
    shutil.copytree(checkpoint / "soak/cluster", folder, dirs_exist_ok=True)
    if bundle:
        _remove(bundle)
        shutil.copytree(checkpoint / "soak/bundle", bundle, symlinks=True)


def _remove(path: Path) -> None:
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)
