# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change the text of kubeadm-flags.env, in which kubeadm gives the kubelet its flags. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence

from .._common import environment_file

_VARIABLE = "KUBELET_KUBEADM_ARGS"


def parse(text: str) -> list[tuple[str, str]]:
    """Return the name and the value of each flag."""
    return [_name_and_value(flag) for flag in _flags(text)]


def without(text: str, names: Collection[str]) -> str:
    return changed(text, names, [])


def changed(text: str, removed: Collection[str], new: Sequence[str]) -> str:
    """Return the text without the removed names, and with the new flags, which have the form ``--name=value``."""
    names = {*removed, *(_name_and_value(flag)[0] for flag in new)}
    flags = _flags(text)
    kept = [*(flag for flag in flags if _name_and_value(flag)[0] not in names), *new]
    return text if kept == flags else environment_file.with_value(text, _VARIABLE, " ".join(kept))


def _flags(text: str) -> list[str]:
    """Split the variable into its flags. A person may have written ``--name value``."""
    line = environment_file.variables(text).get(_VARIABLE, "")
    return [flag for flag in re.split(r"\s+(?=--?[a-z])", line.strip()) if flag]


def _name_and_value(flag: str) -> tuple[str, str]:
    name, *value = re.split(r"=|\s+", flag.lstrip("-"), maxsplit=1)
    return name, "".join(value)
