# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventories for the tests of charts and bundles."""

from __future__ import annotations

from types import MappingProxyType

from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory

from .hostvars import task_vars

USUAL = MappingProxyType({"control_plane": ["cp1"], "workers": ["w1"]})


def inventory(groups=USUAL, dead=(), **variables):
    of_all = {"cluster_kubernetes_version": "1.34.3", "cluster_control_plane_endpoint": "192.0.2.10:6443", **variables}
    hosts = [host for names in groups.values() for host in names if host not in dead]
    given = task_vars(
        dict.fromkeys(hosts, of_all), groups={**dict.fromkeys(GROUPS, ()), **groups, "cluster_dead": dead}
    )
    return Inventory.of_run(hosts, given, Templar(None))
