# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the plan of encryption.yml needs: the inventory, and the results of ``encryption_keys``."""

from __future__ import annotations

import secrets
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show

from ..._frame.action import module_errors, refuse, refuse_self_hosted, registered
from ..._input.inventory import Inventory
from ..._input.profile_parts import Profile
from ..._subjects.control_plane import key_rotation


@dataclass(frozen=True)
class Request:
    """What a run is to do with the encryption, and what it has found.

    Attributes:
        action: one of ``key_rotation.ACTIONS``.
        results: of the module ``encryption_keys``, by control plane of the run.
        profile: the security profile of the inventory.
        salt: eight hexadecimal digits for the name of a new key.
        provider: replaces ``cluster_encryption``.
        recorded: the ClusterConfiguration in ``kubeadm-config``, if the plan is to add the flag for the keys to it.
    """

    action: str
    results: Mapping[str, Mapping[str, Any]]
    profile: Profile
    salt: str
    provider: str | None = None
    recorded: str | None = None


def check_action(action: object) -> list[Problem]:
    if action in key_rotation.ACTIONS:
        return []
    of_users = [name for name in key_rotation.ACTIONS if name != key_rotation.SHARE]
    expected = f"one of {', '.join(of_users)}"
    return [Problem(CLUSTER, "encryption_action", show(action), expected, "Correct it.", "InvalidVariable")]


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Any) -> Request:
    """Return the request for the options of the action ``encryption_plan``.

    Raises:
        AnsibleActionFail: the inventory is invalid, the module has failed, or the control plane is self-hosted.
    """
    inventory = Inventory.of_run(options["scope"], task_vars, templar)
    results = registered(options, task_vars)
    refuse(inventory.problems_of_profile() + module_errors(results, "encryption_keys", "state"))
    refuse_self_hosted(results.values())
    salt = secrets.token_hex(4)
    return Request(options["action"], results, inventory.profile, salt, options["provider"], options["recorded"])
