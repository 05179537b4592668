# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the plan of pools.yml needs: the inventory, the observations, the files with user data, and the clock."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from ..._frame import git_ignore
from ..._frame.action import CLUSTER_OPTIONS, cluster_state, module_errors, registered
from ..._health.finding import State
from ..._input import name_lists, pools
from ..._input.inventory import Inventory
from . import user_data

OPTIONS: dict[str, Any] = {
    **CLUSTER_OPTIONS,
    "observation": {"type": "str", "required": True},
    "info": {"type": "str", "required": True},  # the variable in which control planes have the result of pool_info
    "approver": {"type": "str", "required": True},  # the same for pool_approver in check mode
    "directory": {"type": "path", "required": True},
    "revoke": {"type": "raw"},
}


@dataclass(frozen=True)
class File:
    """The file for the user data of a pool.

    Attributes:
        template: its content without the token; empty if it is missing, or if others can read it.
        token_id: the ID of its token.
        obstacle: why the run must not write it.
    """

    path: str
    template: str = ""
    token_id: str = ""
    obstacle: str = ""


@dataclass(frozen=True)
class Request:
    """The cluster, and what the user asks of this run.

    Attributes:
        views: what ``pool_info`` has found, by control plane.
        outdated_approvers: the control planes on which the approver differs from the wanted one.
        files: by pool, also for those that only the cluster has.
        revoked: the names in ``pools_revoke``.
        variables: those of the whole cluster, with their defaults.
        module_errors: of the control planes without a view.
        now: in seconds since the epoch.
    """

    state: State
    pools: Mapping[str, pools.Pool]
    views: Mapping[str, Mapping[str, Any]]
    files: Mapping[str, File]
    variables: Mapping[str, Any]
    outdated_approvers: Sequence[str] = ()
    revoked: Sequence[str] = ()
    module_errors: Sequence[Problem] = field(default_factory=list)
    now: float = 0


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Templar) -> Request:
    """Return the request of a task with ``OPTIONS``.

    Raises:
        AnsibleActionFail: the input is wrong, or a host could not be observed.
    """
    inventory = Inventory(options, task_vars, templar)
    wanted, seen = cluster_state(inventory, options, task_vars, [])
    asked = [host for host in options["control_plane"] if seen.get(host)]
    results = registered({"scope": asked, "observation": options["info"]}, task_vars)
    approvers = registered({"scope": asked, "observation": options["approver"]}, task_vars)
    views = {host: result["pools"] for host, result in results.items() if "pools" in result}
    declared = pools.of(inventory.cluster[pools.VARIABLE])
    names = {*declared, *(token["pool"] for view in views.values() for token in view["tokens"])}
    folder = Path(os.path.abspath(Path(inventory.folder, options["directory"])))
    return Request(
        state=State(wanted, seen),
        pools=declared,
        views=views,
        files={name: _file(folder / f"{name}.yml") for name in names},
        variables=inventory.cluster,
        outdated_approvers=sorted(host for host, result in approvers.items() if result.get("actions")),
        revoked=name_lists.split(options["revoke"]),
        module_errors=module_errors(results, "pool_info", "pools"),
        now=time.time(),
    )


def _file(path: Path) -> File:
    folder = next(parent for parent in path.parents if parent.exists())
    if not folder.is_dir() or not os.access(folder, os.W_OK):
        return File(str(path), obstacle=f"{folder}, which is no folder that this user can write")
    if git_ignore.is_tracked(str(path)):
        return File(str(path), obstacle="a file that Git tracks")
    try:
        text = read_text(str(path))
    except (OSError, ValueError):
        return File(str(path), obstacle="something that cannot be read")
    if not text:
        return File(str(path))
    template, token_id = user_data.without_token(text)
    if not token_id:
        return File(str(path), obstacle="a file with another content")
    return File(str(path), template if user_data.is_private(path) else "", token_id)
