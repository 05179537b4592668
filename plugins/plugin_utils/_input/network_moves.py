# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The changes of the pod network that change_network.yml makes. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import (
    CODE,
    FORMER,
    NEXT,
    SIDES,
    NetworkChange,
    Side,
)

from . import subnets

POSSIBLE = "bridge or Flannel to Calico or Cilium, Calico to Cilium, or Calico's ipip or bgp to vxlan"
_NEXT_NETWORKS = {"bridge": ("calico", "cilium"), "flannel": ("calico", "cilium"), "calico": ("cilium",)}


def is_possible(running: str, wanted: str, running_mode: str = "", wanted_mode: str = "") -> bool:
    """Return whether a cluster can get from one value of ``cluster_network`` and of Calico's mode to another."""
    if running == wanted:
        return running_mode in ("ipip", "bgp") and wanted_mode == "vxlan"
    return wanted in _NEXT_NETWORKS.get(running, ())


def is_enlarged(running: str | None, wanted: Sequence[subnets.Network]) -> bool:
    """Return whether the wanted pod subnet is a larger one around the running one, which only a change can bring."""
    if not running or "," in running or len(wanted) != 1:
        return False
    (present,) = subnets.parse(running)
    return subnets.overlap(present, wanted[0]) and wanted[0].prefixlen < present.prefixlen


def side_for(change: NetworkChange, network: str, mode: str) -> str:
    """Return the side of a begun change that an inventory with these values asks for; empty for a third network."""
    if (network, mode) == (change.next.name, change.next.mode):
        return NEXT
    return FORMER if network == change.former.name and mode in ("", change.former.mode) else ""


def other_target(change: NetworkChange, network: str, mode: str) -> Problem:
    """Return the error for an inventory that asks for a network which the change can no longer reach."""
    possible = " or ".join(change.side(side).title for side in SIDES if side != change.leaving)
    action = "Correct the inventory, and finish the change that has begun with change_network.yml."
    return Problem(CLUSTER, "cluster_network", Side(network, mode).title, possible, action, CODE)
