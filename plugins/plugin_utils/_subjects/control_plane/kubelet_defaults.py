# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a kubelet gets unless the user sets it: reservations for the system, and time for pods at a shutdown. Pure.

These *defaults* depend on the host, so each node has them in a patch of its own, ``patches.DEFAULTS``. That patch has
only the fields that the user leaves open. A node without it is older than the defaults, or comes from another tool.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import kubelet_flags, patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES, find
from ansible_collections.kubeadm.ha.plugins.module_utils._system.logind import SERVICE as LOGIND
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.placement import thousandths

from ..._state.observation import Observation

Document = dict[str, Any]

FIRST_MINOR = patches.TARGETS[patches.KUBELET]
RESERVED, PERIOD = "systemReserved", "shutdownGracePeriod"
# Pods get Kubernetes' usual 30 s. The critical ones, such as the pod network, stop after them.
SHUTDOWN = {PERIOD: "45s", f"{PERIOD}CriticalPods": "15s"}

# For hosts with less than so many GiB: MiB of memory, and process IDs. The kernel reports a little less than a host
# has, so no usual size is close below and above a limit.
_SIZES = (
    (1.5, 128, 500),
    (3, 256, 1000),
    (6, 512, 1000),
    (12, 768, 1000),
    (24, 1024, 2000),
    (48, 1536, 2000),
    (96, 2048, 4000),
    (float("inf"), 4096, 4000),
)
_RESERVATIONS = (RESERVED, "kubeReserved")
_RESERVING_FLAGS = ("system-reserved", "kube-reserved", "reserved-memory", "memory-manager-policy")
_MIB = 1 << 20


@dataclass(frozen=True)
class Own:
    """What the user has set for one kubelet.

    Attributes:
        configuration: its configuration without the defaults.
        named: the names of the fields that the inventory or a patch sets. Only there, ``0s`` means off: kubeadm
            writes it for each duration that nobody has set.
        flags: its flags. They have precedence over the configuration.
    """

    configuration: Mapping[str, Any]
    named: Collection[str] = ()
    flags: Mapping[str, str] = field(default_factory=dict)

    def reserves(self, resource: str) -> bool:
        return any(find(self.configuration, f"{name}.{resource}") is not None for name in _RESERVATIONS)

    @property
    def sets_shutdown(self) -> bool:
        names = (*SHUTDOWN, f"{PERIOD}ByPodPriority")
        return any(name in self.named or self.configuration.get(name) not in (None, "0s", []) for name in names)

    @property
    def against_reservations(self) -> str:
        """Return the setting with which the kubelet would ignore them, or would not start; empty without one."""
        if self.configuration.get("memoryManagerPolicy") == "Static" or self.configuration.get("reservedMemory"):
            return "the kubelet's memory manager needs reservations that match reservedMemory"
        return next((f"the kubelet has the flag --{name}" for name in _RESERVING_FLAGS if name in self.flags), "")

    @property
    def against_shutdown(self) -> str:
        """Return the setting with which the kubelet would not start; empty without one."""
        of_flag = (gate.partition("=") for gate in self.flags.get("feature-gates", "").split(","))
        gates = {name: value.lower() in ("1", "t", "true") for name, _sign, value in of_flag}
        gates = {**(self.configuration.get("featureGates") or {}), **gates}
        is_on = gates.get("GracefulNodeShutdown", gates.get("AllBeta", True))
        return "" if is_on else "the feature gate GracefulNodeShutdown is off"


def reservations(node: Observation) -> dict[str, str]:
    """Return what a host of this size reserves for the system, the kubelet and the container runtime."""
    size = node.machine.get("memory_mb", 0) * 1_000_000 / (1 << 30)
    memory, pids = next((memory, pids) for limit, memory, pids in _SIZES if size < limit)
    return {"memory": f"{memory}Mi", "pid": str(pids)}


def of_new_node(node: Observation, own: Own) -> Document:
    """Return all defaults that the user leaves open."""
    defaults: Document = {} if own.sets_shutdown or own.against_shutdown else dict(SHUTDOWN)
    reserved = {resource: amount for resource, amount in reservations(node).items() if not own.reserves(resource)}
    if reserved and not own.against_reservations:
        defaults[RESERVED] = reserved
    return defaults


