# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reservations for the system and an orderly shutdown, for the nodes that do not have these defaults yet. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import by_value, some

from ...._frame import rolling
from ...._health.finding import State
from ...._state.observation import Observation
from ...._subjects.control_plane import kubelet_defaults, kubelets, settings
from ...._subjects.control_plane.kubelet_defaults import FIRST_MINOR, PERIOD, RESERVED, Own
from .plan import Protection, Protections

NAME = "kubelet_defaults"
_RESERVATIONS, _SHUTDOWN = "the reservations for the system", "the orderly shutdown"


def offers(
    state: State, made: rolling.Rolling, drained: Mapping[str, str], new_requests: int = 0
) -> Iterator[Protection]:
    """Yield one offer for all nodes that get something, and one for each reason to leave some out.

    ``drained`` has the present version of each kubelet that the run drains. ``new_requests`` are the bytes of memory
    for the pods that the run adds to each node.
    """
    # kubeadm writes the configuration of these while they are drained, so that they need no restart of their own.
    upgraded = {host for host, version in drained.items() if version != f"v{state.wanted.version}"}
    gains: dict[str, str] = {}
    options: dict[str, dict[str, Any]] = {}
    obstacles: dict[str, dict[str, str]] = {_RESERVATIONS: {}, _SHUTDOWN: {}}
    for host in sorted(state.wanted.scope & made.names.keys() - {*made.order.later}):
        node = state.answered.get(host)
        if not node or not node.has_run:
            continue
        node = _with_requests(node, new_requests)
        own = kubelets.own(state.wanted.details, host, node, state.api.settings.get("kubelet", ""))
        present, former = kubelets.present(node), kubelet_defaults.recorded(node) or {}
        general = _general_obstacle(state, node, is_upgraded=host in upgraded)
        # Only site.yml changes the defaults that a node already has.
        defaults = (
            former if general else settings.combined(kubelet_defaults.of_running_node(node, own, present), former)
        )
        for title, reason in _obstacles(node, own, former, general):
            obstacles[title][host] = reason
        if defaults != former:
            gains[host] = kubelet_defaults.described(defaults)
            options[host] = {"defaults": defaults}
            if host not in upgraded:
                options[host]["configuration"] = settings.dump(settings.combined(present, defaults))
    if options:
        yield Protection(
            name=NAME,
            title="the defaults of kubelets",
            action="; ".join(f"{text} ({some(hosts)})" for text, hosts in by_value(gains).items()),
            hosts=list(options),
            options=options,
        )
    for title, reasons in obstacles.items():
        for reason, hosts in by_value(reasons).items():
            yield Protection(NAME, f"{title} on {some(hosts)}", obstacle=reason)


def reservations(state: State, protections: Protections) -> list[dict[str, Any]]:
    """Return the memory that the run takes from the pods of each node, as the module ``drain_plan`` reads it."""
    reserved = []
    for host, options in protections.result().get(NAME, {}).get("options", {}).items():
        node = state.answered[host]
        if amount := kubelet_defaults.added_reservation(node, options["defaults"], kubelets.present(node)):
            has_own_restart = "configuration" in options
            reserved.append({"node": node.node_name, "memory_bytes": amount, "at_drain": not has_own_restart})
    return reserved


def _with_requests(node: Observation, memory_bytes: int) -> Observation:
    free = node.kubelet.get("unrequested_memory")
    return node if free is None else replace(node, kubelet={**node.kubelet, "unrequested_memory": free - memory_bytes})


def _general_obstacle(state: State, node: Observation, *, is_upgraded: bool) -> str:
    if state.wanted.version.minor < FIRST_MINOR:
        return f"kubeadm keeps the settings of single nodes only from 1.{FIRST_MINOR} on"
    if "kubespray" in node.kubelet_unit or not kubelets.present(node):
        return "the run cannot read the kubelet's configuration"
    if is_upgraded:
        return ""
    described = state.api.nodes.get(node.node_name, {})
    if not described.get("ready") or described.get("kubelet") != f"v{state.wanted.version}":
        return "the node is not Ready with this version"
    return "a change of the kubelet's configuration waits for its restart" if node.kubelet.get("restarts") else ""


def _obstacles(node: Observation, own: Own, former: dict[str, Any], general: str) -> Iterator[tuple[str, str]]:
    """Yield what the node goes without, although the user has not decided so, and the reason."""
    if not own.reserves("memory") and "memory" not in former.get(RESERVED, ()):
        wanted = {RESERVED: kubelet_defaults.reservations(node)}
        no_room = kubelet_defaults.lack_of_room(node, wanted, kubelets.present(node))
        if reason := general or own.against_reservations or no_room:
            yield _RESERVATIONS, reason
    if not own.sets_shutdown and PERIOD not in former:
        no_logind = "its times have no effect until systemd-logind runs" if kubelet_defaults.lacks_logind(node) else ""
        if reason := general or own.against_shutdown or no_logind:
            yield _SHUTDOWN, reason
