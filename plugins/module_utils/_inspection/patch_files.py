# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the patches for kubeadm on this host, without their content, which can have secrets."""

from __future__ import annotations

import glob
import os
from functools import lru_cache
from pathlib import Path
from typing import Any

from .._kubeadm import patches
from .._security import files


@lru_cache  # the plan asks for the same patch of each host
def digest(name: str, content: bytes) -> str:
    return files.digest(name, content)


def observe() -> dict[str, dict[str, Any]]:
    """Return by file name each patch's ``digest``, and the names of the flags or kubelet fields that it ``sets``."""
    described = {}
    for path in filter(os.path.isfile, glob.glob(f"{patches.FOLDER}/*")):
        name = os.path.basename(path)
        if name != patches.OF_NODE and name.startswith(tuple(patches.TARGETS)):
            names = patches.kubelet_fields(target=name) if name.startswith(patches.KUBELET) else patches.flags(name)
            described[name] = {"digest": digest(name, Path(path).read_bytes()), "sets": names}
    return described
