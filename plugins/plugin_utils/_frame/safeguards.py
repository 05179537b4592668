# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables that restrict a run. If one of them would have no effect, the run does not begin."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .._input import advice, misspelt_names, unread_variables, variables
from .._input.inventory import Inventory
from . import options, records
from .approval import VARIABLE as APPROVAL

_HOOKS = ("cluster_hook_before_drain", "cluster_hook_after_node")
# The operations that drain nodes. Confirmations are not listed, because a run without its confirmation is refused.
LIMITS = {
    "upgrade": "upgrade_max_nodes",
    "reboot": "reboot_max_nodes",
    "change_network": "change_network_max_nodes",
    "remove_node": "remove_node_least_voters",
}


def errors(operation: str, inventory: Inventory) -> list[Problem]:
    """Return why a run that changes the cluster must not begin."""
    problems = [*_misspelt(APPROVAL, inventory), *_unread_approval(inventory)]
    if operation in LIMITS:
        problems += _misspelt(LIMITS[operation], inventory)
        problems += _unread_limits(operation, inventory)
    if records.OPERATIONS[operation].runs_hooks:
        for name in _HOOKS:
            problems += _misspelt(name, inventory)
    if operation == "reboot":
        problems += _wrong_reboot_options(inventory)
    return variables.merge(problems, inventory.scope)


def warnings(operation: str, inventory: Inventory) -> list[Problem]:
    """Return the values without an effect. site.yml and plan.yml check those of all operations."""
    checks_all = operation in ("site", "plan")
    problems: list[Problem] = []
    has_all_hosts = inventory.hosts == set(inventory.scope)  # later runs can have another --limit
    operations = list(records.OPERATIONS) if checks_all and has_all_hosts else [operation]
    for name in operations:
        problems += options.misplaced(name, inventory)
        problems += _null_limit(name, inventory)
    if checks_all or operation in LIMITS:
        problems += unread_variables.unread({host: inventory.given(host) for host in inventory.hosts}, inventory.groups)
    if checks_all:
        for host in inventory.scope:
            problems += variables.doubtful_types(host, inventory.given(host))
    return variables.merge(problems, inventory.scope)


def _wrong_reboot_options(inventory: Inventory) -> Iterator[Problem]:
    """Find wrong values that a host would read only after its drain.

    The check of the inventory accepts null for them, and does not check the variables of a play.
    """
    for name in ("reboot_timeout_seconds", "reboot_drain_timeout_seconds", "reboot_update", "reboot_security_update"):
        if inventory.extra_variables.get(name) is not None:
            continue  # it overrides the default, so that check sees it
        for host in inventory.scope:
            if name not in inventory.given(host):
                continue
            value = inventory.value(host, name)
            if value is not None:
                yield from variables.refused_by_role(host, name, value)
            elif not inventory.problems_of(name):
                yield Problem(
                    host, name, "an empty value", "a value", "Remove it to use the default.", "InvalidVariable"
                )
        yield from inventory.problems_of(name)


def _misspelt(safeguard: str, inventory: Inventory) -> Iterator[Problem]:
    """Find the unknown variables with which the user has probably meant this safeguard."""
    values = (inventory.given(host).get(safeguard) for host in inventory.scope)
    if any(isinstance(value, str) and "{" in value for value in values):
        return  # its template can read the other name
    for name in inventory.given_names - variables.all_names():
        if _intended_safeguard(name, inventory) != safeguard:
            continue
        action = f"{advice.rename(name, safeguard)} If it is your own variable, give it another name."
        for host in inventory.scope:
            if name in inventory.given(host) and _is_meant_as(safeguard, name, inventory.value(host, name)):
                yield Problem(host, f"variable {name}", "an unknown name", safeguard, action, "UnknownVariable")


def _is_meant_as(safeguard: str, name: str, value: object) -> bool:
    """Return whether a variable with a similar name is an attempt to set the safeguard.

    With another kind of value, it is the user's own variable, such as ``plan_approver: alice``.
    """
    if misspelt_names.misspelt(name, frozenset({safeguard})) or name.startswith("cluster_") or safeguard in _HOOKS:
        return True
    if safeguard == APPROVAL:
        return name == "approved_plan" or variables.DIGEST.accepts(str(value).strip())
    return str(value).removesuffix("%").isdigit()


def _intended_safeguard(name: str, inventory: Inventory) -> str | None:
    """Return the safeguard that an unknown name resembles. An extra variable with a digest is meant as the approval."""
    if name.startswith(("_", "ansible_")):
        return None
    if APPROVAL not in inventory.given_names and variables.DIGEST.accepts(inventory.extra_variables.get(name)):
        return APPROVAL
    return misspelt_names.safeguard(name)


def _unread_approval(inventory: Inventory) -> Iterator[Problem]:
    """Find an approval that is invalid, empty, or not set for the control planes, from which a run reads it."""
    reading_hosts = sorted(inventory.groups["control_plane"]) or inventory.scope
    hosts_with_value = [host for host in {*reading_hosts, *inventory.scope} if APPROVAL in inventory.given(host)]
    empty_hosts = [host for host in hosts_with_value if inventory.value(host, APPROVAL) is None]
    if invalid := inventory.problems_of(APPROVAL):
        yield from invalid
        return
    action = "Give the digest that --check prints. To apply any plan, leave the variable out."
    for host in empty_hosts:
        yield Problem(host, APPROVAL, "an empty value", "a digest", action, "InvalidVariable")
    if hosts_with_value and not empty_hosts:
        reading_host = next((host for host in reading_hosts if host in hosts_with_value), reading_hosts[0])
        yield from options.ignored(APPROVAL, reading_host, inventory)


def _unread_limits(operation: str, inventory: Inventory) -> Iterator[Problem]:
    """Find the limits and batch sizes that the run would not read."""
    limit, batch = LIMITS[operation], f"{operation}_batch"
    reading_host = options.reader(operation, inventory)
    if reading_host is None:
        return
    yield from options.ignored(limit, reading_host, inventory)
    yield from inventory.hidden([limit])
    if widened_by := records.OPERATIONS[operation].widened_by:
        yield from options.ignored(widened_by, reading_host, inventory)
    if str(inventory.value(reading_host, batch) or 1) != "1":  # no ignored batch can be smaller than 1
        yield from options.ignored(batch, reading_host, inventory)
    if limit in inventory.given_names:
        return
    # In an inventory, a name such as max_nodes can belong to anything.
    for name, value in inventory.extra_variables.items():
        if misspelt_names.safeguard(f"{operation}_{name}") == limit and str(value).isdigit():
            action = advice.rename(name, limit)
            yield Problem(CLUSTER, f"variable {name}", "an unknown name", limit, action, "UnknownVariable")


def _null_limit(operation: str, inventory: Inventory) -> Iterator[Problem]:
    """Warn of a limit that is null. An empty text passes: it is the default, and the blank answer to a survey."""
    name = f"{operation}_max_nodes"
    if name not in variables.all_names():
        return
    for host in inventory.scope:
        if inventory.given(host).get(name, "") is None:
            action = "Write the limit. For all nodes, leave the variable out."
            yield Problem(host, name, "null, which means all nodes", "a number", action, "DoubtfulValue")
