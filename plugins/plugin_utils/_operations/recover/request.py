# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read all that the plan of recover.yml needs: the inventory, the state of the hosts, snapshots, keys and the clock."""

from __future__ import annotations

import re
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from ..._frame.action import CLUSTER_OPTIONS, cluster_state, registered
from ..._health import causes
from ..._input import snapshot_keys
from ..._input.inventory import GROUPS, Inventory
from ..._input.wanted import Wanted
from ..._state import in_force
from .diagnosis import AvailableSources
from .recover import Ask
from .restore import encrypted, reading
from .triage import AllHosts

# The options of both actions that diagnose a cluster.
OPTIONS: dict[str, Any] = {
    **{name: option for name, option in CLUSTER_OPTIONS.items() if name != "outside_scope"},
    "observation": {"type": "str", "required": True},
    "waivers": {"type": "dict", "default": {}},
}


@dataclass(frozen=True)
class Request:
    """The input of a diagnosis, and of the plan that follows from it.

    Attributes:
        options: the user's variables, such as ``recover_confirm``.
        available: the data that a restore could use.
        apply: the user has set ``recover_apply``.
        waived_codes: the findings of the health report that do not fail the run.
        public_key: the inventory's keys for the copies of etcd that the run keeps.
        key_warnings: about those of its keys that cannot be used.
        now: in seconds since the epoch.
    """

    inventory: Inventory
    wanted: Wanted
    all_hosts: AllHosts
    options: Ask = field(default_factory=Ask)
    available: AvailableSources = field(default_factory=AvailableSources)
    apply: bool = False
    check_mode: bool = False
    waived_codes: Collection[str] = ()
    public_key: str = ""
    key_warnings: Sequence[Problem] = ()
    now: float = 0.0

    @property
    def changes_cluster(self) -> bool:
        return self.apply and not self.check_mode


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Any, *, check_mode: bool) -> Request:
    """Read the request of the action ``recover_plan``.

    Raises:
        AnsibleActionFail: the inventory has errors, a host could not be examined, or the snapshot cannot be opened.
    """
    request = read_cluster(options, task_vars, templar, only_repairs=not options["confirm"])
    user_options = replace(
        request.options,
        forget=frozenset(name.strip() for name in options["forget"]),
        confirm=options["confirm"],
        snapshot=options["snapshot"],
        private_key=bool(options["sources"]["private_key"]),
        survivor=options["survivor"],
    )
    available = reading.read(options, task_vars, request.all_hosts, encrypted.passphrase_in(task_vars, templar))
    inventory = request.inventory
    first = min(inventory.groups["control_plane"])
    public_key, key_warnings = snapshot_keys.of(
        inventory.value(first, "cluster_backup"), inventory.value(first, "snapshot_public_key")
    )
    return replace(
        request,
        options=user_options,
        available=replace(available, looked_for_seconds=request.available.looked_for_seconds),
        apply=options["apply"],
        check_mode=check_mode,
        public_key=public_key,
        key_warnings=key_warnings,
    )


def read_cluster(
    options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Any, *, only_repairs: bool
) -> Request:
    """Read the request for a diagnosis without the user's options. For the errors, see ``read``."""
    inventory = Inventory(options, task_vars, templar)
    wanted, all_hosts = cluster_state(inventory, options, task_vars, hosts_left_out(options))
    details = replace(inventory.details(task_vars["groups"]), only_repairs=only_repairs)
    wanted = in_force.settled(replace(wanted, details=details), all_hosts, recovers=True)
    results = registered(options, task_vars)
    silence = {host: message_of_ssh(result) for host, result in results.items() if result.get("unreachable")}
    now = time.time()
    return Request(
        inventory,
        wanted,
        all_hosts,
        Ask(names=inventory.node_names(), silence=silence),
        AvailableSources(looked_for_seconds=now - (options["looked_since"] or now)),
        waived_codes=causes.with_inherited(options["waivers"]),
        now=now,
    )


def hosts_left_out(options: Mapping[str, Any]) -> list[Problem]:
    """Refuse ``--limit``, because the diagnosis needs all hosts."""
    missing = sorted({host for group in GROUPS for host in options[group]} - set(options["scope"]))
    if not missing:
        return []
    action = "Run without --limit. The run leaves out dead hosts by itself."
    return [Problem(CLUSTER, "--limit", f"{', '.join(missing)} left out", "all hosts", action, "HostLeftOut")]


def message_of_ssh(result: Mapping[str, Any]) -> str:
    """Return why a host is unreachable, without Ansible's text around it."""
    message = " ".join(str(result.get("msg", "")).split())
    return re.split(r"\b(?:via|over) ssh: ", message)[-1].removeprefix("ssh: ").rstrip(".")[:160]
