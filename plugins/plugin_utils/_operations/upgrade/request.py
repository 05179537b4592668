# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the plan of an upgrade needs: the inventory, the observations, the clock, and files."""

from __future__ import annotations

import datetime
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version

from ..._frame.action import CLUSTER_OPTIONS, cluster_state, refuse
from ..._health.finding import State
from ..._input import hooks, snapshot_keys
from ..._input.inventory import Inventory
from ..._input.wanted import Details
from ..._subjects.bundle.store import Store
from ..site import default_enforcer
from ..site.content_plan import ContentPlan
from . import content, network_upgrade
from .network_upgrade import NetworkStep
from .protections import network_policies
from .protections.plan import Protection
from .upgrade import Ask, Upgrade

OPTIONS: dict[str, Any] = {
    **CLUSTER_OPTIONS,
    "observation": {"type": "str", "required": True},
    "versions": {"type": "list", "elements": "str", "default": []},
    "newest_releases": {"type": "list", "elements": "str", "default": []},  # the answers of the download server
    "batch": {"type": "str"},
    "max_nodes": {"type": "str"},
    "etcd_image": {"type": "str"},
    "network": {"type": "bool", "default": False},
}


@dataclass(frozen=True)
class Sources:
    """All that the plan asks of charts, manifests, keys and the bundle.

    It cannot be read in advance, because the plan's earlier decisions say what is needed.
    """

    inventory: Inventory
    groups: Mapping[str, Sequence[str]]

    def details(self) -> Details:
        return self.inventory.details(self.groups)

    def network_step(self, upgrade: Upgrade, state: State, *, is_requested: bool) -> NetworkStep | None:
        return network_upgrade.add_to_plan(upgrade, self.inventory, state, is_requested=is_requested)

    def enforcer(self, upgrade: Upgrade, state: State) -> Protection | None:
        return network_policies.offer(self.inventory, state, upgrade)

    def content(self, upgrade: Upgrade, state: State, network: NetworkStep | None) -> ContentPlan:
        return content.of(self.inventory, state, upgrade, network)

    def snapshot_keys(self, host: str) -> tuple[str, list[Problem]]:
        """Return the public keys for a snapshot on this host, and the warnings about them."""
        given = self.inventory.value(host, "snapshot_public_key")
        keys, warnings = snapshot_keys.of(self.inventory.value(host, "cluster_backup"), given)
        return keys, warnings + self.inventory.problems_of("snapshot_public_key")


@dataclass(frozen=True)
class Request:
    """The cluster, and what the user asks of this run.

    Attributes:
        with_network: the run also upgrades Calico, Cilium and kube-vip.
        hooks: by host, the paths of its hooks.
        inventories: the arguments of ``-i``, for the command of a rollback.
        now: the local time.
    """

    state: State
    options: Ask
    sources: Sources
    with_network: bool
    has_bundle: bool
    hooks: Mapping[str, Mapping[str, str]]
    inventories: Sequence[str]
    now: datetime.datetime


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Templar, loader: DataLoader) -> Request:
    """Return the request of a task with ``OPTIONS``.

    Raises:
        AnsibleActionFail: the input is wrong, or a host could not be observed.
    """
    inventory = Inventory(options, task_vars, templar)
    named_releases, release_problems = _parse_releases([*options["versions"], *options["newest_releases"]])
    hook_files, hook_problems = hooks.read(inventory, options["scope"], loader)
    wanted, seen = cluster_state(inventory, options, task_vars, release_problems + hook_problems)
    return Request(
        state=State(default_enforcer.kept(wanted, seen), seen),
        options=Ask(
            releases=_releases_in_bundle(inventory) | named_releases,
            batch=options["batch"] or "",
            etcd_image=options["etcd_image"] or "",
            max_nodes=options["max_nodes"] or "",
        ),
        sources=Sources(inventory, task_vars["groups"]),
        with_network=options["network"],
        has_bundle=bool(inventory.cluster["cluster_bundle"]),
        hooks=hook_files,
        inventories=task_vars.get("ansible_inventory_sources", ()),
        now=datetime.datetime.now().astimezone(),
    )


def _parse_releases(texts: Sequence[str]) -> tuple[dict[int, Version], list[Problem]]:
    """Return the first release of each minor version, and the problems of the list."""
    releases: dict[int, Version] = {}
    problems = []
    for text in texts:
        try:
            release = versions.parse(text)
        except ValueError:
            expected, action = "releases of the form 1.x.y", "Correct it."
            problems.append(Problem(CLUSTER, "upgrade_versions", repr(text), expected, action, "InvalidVariable"))
        else:
            releases.setdefault(release.minor, release)
    return releases, problems


def _releases_in_bundle(inventory: Inventory) -> dict[int, Version]:
    if not inventory.cluster["cluster_bundle"]:
        return {}
    try:
        return {release.minor: release for release in reversed(Store.of(inventory.cluster).releases())}
    except Refusal as refusal:
        refuse(refusal.problems)
        raise
