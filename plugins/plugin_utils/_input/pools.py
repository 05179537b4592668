# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variable ``cluster_pools``: groups of workers that join by themselves."""

from __future__ import annotations

import ipaddress
import itertools
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, invalid_variable
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import check as config_check
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_labels

from . import advice

VARIABLE = "cluster_pools"
IMAGE_GROUP = "pool_images"
DEFAULT_TOKEN_HOURS, MOST_TOKEN_HOURS = 7 * 24, 90 * 24

_TYPES = {"addresses": list, "labels": Mapping, "taints": list, "kubelet": Mapping, "token_hours": int}
_EXPECTED = {list: "a list", Mapping: "a mapping", int: "a whole number"}
# With an address of 16 characters, the name of a node still fits into a label.
_NAME = re.compile(r"[a-z]([a-z0-9-]{0,38}[a-z0-9])?")
# A kubelet does not start with other labels of Kubernetes (k8s.io/kubelet/pkg/apis, IsKubeletLabel).
_OF_KUBERNETES = re.compile(r"(.+\.)?(kubernetes|k8s)\.io/.+")
_OF_KUBELETS = re.compile(r"(.+\.)?(kubelet|node)\.kubernetes\.io/.+|topology\.kubernetes\.io/(region|zone)")


@dataclass(frozen=True)
class Pool:
    """One entry of the variable.

    Attributes:
        addresses: the subnets of its machines.
        kubelet: fields of the KubeletConfiguration.
    """

    name: str
    addresses: Sequence[str]
    labels: Mapping[str, str] = field(default_factory=dict)
    taints: Sequence[Mapping[str, str]] = ()
    kubelet: Mapping[str, Any] = field(default_factory=dict)
    token_hours: int = DEFAULT_TOKEN_HOURS

    @property
    def recorded(self) -> dict[str, Any]:
        """What the cluster has to know to judge its machines."""
        return {"addresses": list(self.addresses), "taints": [dict(taint) for taint in self.taints]}


def of(value: Mapping[str, Mapping[str, Any]] | None) -> dict[str, Pool]:
    """Return the pools of a valid value, sorted by name."""
    return {name: Pool(name, **settings) for name, settings in sorted((value or {}).items())}


def check(variable: str, value: Mapping[Any, Any]) -> Iterator[Problem]:
    problems = [problem for name, settings in value.items() for problem in _check_pool(variable, name, settings)]
    yield from problems or _overlaps(of(value))


def _check_pool(variable: str, name: Any, settings: Any) -> Iterator[Problem]:
    if not isinstance(name, str) or not _NAME.fullmatch(name):
        expected = "at most 40 small letters, digits and hyphens, with a letter first"
        yield invalid_variable(variable, f"the name {show(name)}", expected, "Rename the pool.")
        return
    subject = f"{variable}.{name}"
    if wrong_forms := list(_check_form(subject, settings)):
        yield from wrong_forms
        return
    pool = Pool(name, **settings)
    yield from _check_addresses(f"{subject}.addresses", pool.addresses)
    for problem in node_labels.check(CLUSTER, pool.labels, pool.taints):
        yield replace(problem, subject=f"{subject}.{problem.subject.removeprefix('cluster_node_')}")
    for key in map(str, pool.labels):
        if key == constants.POOL or (_OF_KUBERNETES.fullmatch(key) and not _OF_KUBELETS.fullmatch(key)):
            action = f"Use a domain of your own. Each node gets the label {constants.POOL}."
            yield invalid_variable(f"{subject}.labels", key, "a label that a kubelet may give to its node", action)
    yield from config_check.check("KubeletConfiguration", pool.kubelet, None, f"{subject}.kubelet")
    if not 1 <= pool.token_hours <= MOST_TOKEN_HOURS:
        yield invalid_variable(f"{subject}.token_hours", str(pool.token_hours), f"1 to {MOST_TOKEN_HOURS}")


def _check_form(subject: str, settings: Any) -> Iterator[Problem]:
    if not isinstance(settings, Mapping):
        yield invalid_variable(subject, show(settings), "a mapping with addresses", "See docs/operations/pools.md.")
        return
    for key, value in settings.items():
        if key not in _TYPES:
            near = advice.choice(key, _TYPES)
            action = f"Did you mean {near}?" if near else "Remove it."
            yield invalid_variable(subject, f"the key {show(key)}", f"one of {', '.join(_TYPES)}", action)
        elif not isinstance(value, _TYPES[key]) or isinstance(value, bool):
            yield invalid_variable(f"{subject}.{key}", show(value), _EXPECTED[_TYPES[key]])
    if settings.get("addresses", []) == []:
        action = "Name the subnets in which its machines start, such as [10.0.4.0/24]."
        yield Problem(CLUSTER, f"{subject}.addresses", "none", "at least one subnet", action, "MissingVariable")


def _check_addresses(subject: str, addresses: Sequence[Any]) -> Iterator[Problem]:
    for text in addresses:
        try:
            is_valid = isinstance(text, str) and ipaddress.IPv4Network(text).prefixlen > 0
        except ValueError:
            is_valid = False
        if not is_valid:
            yield invalid_variable(subject, show(text), "a subnet of IPv4 by its first address, such as 10.0.4.0/24")


def _overlaps(pools: Mapping[str, Pool]) -> Iterator[Problem]:
    """With shared addresses, the token of one pool could get a certificate for the address of another's machine."""
    for first, second in itertools.combinations(pools.values(), 2):
        if shared := overlapping(first.addresses, second.addresses):
            found, expected = f"{shared[0]}, which overlaps the pool {second.name}", "addresses of only this pool"
            yield invalid_variable(f"{VARIABLE}.{first.name}.addresses", found, expected, "Divide the subnet.")


def overlapping(subnets: Sequence[str], others: Sequence[str]) -> list[str]:
    """Return those of the subnets that share an address with one of the others."""
    networks = [ipaddress.ip_network(text, strict=False) for text in others]
    return [text for text in subnets if any(ipaddress.ip_network(text).overlaps(other) for other in networks)]
