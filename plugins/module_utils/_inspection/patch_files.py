# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the patches for kubeadm on this host, without their content, which can have secrets."""

from __future__ import annotations

import contextlib
import glob
import json
import os
import re
from functools import lru_cache
from pathlib import Path
from typing import Any

from .._common import yaml_text
from .._kubeadm import patches
from .._security import files

_IMAGE_OR_STORAGE = re.compile(r"\bimage(PullSecrets)?\b|\bvolume(s|Mounts)\b|ETCD_|--[a-z-]+-dir\b")


@lru_cache  # the plan asks for the same patch of each host
def digest(name: str, content: bytes) -> str:
    return files.digest(name, content)


def describe(name: str, content: bytes) -> dict[str, Any]:
    """Return the ``digest`` of a patch, and whether it names an image, a volume, a folder or a variable of etcd."""
    text = content.decode(errors="replace")
    with contextlib.suppress(yaml_text.Malformed):  # then each word counts
        text = json.dumps(yaml_text.load_all(text, name))
    return {"digest": digest(name, content), "sets_image_or_storage": bool(_IMAGE_OR_STORAGE.search(text))}


def observe() -> dict[str, dict[str, Any]]:
    """Describe each patch, with the names of the flags or of the kubelet's fields that it ``sets``."""
    descriptions = {}
    for path in filter(os.path.isfile, glob.glob(f"{patches.FOLDER}/*")):
        name = os.path.basename(path)
        if name not in (patches.OF_NODE, patches.DEFAULTS) and name.startswith(tuple(patches.TARGETS)):
            names = patches.kubelet_fields(target=name) if name.startswith(patches.KUBELET) else patches.flags(name)
            descriptions[name] = {**describe(name, Path(path).read_bytes()), "sets": names}
    return descriptions
