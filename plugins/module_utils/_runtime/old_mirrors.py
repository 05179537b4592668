# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the mirrors in the old format (``registry.mirrors``) in containerd's file, so that a plan can judge them.

It reads only the headers of tables. ``containerd config dump`` knows more, but would slow down each plan.
"""

from __future__ import annotations

import re

from .._common import constants
from .._common.files import WRITTEN, read_text

_MIRROR = re.compile(r"""(?ms)^[ \t]*\[[^\n]*\.registry\.mirrors\.["']?([^"'\]\n]+)["']?](.*?)(?=^[ \t]*\[\w|\Z)""")
_URL = re.compile(r"""["']([^"'\n]+)["']""")
# It is in many files, because people begin with `containerd config default`.
_DEFAULT_URLS = ["https://registry-1.docker.io"]


def observe() -> dict[str, list[str]]:
    """Return the registries that have such mirrors (``present``), and those of them that a run would keep."""
    text = read_text(constants.CONTAINERD_CONFIG) or ""
    present = kept = _registries(text)
    if present and text.startswith(f"{WRITTEN}\n"):
        kept = present & _registries(read_text(constants.CONTAINERD_ORIGINAL) or "")
    return {"present": sorted(present), "kept": sorted(kept)}


def _registries(text: str) -> set[str]:
    without_comments = re.sub(r"(?m)(^|\s)#.*", "", text)
    return {registry for registry, table in _MIRROR.findall(without_comments) if _URL.findall(table) != _DEFAULT_URLS}