def by_memory(own: Own) -> dict[int, Document]:
    """Return ``of_new_node`` for machines that no run sees, by the least bytes of memory that they have."""
    least_sizes = [0, *(int(limit * (1 << 30)) for limit, _memory, _pids in _SIZES[:-1])]
    machines = {size: Observation("", "", machine={"memory_mb": size // 1_000_000 + 1}) for size in least_sizes}
    return {size: of_new_node(machine, own) for size, machine in machines.items()}


def of_running_node(node: Observation, own: Own, present: Mapping[str, Any]) -> Document:
    """Return those of ``of_new_node`` for which its pods leave room. ``present`` is its configuration."""
    defaults = of_new_node(node, own)
    if lack_of_room(node, defaults, present):
        return _without(defaults, {RESERVED: {"memory": defaults[RESERVED]["memory"]}})
    return defaults


def lack_of_room(node: Observation, defaults: Mapping[str, Any], present: Mapping[str, Any]) -> str:
    """Return why the node cannot reserve this memory; empty if it can. Its kubelet would end pods that do not fit."""
    needed, free = added_reservation(node, defaults, present), node.kubelet.get("unrequested_memory")
    if not needed or needed <= (free or 0):
        return ""
    if free is None:
        return "the requests of its pods are unknown"
    return (
        f"the requests of its pods leave {max(free, 0) // _MIB}Mi of the {defaults[RESERVED]['memory']} that it needs"
    )


def added_reservation(node: Observation, defaults: Mapping[str, Any], present: Mapping[str, Any]) -> int:
    """Return the bytes of memory that these defaults take from what the node offers to pods now."""
    wanted = find(defaults, f"{RESERVED}.memory")
    if not wanted or find(recorded(node), f"{RESERVED}.memory"):
        return 0
    return _bytes([wanted]) - _bytes(find(present, f"{name}.memory") for name in _RESERVATIONS)


def _bytes(quantities: Iterable[Any]) -> int:
    return sum(thousandths(str(text)) for text in quantities if TYPES["quantity"].accepts(text)) // 1000


def recorded(node: Observation) -> Document | None:
    """Return the defaults that a node has, or None if it has no such patch."""
    if "defaults" not in node.kubelet:
        return None
    try:
        defaults = json.loads(node.kubelet["defaults"])
    except ValueError:
        return {}
    return defaults if isinstance(defaults, dict) else {}


def without_recorded(configuration: Mapping[str, Any], node: Observation) -> Document:
    """Return the part of its configuration that is the user's. That includes a default that was changed by hand."""
    return _without(configuration, recorded(node) or {})


def _without(document: Mapping[str, Any], part: Mapping[str, Any]) -> Document:
    rest = dict(document)
    for name, value in part.items():
        if isinstance(value, Mapping) and isinstance(rest.get(name), Mapping):
            rest[name] = _without(rest[name], value)
        if name in rest and rest[name] in (value, {}):
            del rest[name]
    return rest


def only_recorded(defaults: Mapping[str, Any], node: Observation) -> Document:
    """Return those of these defaults that the node already has."""
    return _without(defaults, _without(defaults, recorded(node) or {}))


def flags_of(node: Observation, removed: Collection[str] = ()) -> dict[str, str]:
    """Return the flags of a running kubelet that stay."""
    flags = {**node.kubelet.get("values", {}), **dict(kubelet_flags.parse(node.kubelet.get("flags", "")))}
    return {name: value for name, value in flags.items() if name not in removed}


def patched_fields(node: Observation, removed: Collection[str] = ()) -> set[str]:
    """Return the fields that the patches on this host set, except for the removed patches."""
    names = (name for name in node.patch_files if name.startswith(patches.KUBELET) and name not in removed)
    return {name for patch in names for name in node.patch_files[patch]["sets"]}


def lacks_logind(node: Observation) -> bool:
    return LOGIND not in node.machine.get("services", (LOGIND,))


def described(defaults: Mapping[str, Any]) -> str:
    """Return what kubelets do with these defaults, for the printed plan."""
    units = {"memory": "of memory", "pid": "process IDs"}
    reserved = " and ".join(f"{amount} {units[resource]}" for resource, amount in defaults.get(RESERVED, {}).items())
    parts = [f"reserve {reserved}"] if reserved else []
    if PERIOD in defaults:
        parts.append(f"delay a shutdown by up to {defaults[PERIOD]}")
    return ", and ".join(parts)
