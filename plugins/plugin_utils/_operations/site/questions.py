# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What ``node_info`` has to find out on the hosts of an inventory. All plans for a whole cluster share it."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import MANY
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd

from ..._input import pod_network, schedules
from ..._input.inventory import Inventory
from ..._subjects.bundle import downloads
from ..._subjects.control_plane import settings
from . import profile_steps

COLLECTION = Path(__file__).resolve().parents[4]


def of(inventory: Inventory, network_objects: Iterable[Mapping[str, Any]]) -> dict[str, Any]:
    """Return the values from which plugins/action/node_info.py makes the options for each host."""
    configuration = inventory.applied["cluster_configuration"]
    return {
        "endpoint": inventory.cluster["cluster_control_plane_endpoint"],
        "local_proxy": inventory.local_proxy,
        "collection": collection_digest(),
        "external_etcd": external_etcd.question(inventory.cluster),
        "flags": settings.new_flags(configuration),
        "security": profile_steps.question(inventory.profile, configuration),
        "network_objects": sorted(map(pod_network.name, network_objects)),
        "virtual_ip_hosts": inventory.virtual_ip_hosts(),
        "releases": [release.key for release in inventory.charts],
        "schedules": schedules.questions(inventory.cluster),
        "look": {
            "version": inventory.cluster["cluster_kubernetes_version"],
            **{group: sorted(inventory.groups[group]) for group in ("control_plane", "etcd")},
            "with_plan": inventory.scope[:MANY],
        },
        "outside": inventory.outside(),
        "downloads": {host: downloads.needed(inventory, host) for host in inventory.scope},
    }


def collection_digest(collection: Path = COLLECTION) -> str:
    """Return a digest of all files of the collection that can change the preparation of a host."""
    digest = hashlib.sha256()
    for folder in ("plugins/module_utils", "plugins/modules", "roles"):
        for path in sorted((collection / folder).rglob("*")):
            if path.is_file() and path.suffix != ".pyc":
                digest.update(f"{path.relative_to(collection)}\0".encode() + path.read_bytes())
    return digest.hexdigest()
