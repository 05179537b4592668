# SPDX-License-Identifier: GPL-3.0-or-later
"""The request of an upgrade, for a cluster that a test has made up."""

import datetime

from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade.request import Request, Sources

from .inventories import inventory


def request(wanted, seen, options, **variables):
    groups = {name: sorted(getattr(wanted, name)) for name in ("control_plane", "workers", "etcd")}
    return Request(
        state=State(wanted, seen),
        options=options,
        sources=Sources(inventory(groups, **variables), groups),
        with_network=False,
        has_bundle=False,
        hooks={},
        inventories=["hosts"],
        now=datetime.datetime(2026, 1, 1, tzinfo=datetime.UTC),
    )
