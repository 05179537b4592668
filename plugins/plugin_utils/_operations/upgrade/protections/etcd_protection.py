# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The flag with which an etcd member begins no new cluster after a loss of its data. Pure."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.initial_state import begins_new_cluster

from ...._health.finding import State
from ...._state import etcd_views
from .plan import Protection


def offer(state: State) -> Protection | None:
    """Offer the flag to the members in this run that lack it."""
    hosts = [
        host
        for host, observation in state.answered.items()
        if host in state.wanted.scope and begins_new_cluster(observation.etcd.flags)
    ]
    if not hosts:
        return None
    is_sound = all(member.healthy for member in state.members) and not etcd_views.broken_links(state.answered, hosts)
    return Protection(
        name="etcd_protection",
        title="the protection against a new etcd cluster after a loss of data",
        action=f"restart etcd on {some(hosts)} with --initial-cluster-state=existing",
        hosts=hosts,
        obstacle="" if is_sound else "etcd cannot spare a member now",
    )
