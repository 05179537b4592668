# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pod network in a restore. A snapshot can be from before a change of the network, or from its middle. Pure."""

from __future__ import annotations

from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions, node_side
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import NetworkChange

from ...._input import network_moves, pod_network
from ...._input.wanted import Wanted
from ...._state.observation import Observation
from .source import Source


def refusals(wanted: Wanted, source: Source) -> list[Problem]:
    """Refuse an inventory with another network. The data has the objects and the pods' addresses of its own one."""
    mode = wanted.needs.calico_mode
    if source.network_change:
        change = NetworkChange.of(source.network_change)
        is_known = network_moves.side_for(change, wanted.network, mode)
        return [] if is_known else [_other("cluster_network", wanted.network, change.former.name, source)]
    if wanted.network == pod_network.NONE or not source.network:
        return []
    if wanted.network != source.network:
        return [_other("cluster_network", wanted.network, source.network, source)]
    if mode and source.calico_mode not in ("", mode):
        return [_other("cluster_calico_mode", mode, source.calico_mode, source)]
    return []


def _other(variable: str, found: str, saved: str, source: Source) -> Problem:
    action = f"Set it to {saved}, with the other variables of that network. You can change it again after the restore."
    return Problem(CLUSTER, variable, found, f"{saved}, as in {source.title}", action, "FixedSetting")


def _others(source: Source, node: Observation) -> list[str]:
    """Return the networks that have a configuration on the node, and that the source lacks."""
    saved = {source.network}
    if source.network_change:
        change = NetworkChange.of(source.network_change)
        saved = {change.former.name, change.next.name}
    return sorted(set(map(descriptions.of_configuration, node.machine.get("cni", ()))) - {"", *saved})


def are_different(source: Source, node: Observation) -> bool:
    """Return whether the node has pods or settings of a network that the restored cluster lacks."""
    if source.network not in descriptions.OF_NODES:
        return False
    is_changing = bool(node_side.chosen(node.machine.get("cni", ())))
    return bool(_others(source, node)) or (is_changing and not source.network_change)


def removal(wanted: Wanted, source: Source, node: Observation) -> dict[str, Any]:
    """Return what the step ``clear`` needs to remove such networks from a node."""
    if not are_different(source, node):
        return {}
    return {"other_networks": _others(source, node), "pod_subnet": str(wanted.pods[0])}
