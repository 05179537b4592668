# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads all that the plan of a build needs: variables, the results of ``node_info``, files and the clock."""

from __future__ import annotations

import datetime
import functools
import time
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible.parsing.dataloader import DataLoader

from ..._frame import action, noted_steps
from ..._input import hooks, pod_network
from ..._input.inventory import Inventory
from ..._input.wanted import Wanted
from ..._subjects.bundle import manifests
from ..._subjects.control_plane import certificates
from . import access, charts_and_images, default_enforcer, mode
from .plan import Request


def read(
    options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Any, loader: DataLoader, *, check_mode: bool
) -> Request:
    """Return the request of a task. The action ``inventory_check`` has already accepted the inventory.

    Raises:
        AnsibleActionFail: the control plane is self-hosted, or the manifest of its pod network cannot be read.
    """
    results = action.registered(options, task_vars)
    action.refuse_self_hosted([*results.values(), *options["outside_scope"]])
    observations = action.gather(options, task_vars)
    expired, expiring = certificates.check_looks({host: observations[host] for host in results})
    observed_for_seconds = time.time() - (options["looked_since"] or time.time())
    network = next((state.network for state in observations.values() if state and state.network), {})

    inventory = Inventory(options, task_vars, templar)
    wanted = replace(action.wanted_of(options, inventory), details=inventory.details(task_vars["groups"]))
    network_kept_for = pod_network.kept_for(inventory.cluster, network)
    if network_kept_for:
        wanted = _with_network_of(network_kept_for, inventory, wanted)
    nodes = wanted.scope & (wanted.control_plane | wanted.workers)
    is_build = options["mode"] == mode.BUILD
    return Request(
        mode=options["mode"],
        check_mode=check_mode,
        wanted=wanted,
        observations=observations,
        observed_for_seconds=observed_for_seconds,
        today=datetime.date.today(),
        module_errors=action.module_errors({host: result for host, result in results.items() if result.get("failed")}),
        expired=expired,
        expiring=expiring,
        hook_problems=hooks.read(inventory, nodes, loader)[1] if is_build else [],
        take_over_confirm=str(templar.template(task_vars.get("take_over_confirm"))) if is_build else "",
        network=network,
        network_kept_for=network_kept_for,
        network_is_chart=pod_network.is_chart(inventory.cluster),
        read_selinux=functools.partial(_selinux, inventory),
        with_enforcer=functools.partial(default_enforcer.for_site, inventory),
        read_content=functools.partial(charts_and_images.of_site, inventory),
        read_access=functools.partial(access.read, inventory),
        announced=noted_steps.read(),
    )


def _with_network_of(kubernetes_version: str, inventory: Inventory, wanted: Wanted) -> Wanted:
    """Return the wanted state with the objects of the default manifest for another version of Kubernetes."""
    variables = {**inventory.cluster, "cluster_kubernetes_version": kubernetes_version}
    objects, problems = manifests.load(variables, inventory.folder)
    action.refuse(problems)
    return replace(wanted, network_objects=frozenset(map(pod_network.name, objects)))


def _selinux(inventory: Inventory, host: str) -> str | None:
    chosen: str | None = inventory.value(host, "preflight_selinux") or inventory.value(host, "cluster_selinux")
    return chosen
