# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of containerd that a run would replace, without passwords."""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Mapping
from typing import Any

from .._common.files import find_program, read_text
from .._runtime import runtime_files, runtime_releases, toml
from .._system import systemd
from .secrecy import has_secret

_PRIVATE_TABLES = ("configs", "auths", "headers", "header")


def observe(run: systemd.Runner) -> dict[str, Any]:
    """Return containerd's settings and mirrors, or nothing on a host without containerd.

    Returns:
        ``settings``: those in its file that are not its defaults; None if containerd cannot read the file.
        ``withheld``: the names of those that can be secrets. ``mirrors``: as in ``cluster_registry_mirrors``, from the
        files of this collection. ``other_mirrors``: the paths of other such files. ``has_proxy``: a run has set one.
    """
    program, text = find_program(runtime_releases.containerd()), read_text(runtime_files.CONTAINERD_CONFIG)
    if not program or text is None:
        return {}
    withheld: list[str] = []
    try:
        code, dump, _error = run([program, "config", "dump"])
        default = run([program, "config", "default"])[1]
        words = {*re.findall(r"[\w.-]+", re.sub(r"(?m)^\s*#.*", "", text))}
        settings = None if code else _named(toml.load(dump), toml.load(default), words, withheld)
    except ValueError:
        settings = None
    return {
        "program": program,
        "settings": settings,
        "withheld": withheld,
        "mirrors": _mirrors(),
        "other_mirrors": sorted(filter(_has_other_mirror, glob.glob(f"{runtime_files.CONTAINERD_HOSTS}/*/hosts.toml"))),
        "has_proxy": os.path.exists(runtime_files.proxy_file("containerd.service", {}).path),
    }


def _named(table: Mapping[str, Any], default: Any, words: set[str], withheld: list[str]) -> dict[str, Any]:
    """Return the settings that differ from the defaults, and add the names of possible secrets to ``withheld``.

    Only names among the ``words`` of the file count. The dump also has an empty value for each setting that a table of
    the file lacks.
    """
    settings = {}
    for name, value in table.items():
        default_value = default.get(name) if isinstance(default, Mapping) else None
        if value == default_value or (default_value is None and not value):
            continue
        if name in _PRIVATE_TABLES or (not isinstance(value, Mapping) and has_secret(f"{name}={str(value).lower()}")):
            withheld.append(name)
        elif isinstance(value, Mapping):
            if nested := _named(value, default_value, words, withheld):
                settings[name] = nested
        elif name in words:
            settings[name] = value
    return settings


def _has_other_mirror(path: str) -> bool:
    """Return whether this hosts.toml has a mirror that no run has written. kubespray's default has only Docker Hub."""
    text = read_text(path) or ""
    servers = {*re.findall(r"""(?m)^\s*(?:\[host\.|server\s*=\s*)["']([^"']+)""", text)}
    is_default = servers <= {"https://docker.io", "https://registry-1.docker.io"}
    return not (is_default or text.startswith(runtime_files.HEADER))


def _mirrors() -> dict[str, list[dict[str, Any]]]:
    mirrors = {}
    for path in sorted(glob.glob(f"{runtime_files.CONTAINERD_HOSTS}/*/hosts.toml")):
        text = read_text(path) or ""
        if text.startswith(runtime_files.HEADER):  # runs leave the files of others as they are
            registry = os.path.basename(os.path.dirname(path))
            mirrors[registry] = [_mirror(url, table) for url, table in toml.load(text).get("host", {}).items()]
    return mirrors


def _mirror(url: str, table: Mapping[str, Any]) -> dict[str, Any]:
    mirror: dict[str, Any] = {"endpoint": url.replace("/v2/", "/", 1)}
    if "ca" in table:
        mirror["ca"] = (read_text(table["ca"]) or "").replace(runtime_files.HEADER, "")
    if table.get("skip_verify"):
        mirror["skip_verify"] = True
    return mirror
