# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kernel parameters of this host, and the files that set them at boot."""

from __future__ import annotations

import glob
from pathlib import Path

from .._common.changes import ChangeFailed
from .._common.files import read_text
from . import settings


def files(*planned: str) -> dict[str, str]:
    """Return the text of each file in the order of systemd-sysctl. The ``planned`` ones need not exist."""
    present = [path for folder in settings.SYSCTL_FOLDERS for path in glob.glob(f"{folder}/*.conf")]
    return {path: read_text(path) or "" for path in settings.sysctl_order([*planned, *present])}


def write(path: str, value: object) -> None:
    try:
        Path(path).write_text(f"{value}\n", encoding="utf-8")
    except OSError as error:
        raise ChangeFailed(
            f"{path}: found an error for the value {value} ({error.strerror}), expected none [CommandFailed]. "
            "Correct the name or the value, and run again."
        ) from error
