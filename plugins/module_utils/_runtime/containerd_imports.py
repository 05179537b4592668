# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of containerd that other tools make.

NVIDIA's ``nvidia-ctk runtime configure`` writes a drop-in from 1.18 on, and into containerd's own file before. How a
drop-in is merged depends on containerd (mergeConfig in its config.go). containerd 1 takes a plugin's whole table from
it, and containerd 2 each setting. Up to 2.2, a drop-in of another version can lose its settings.

All tables here are those below ``plugins`` in the output of ``containerd config dump``. That output includes the
defaults and the drop-ins, with the names of the installed version.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

Table = Mapping[str, Any]

CRI_V1 = "io.containerd.grpc.v1.cri"
CRI_IMAGES = "io.containerd.cri.v1.images"
CRI_RUNTIME = "io.containerd.cri.v1.runtime"


def left_out(now: Table, planned: Table) -> dict[str, Any]:
    """Settings of the CRI that other tools have made and that a planned file would remove.

    These are runtimes, the choice of one of them as the default, and the use of CDI devices.
    """
    before, after = _runtime_settings(now), _runtime_settings(planned)
    known = after.get("containerd", {}).get("runtimes", {})
    containerd = before.get("containerd", {})
    runtimes = {name: _set(table) for name, table in containerd.get("runtimes", {}).items() if name not in known}
    result: dict[str, Any] = {"containerd": {"runtimes": runtimes}} if runtimes else {}
    if containerd.get("default_runtime_name") in runtimes:
        result["containerd"]["default_runtime_name"] = containerd["default_runtime_name"]
    if before.get("enable_cdi") and not after.get("enable_cdi"):
        result["enable_cdi"] = True
    return result


def overridden(written: Table, alone: Table, together: Table) -> list[str]:
    """The CRI's settings that a file has and that drop-ins replace, without values that may be a registry's password.

    Args:
        written: the tables of the file itself.
        alone: what containerd makes of this file without drop-ins.
        together: what it makes of it with them.
    """
    return [
        ".".join(path[1:])
        + ("" if "registry" in path else f" = {_at(together, path)!r} instead of {_at(alone, path)!r}")
        for path in _leaves(written)
        if path[0] in (CRI_V1, CRI_IMAGES, CRI_RUNTIME) and _at(alone, path) != _at(together, path)
    ]


def ignored_logins(written: Table, effective: Table) -> list[str]:
    """The registries whose login is in the file, but not in what containerd makes of it."""
    passwords = (path for path in _leaves(written) if path[1:3] == ("registry", "configs") and path[-1] == "password")
    return [path[3] for path in passwords if _at(written, path) and not _at(effective, path)]


def _runtime_settings(plugins: Table) -> Table:
    return plugins.get(CRI_RUNTIME) or plugins.get(CRI_V1) or {}


def _set(table: Table) -> dict[str, Any]:
    """A table without Go's zero values: empty texts and lists, zero and false."""
    inner = {name: _set(value) if isinstance(value, Mapping) else value for name, value in table.items()}
    return {name: value for name, value in inner.items() if value}


def _leaves(table: Table, path: tuple[str, ...] = ()) -> Iterator[tuple[str, ...]]:
    for name, value in table.items():
        if isinstance(value, Mapping):
            yield from _leaves(value, (*path, name))
        else:
            yield (*path, name)


def _at(table: Any, path: tuple[str, ...]) -> Any:
    for name in path:
        table = table.get(name, {}) if isinstance(table, Mapping) else {}
    return None if table == {} else table
