# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of groups and variables that have no effect: misspelt ones, and those of other installers."""

from __future__ import annotations

import difflib
import functools
import re
from collections.abc import Collection

from . import kubespray_names
from .advice import words

_GROUPS = {
    "control_plane": "controller controlplane cp master server",
    "workers": "agent compute minion node worker",
    "load_balancers": "balancer haproxy lb loadbalancer",
    "etcd": "etcd",
}
_COMMON_NAMES = {
    "k8s_version": "cluster_kubernetes_version",
    "node_ip": "cluster_node_address",
    "pod_cidr": "cluster_pod_subnet",
    "pod_network_cidr": "cluster_pod_subnet",
    "service_cidr": "cluster_service_subnet",
    "vip": "cluster_virtual_ip",
}
SET_BY_THE_PLAN = {
    "virtual_ip_address": "cluster_virtual_ip",
    "virtual_ip_router_id": "cluster_virtual_router_id",
    "cni_node_name": "cluster_node_name",
}
"""Variables of roles that site.yml sets itself, and the variables for users."""
_PRODUCT = re.compile(r"^(k8s|kubernetes|kubeadm_ha|kubeadm|kube)_")
_NODE_LIMIT = r"(max|maximum|limit|canary)(_(node|host|worker)s?)?(_count)?|(node|host|worker)s?_(max|limit)|canaries"
_DRAIN = r"(drain|node|reboot|upgrade)"
# Other names for the variables that restrict a run, with or without cluster_.
_SAFEGUARDS = {
    "cluster_approved_plan": r"approved?_plan(_\w+)?|plan_approv\w+|approv(ed|al)_digest"
    r"|cluster_(plan_)?(digest|approv(e|ed|al))|cluster_plan_(id|hash)",
    "cluster_hook_before_drain": r"hooks?_(before|pre)_drain"
    rf"|cluster_(hooks?_(before|pre)\w*|(before|pre)_{_DRAIN}_hook)",
    "cluster_hook_after_node": r"hooks?_(after|post)_(drain|node)"
    rf"|cluster_(hooks?_(after|post)\w*|(after|post)_{_DRAIN}_hook)",
    "upgrade_max_nodes": rf"upgrade_({_NODE_LIMIT})|max_upgrade_nodes",
    "reboot_max_nodes": rf"reboot_({_NODE_LIMIT})|max_reboot_nodes",
    "change_network_max_nodes": rf"(change_network|network_change)_({_NODE_LIMIT})",
    "remove_node_least_voters": r"remove_node_(least|min|minimum)_(voter|member)s?",
}
_SAME_WORDS = {"dir": "directory", "folder": "directory", "retention": "keep", "serial": "batch", "pubkey": "publickey"}
_UNITS = ("seconds", "secs", "sec", "minutes", "days", "size", "count")


def _letters(name: str) -> str:
    return re.sub(r"[-_.]", "", name.lower())


def group(name: str) -> str | None:
    """Return the group of the collection that another name means, such as ``workers`` for ``kube-node``."""
    letters = _letters(name)
    stem = re.sub(r"^(k8s|k3s|rke2|kubernetes|kube)|(?<=...)(node|host|server)?s?$", "", letters)
    if not stem:
        stem = re.sub(r"^.*(node|server)s?$", r"\1", letters)
    for our_group, synonyms in _GROUPS.items():
        if {stem, stem.removesuffix("s")} & set(synonyms.split()):
            return our_group
    return misspelt_group(name)


def misspelt_group(name: str) -> str | None:
    """Return the group of the collection with almost this name."""
    return next(iter(difflib.get_close_matches(name.lower(), _GROUPS, n=1, cutoff=0.8)), None)


def other_name(name: str, known: Collection[str]) -> str | None:
    """Return the variable of the collection for one of another installer, or for a name without ``cluster_``."""
    normalized = name.lower().replace("-", "_")
    if normalized in kubespray_names.BY_NAME:
        return kubespray_names.BY_NAME[normalized].ours
    if normalized in _COMMON_NAMES:
        return _COMMON_NAMES[normalized]
    without_product = _PRODUCT.sub("", normalized)
    candidates = [without_product]
    if "_" in normalized:  # one word alone, such as "users", can be anything
        candidates = [f"cluster_{normalized}", f"cluster_{without_product}", without_product]
    return next((candidate for candidate in candidates if candidate in known), None)


@functools.cache
def misspelt(name: str, known: frozenset[str]) -> str | None:
    """Return the variable of the collection with almost this name."""
    by_letters = _by_letters(known)
    near = difflib.get_close_matches(_letters(name), by_letters, n=1, cutoff=0.9)
    return by_letters[near[0]] if near else None


@functools.cache
def _by_letters(known: frozenset[str]) -> dict[str, str]:
    return {_letters(name): name for name in sorted(known)}


@functools.cache
def safeguard(name: str) -> str | None:
    """Return the variable that restricts a run, and that this name probably means."""
    normalized = "_".join(words(name))
    for variable, pattern in _SAFEGUARDS.items():
        if re.fullmatch(rf"(cluster_)?({pattern})", normalized):
            return variable
    return misspelt(name, frozenset(_SAFEGUARDS))


@functools.cache
def reworded(name: str, known: frozenset[str]) -> str | None:
    """Return the variable whose name differs only by a synonym or by its unit."""
    return _by_meaning(known).get(_meaning(name))


def within(name: str, known: Collection[str]) -> str | None:
    """Return the longest name whose words are all in this one, such as encryption for encrypt_secrets."""
    stems = _stems(name)
    return max((candidate for candidate in sorted(known) if _stems(candidate) <= stems), key=len, default=None)


def _stems(name: str) -> set[str]:
    return {re.sub(r"(ion|ing|ed|s)$", "", word) for word in words(name)}


def _meaning(name: str) -> str:
    parts = words(name)
    if len(parts) > 2 and parts[-1] in _UNITS:
        parts.pop()
    return "".join(_SAME_WORDS.get(part, part) for part in parts)


@functools.cache
def _by_meaning(known: frozenset[str]) -> dict[str, str]:
    return {_meaning(name): name for name in sorted(known)}
