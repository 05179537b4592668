# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods whose address has no lease of the plugin host-local, which ``bridge`` uses.

The plugin keeps a file for each address, with the ID of the sandbox. Without it, the next pod can get the same address.
"""

from __future__ import annotations

import glob
import os
from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Any

from .._common.files import read_text
from .._common.https_json import Document
from .._kubernetes import pods
from .._kubernetes.client import is_ready
from . import reservations

LEASES = "/var/lib/cni/networks"


def folder_of(plugins: Iterable[Mapping[str, Any]]) -> str:
    """Return where these plugins keep their leases; empty if they do not use host-local."""
    for plugin in plugins:
        ipam = plugin.get("ipam") or {}
        if ipam.get("type") == "host-local":
            return str(ipam.get("dataDir") or LEASES)
    return ""


def read(folder: str) -> dict[str, str]:
    """Return the ID of the sandbox by address."""
    owners = {}
    for path in glob.glob(f"{glob.escape(folder)}/*/*"):
        name = os.path.basename(path)
        if name != "lock" and not name.startswith("last_reserved_ip"):
            owners[name] = (read_text(path) or "").strip().partition("\n")[0].strip()
    return owners


def stale_pods(candidates: Iterable[Document], owners: Mapping[str, str]) -> list[str]:
    """Return the pods without a lease, and those that share an address. The API does not say which of them has it."""
    # A pod that is not Ready can still show the address of its former sandbox.
    serving = [pod for pod in candidates if reservations.can_restart(pod) and is_ready(pod)]
    addresses = {pods.title(pod): pod["status"]["podIP"] for pod in serving if pod["status"].get("podIP")}
    users = Counter(addresses.values())
    return sorted(name for name, address in addresses.items() if address not in owners or users[address] > 1)
