# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warnings on variables in a group that never reads them. For ``Variable.groups``, the same is an error."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from . import variables

_NODES = ("control_plane", "workers")
_WITH_KUBELET = (*_NODES, "etcd")
# By the beginning of the names.
_READERS = {
    r"control_plane_(init|join)_|cluster_etcd_(ca|certificate|key)_file": ("control_plane",),
    r"snapshot_(timeout_seconds|package_manager)|take_over_confirm": ("control_plane", "etcd"),
    r"worker_join_": ("workers",),
    r"load_balancer_": ("load_balancers",),
    r"etcd_(?!maintenance_|restore_)": ("etcd", "control_plane"),
    r"virtual_ip_|cluster_virtual_ip_(interface|password)": ("load_balancers", "control_plane"),
    r"cluster_(hook_(?!reinstall)|node_labels|node_taints|join_configuration|patches|verify_)": _NODES,
    r"cni_|local_proxy_|node_labels_|health_probe_pods": _NODES,
    r"(upgrade|reboot|remove_node|replace|change_network)_drain_": _NODES,
    r"container_runtime_|kubernetes_packages_|certificates_": _WITH_KUBELET,
    r"preflight_|cluster_(iptables|selinux|hosts_entries)": _WITH_KUBELET,
    r"cluster_(bin_dir|checksums|cni_|container|cri|docker_|install_|package_|registry_|release_)": _WITH_KUBELET,
}


def groups_of(name: str) -> tuple[str, ...]:
    """Return the groups that read a variable; none if any host can."""
    return next((groups for pattern, groups in _READERS.items() if re.match(pattern, name)), ())


def unread(names_by_host: Mapping[str, Collection[str]], groups: Mapping[str, frozenset[str]]) -> Iterator[Problem]:
    """Find the variables that only such hosts have which do not read them."""
    for name in variables.all_names() & set().union(*names_by_host.values()):
        readers = {host for group in groups_of(name) for host in groups[group]}
        owners = {host for host, names in names_by_host.items() if name in names}
        if readers and not readers & owners:
            yield from (variables.unused(host, name, groups_of(name)) for host in owners)
