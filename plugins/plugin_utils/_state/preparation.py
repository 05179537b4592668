# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts are still as the last run prepared them, so that no role has to run there."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._facts.preparation import INTERRUPTED

MOST_NAMED = 3
"""How many differences the plan names for each host."""


def given(addresses: Mapping[str, str], control_plane: Mapping[str, str], virtual_ip_hosts: Iterable[str]) -> list[str]:
    """All that the preparing roles get from the plan.

    Args:
        addresses: those of ``Plan.addresses`` that a role writes into a file.
        control_plane: see ``Plan.control_plane_addresses``.
        virtual_ip_hosts: see ``Plan.virtual_ip_hosts``.
    """
    return [
        *(f"{name} {address}" for name, address in sorted(addresses.items())),
        *(f"API server {host} {address}" for host, address in sorted(control_plane.items())),
        *(f"virtual IP {host}" for host in sorted(virtual_ip_hosts)),
    ]


def shortened(found: Mapping[str, Any]) -> dict[str, Any]:
    """The value ``preparation`` with a digest in place of its plan, which names all hosts."""
    return {**found, "plan": _digest(found["plan"])}


def _digest(plan: Iterable[str] | str) -> str:
    return plan if isinstance(plan, str) else hashlib.sha256("\n".join(sorted({*plan})).encode()).hexdigest()


def current(plan: Collection[str], found: Iterable[Mapping[str, Any] | None], *, complete: bool) -> frozenset[str]:
    """The digests of the plans with which a host needs no new preparation.

    Args:
        plan: what this run's plan gives to the roles.
        found: the values ``preparation`` of all hosts. A digest counts if one of them has its whole plan.
        complete: whether this run has seen all hosts. With ``--limit``, a host that was not seen is no change.
    """
    now = {*plan}
    whole = () if complete else (one["plan"] for one in found if one and not isinstance(one.get("plan", ""), str))
    return frozenset({_digest(now), *(_digest(before) for before in whole if now <= {*before})})


def changes(found: Mapping[str, Any] | None, plans: Collection[str] | None) -> list[str] | None:
    """What has changed on a host since a run prepared it, for the printed plan.

    Args:
        found: what ``node_info`` returned as ``preparation``.
        plans: see ``current``. None for a host whose roles get no address from the plan.

    Returns:
        Nothing where the host is prepared. None where no run has prepared it.
    """
    if found is None:
        return None
    named = list(found["differences"][:MOST_NAMED])
    more = len(found["differences"]) - len(named)
    moved = plans is not None and _digest(found["plan"]) not in plans and named != [INTERRUPTED]
    return [*named, *([f"{more} more"] if more else []), *(["addresses of hosts"] if moved else [])]


def only_settings_differ(found: Iterable[Mapping[str, Any] | None]) -> bool:
    """Whether these load balancers have their files and services, and the inventory has other settings for them."""
    names = {name for one in found for name in (one["differences"] if one else [INTERRUPTED])}
    variables = {name for name in names if name.isidentifier() and "_" in name}
    is_own = (word in name for name in variables for word in ("load_balancer", "virtual_"))
    return any(is_own) and names - variables <= {"version of kubeadm.ha"}
