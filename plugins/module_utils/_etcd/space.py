# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The quotas of running members, and the way out of the alarm NOSPACE with higher ones."""

from __future__ import annotations

from .._common import wait
from .cluster import EtcdCluster
from .maintenance import NOSPACE, despite_alarm

FLAG = "quota-backend-bytes"
_RESTART_SECONDS = 90.0


def is_full(cluster: EtcdCluster) -> bool:
    return any(NOSPACE in member.error for member in cluster.members())


def let_others_go_first(cluster: EtcdCluster, name: str) -> None:
    """Wait until the members with earlier names have a higher quota. This orders the hosts while etcd grants no lock.

    The wait has a limit, because the run may leave hosts out.
    """
    members = cluster.members()
    own_quota = max((cluster.quota(member) for member in members if member.name == name), default=0)
    earlier = [member for member in members if member.name < name]
    wait.until(
        lambda: all(cluster.quota(member) > own_quota for member in earlier), _RESTART_SECONDS * len(earlier), pause=1.0
    )


def disarm_if_raised(cluster: EtcdCluster, name: str) -> None:
    """End the alarm if all running members have the new quota of this one, and their files fit into it."""
    members = [member for member in despite_alarm(cluster.members()) if member.healthy]
    quotas = {member.name: cluster.quota(member) for member in members}
    if all(member.file_bytes < quotas.get(name, 0) <= quotas[member.name] for member in members):
        disarm(cluster)


def disarm(cluster: EtcdCluster) -> None:
    for alarm in cluster.ask("/maintenance/alarm", {"action": "GET"}).get("alarms", ()):
        if alarm["alarm"] == NOSPACE:
            cluster.ask("/maintenance/alarm", {**alarm, "action": "DEACTIVATE"})
