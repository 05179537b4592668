# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that the user's settings of containerd name, and that this host lacks."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from typing import Any

BASE_SPEC, PROGRAM = "base_runtime_spec", "BinaryName"


def missing(variables: Mapping[str, Any]) -> dict[str, str]:
    """Return the name of the setting for each missing path. ``variables`` are those of the lookup host_settings."""
    runtime = variables.get("container_runtime_name") or variables.get("cluster_container_runtime") or "containerd"
    cri = variables.get("container_runtime_cri_settings", variables.get("cluster_containerd_cri_settings"))
    return {path: name for name, path in _named(cri) if not os.path.isfile(path)} if runtime == "containerd" else {}


def _named(table: object) -> Iterator[tuple[str, str]]:
    for name, value in table.items() if isinstance(table, Mapping) else ():
        if name in (BASE_SPEC, PROGRAM) and str(value).startswith("/"):
            yield name, value
        yield from _named(value)
