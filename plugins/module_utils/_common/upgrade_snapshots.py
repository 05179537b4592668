# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of the snapshots that upgrades leave on hosts. Other files in their folder belong to the user."""

from __future__ import annotations

import glob
import os
import re

from . import constants, versions

ENCRYPTED = ".tar.age"

_NAME = re.compile(r"(?P<id>\w+)-(?P<time>\d{8}T\d{6}Z)-(?:v(?P<version>[\d.]+)|continued)\.(?:db|tar\.age)")


def path_of(cluster_id: str, time: str, version: versions.Version | None, *, encrypted: bool) -> str:
    """Return the path of a new snapshot. In the middle of an upgrade, the cluster has no single version."""
    label = f"v{version}" if version else "continued"
    return f"{constants.SNAPSHOTS}/{cluster_id}-{time}-{label}{ENCRYPTED if encrypted else '.db'}"


def stored() -> list[str]:
    """Return the paths of the snapshots on this host, the oldest first."""
    return sorted(filter(time_of, glob.glob(f"{constants.SNAPSHOTS}/*")), key=time_of)


def time_of(path: str) -> str:
    """Return when the snapshot was taken, or an empty text for another file."""
    name = _NAME.fullmatch(os.path.basename(path))
    return name["time"] if name else ""


def cluster_id_of(path: str) -> str:
    """Return the ID that the snapshot's cluster had, or an empty text for another file."""
    name = _NAME.fullmatch(os.path.basename(path))
    return name["id"] if name else ""


def version_of(path: str, cluster_id: str) -> versions.Version | None:
    """Return the version to which the snapshot brings this cluster back."""
    name = _NAME.fullmatch(os.path.basename(path))
    return versions.find(name["version"]) if name and name["id"] == cluster_id else None
