# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a host's containerd that a new file keeps, although the inventory does not name them. Pure.

Without its folders and its snapshotter, containerd would lose all images and containers. So these always stay.
Mirrors, logins and the use of SELinux stay only if they are from before the first run, so that those of a variable end
with it.

Each configuration here is the whole output of ``containerd config dump``, which includes the defaults.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from .._common.problems import Problem, Refusal, some
from .containerd_imports import CRI_IMAGES, CRI_RUNTIME, CRI_V1, Table
from .runtime_files import CONTAINERD_CONFIG, CONTAINERD_HOSTS, SNAPSHOT_SETTINGS, Wanted, merged

_STORAGE = ("root", "state", "proxy_plugins")
_SNAPSHOTTERS = "io.containerd.snapshotter.v1."
# Defaults of some releases, which are in many files because people begin with `containerd config default`.
_DEFAULT_MIRROR = {"endpoint": ["https://registry-1.docker.io"]}
_DEFAULT_FOLDERS = f"{CONTAINERD_HOSTS}:/etc/docker/certs.d"


def added(wanted: Wanted, *, now: Table, planned: Table, original: Table) -> Wanted:
    """Return the wanted settings together with those that stay. The inventory overrides them.

    Args:
        now: the present configuration.
        planned: that of a file with only the wanted settings.
        original: that of the file from before the first run.

    Raises:
        Refusal: mirrors would be lost, because containerd cannot combine them with those of the inventory.
    """
    lost = _difference(now, planned) if planned else {}  # containerd refuses that file later, with its reason
    storage = {name: lost[name] for name in _STORAGE if name in lost}
    if plugins := {name: table for name, table in lost.get("plugins", {}).items() if name.startswith(_SNAPSHOTTERS)}:
        storage["plugins"] = plugins
    cri, inherited = _cri(lost), _common(_cri(lost), _cri(original))
    kept: dict[str, Any] = {
        "containerd": {name: value for name, value in cri.get("containerd", {}).items() if name in SNAPSHOT_SETTINGS},
        "registry": _registry(inherited.get("registry", {}), wanted),
        "enable_selinux": inherited.get("enable_selinux"),
    }
    if _has_kept_folders(_cri(now), _cri(original), wanted):
        kept["registry"]["config_path"] = _folders(_cri(original)["registry"]["config_path"], wanted)
    kept = {name: value for name, value in kept.items() if value}
    return replace(wanted, cri=merged(kept, wanted.cri), settings=merged(storage, wanted.settings))


def _cri(configuration: Table) -> dict[str, Any]:
    """Return the settings of the CRI with their names in containerd 1."""
    plugins = configuration.get("plugins", {})
    images = dict(plugins.get(CRI_IMAGES, {}))
    images["containerd"] = {name: images.pop(name) for name in SNAPSHOT_SETTINGS if name in images}
    return merged(merged(plugins.get(CRI_V1, {}), plugins.get(CRI_RUNTIME, {})), images)


def _registry(inherited: Table, wanted: Wanted) -> dict[str, Any]:
    """Return the mirrors in the old format, their TLS settings and the logins, unless variables replace them."""
    mirrors = {
        registry: mirror
        for registry, mirror in inherited.get("mirrors", {}).items()
        if registry not in wanted.mirrors and mirror != _DEFAULT_MIRROR
    }
    uses_folders = bool(wanted.mirrors or wanted.cri.get("registry", {}).get("config_path"))
    if mirrors and uses_folders:
        found, expected = f"mirrors of {some(sorted(mirrors))} in the old format", "all mirrors in one format"
        action = "Add them to cluster_registry_mirrors, or remove them from this file."
        raise Refusal([Problem("this host", CONTAINERD_CONFIG, found, expected, action, "ConflictingVariables")])
    with_login = {"registry-1.docker.io" if registry == "docker.io" else registry for registry in wanted.credentials}
    configs = {}
    for host, config in inherited.get("configs", {}).items():
        is_replaced = {"tls": uses_folders, "auth": host in with_login}
        if rest := {name: table for name, table in config.items() if not is_replaced.get(name)}:
            configs[host] = rest
    return {name: table for name, table in (("mirrors", mirrors), ("configs", configs)) if table}


def _has_kept_folders(now: Table, original: Table, wanted: Wanted) -> bool:
    """Return whether containerd still reads its mirrors from other folders, as it did before the first run."""
    before, present = (cri.get("registry", {}).get("config_path", "") for cri in (original, now))
    if before in ("", CONTAINERD_HOSTS, _DEFAULT_FOLDERS) or "mirrors" in wanted.cri.get("registry", {}):
        return False
    return bool(present.endswith(before))


def _folders(original: str, wanted: Wanted) -> str:
    """Return the folders with mirrors. containerd uses the first one that has a registry."""
    needs_ours = wanted.mirrors and CONTAINERD_HOSTS not in original.split(":")
    return f"{CONTAINERD_HOSTS}:{original}" if needs_ours else original


def _difference(table: Table, other: Table) -> dict[str, Any]:
    """Return the settings that the other table lacks or changes. A dump has an empty value for each unset one."""
    found: dict[str, Any] = {}
    for name, value in table.items():
        if isinstance(value, Mapping):
            if inner := _difference(value, other.get(name, {})):
                found[name] = inner
        elif value != other.get(name) and (value or other.get(name)):
            found[name] = value
    return found


def _common(table: Table, other: Table) -> dict[str, Any]:
    """Return the settings that both tables have with the same value."""
    found: dict[str, Any] = {}
    for name, value in table.items():
        if isinstance(value, Mapping):
            if inner := _common(value, other.get(name, {})):
                found[name] = inner
        elif value == other.get(name):
            found[name] = value
    return found
