# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the plan of pool_image.yml needs: the variables and the state of each host that becomes an image."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from ..._frame import action
from ..._frame.records import DEAD
from ..._input import cluster_input, installation, runtimes
from ..._input.inventory import GROUPS, Inventory
from ..._input.pools import IMAGE_GROUP
from ..._state.observation import Observation

OPTIONS: dict[str, Any] = {
    "scope": {"type": "list", "elements": "str", "required": True},
    "observation": {"type": "str"},
}
_VERSION = "cluster_kubernetes_version"
# They have secrets, or the machines would lack what a run copies to each host.
_NOT_IN_IMAGES = {
    "cluster_registry_credentials": "no password in an image",
    "container_runtime_registry_credentials": "no password in an image",
    "cluster_bundle": "a mirror and a registry, from which each machine gets its images",
}


@dataclass(frozen=True)
class Host:
    """A host that becomes an image.

    Attributes:
        observation: None if it does not answer.
        has_own_packages: the user has chosen the packages of its container runtime, or their repository.
    """

    version: versions.Version
    runtime: runtimes.Runtime
    observation: Observation | None
    has_own_packages: bool = False


@dataclass(frozen=True)
class Request:
    """The hosts by name, and the digest of their variables."""

    hosts: Mapping[str, Host]
    settings_digest: str = ""


def checked_inventory(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Templar) -> Inventory:
    """Return an inventory that has the hosts of the images as its only workers.

    Raises:
        AnsibleActionFail: there is no such host, or its groups or variables are wrong.
    """
    groups = task_vars["groups"]
    hosts = sorted({*options["scope"]} & {*groups.get(IMAGE_GROUP, ())} - {*groups.get(DEAD, ())})
    if not hosts:
        advice = "Put a new machine into this group, and do not leave it out with --limit."
        action.refuse([Problem(CLUSTER, f"group {IMAGE_GROUP}", "no host", "at least one", advice, "MissingHosts")])
    inventory = Inventory({**dict.fromkeys(GROUPS, ()), "workers": hosts, "scope": hosts}, task_vars, templar)
    problems = list(inventory.problems)
    for host in hosts:
        for group in (group for group in GROUPS if host in groups.get(group, ())):
            advice = f"Take it out of {IMAGE_GROUP}. The run would remove its identity."
            found, expected = f"{IMAGE_GROUP} and {group}", "a host outside of the cluster"
            problems.append(Problem(host, "groups", found, expected, advice, "PoolImage"))
        problems += _variable_problems(inventory, host)
    action.refuse(problems)
    return inventory


def _variable_problems(inventory: Inventory, host: str) -> list[Problem]:
    given = inventory.value(host, _VERSION)
    if wrong_version := cluster_input.check_version(given):
        return wrong_version
    problems = runtimes.check_inventory(host, inventory.values(host, runtimes.VARIABLES), versions.parse(given))
    problems += installation.check_inventory(host, inventory.installations[host], given)
    problems += cluster_input.check_proxy(host, inventory.value(host, "cluster_proxy") or {})
    for name, expected in _NOT_IN_IMAGES.items():
        if inventory.value(host, name):
            advice = f"Give it an empty value for the group {IMAGE_GROUP}."
            problems.append(Problem(host, name, "a value", expected, advice, "PoolImage"))
    return problems


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Templar) -> Request:
    """Return the request of a task with ``OPTIONS``.

    Raises:
        AnsibleActionFail: the input is wrong, or a host could not be observed.
    """
    inventory = checked_inventory(options, task_vars, templar)
    results = action.registered({**options, "scope": inventory.scope}, task_vars)
    action.refuse(action.module_errors(results))
    hosts, packaged = {}, inventory.packaged_runtimes()
    for host, result in results.items():
        version = versions.parse(inventory.value(host, _VERSION))
        runtime = runtimes.Runtime.from_variables(inventory.values(host, runtimes.VARIABLES), version)
        hosts[host] = Host(version, runtime, action.observation(result), has_own_packages=host not in packaged)
    return Request(hosts, inventory.digest())
