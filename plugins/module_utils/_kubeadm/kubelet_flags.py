# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change the text of kubeadm-flags.env, in which kubeadm gives the kubelet its flags. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection

_ARGUMENTS = re.compile(r'^KUBELET_KUBEADM_ARGS="(.*)"$', re.MULTILINE)


def parse(text: str) -> list[tuple[str, str]]:
    """Return the name and the value of each flag."""
    return [_name_and_value(flag) for line in _ARGUMENTS.findall(text) for flag in _split(line)]


def without(text: str, names: Collection[str]) -> str:
    def shortened(line: re.Match[str]) -> str:
        flags = _split(line[1])
        kept = [flag for flag in flags if _name_and_value(flag)[0] not in names]
        return line[0] if kept == flags else f'KUBELET_KUBEADM_ARGS="{" ".join(kept)}"'

    return _ARGUMENTS.sub(shortened, text)


def _split(line: str) -> list[str]:
    """Split a line into its flags. A person may have written ``--name value``."""
    return [flag for flag in re.split(r"\s+(?=--?[a-z])", line.strip()) if flag]


def _name_and_value(flag: str) -> tuple[str, str]:
    name, *value = re.split(r"[=\s]", flag.lstrip("-"), maxsplit=1)
    return name, "".join(value)
