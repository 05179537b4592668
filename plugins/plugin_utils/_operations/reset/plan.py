# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of reset.yml: the hosts belong to the confirmed cluster, and it does not run on other hosts. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, grouped

from ..._frame.plan import UNCHANGED, Plan, Step, failure_of
from ..._state import conflicts
from . import reset
from .reset import Look


def plan(
    confirmed: str,
    scope: Mapping[str, Look | None],
    outside: Mapping[str, Look | None],
    load_balancers: Collection[str] = (),
) -> Plan:
    """Plan a reset.

    Args:
        confirmed: the cluster ID that the user has given, or an empty text.
        scope: the hosts to reset. None stands for a host that has not answered.
        outside: the other control planes and etcd hosts of the inventory, in the same form.
        load_balancers: the hosts of that group.
    """
    answering = {host: state for host, state in scope.items() if state is not None}
    silent = sorted(scope.keys() - answering.keys())
    refusals = [
        *map(conflicts.silent, silent),
        *reset.unconfirmed(confirmed, answering),
        *reset.in_running_cluster(confirmed, answering, outside, load_balancers, {host.lower() for host in silent}),
    ]
    # On a host of another cluster, the module fails for the reason that a refusal already gives.
    failures = sorted(
        f"{host}: {state.error}" for host, state in answering.items() if state.error and state.ids <= {confirmed}
    )
    return Plan(
        # The step has no group. The play runs on all hosts, because it can also remove their packages.
        steps=[Step("reset the host", [host for host, state in answering.items() if state.removed])],
        text=_text(confirmed, answering, refusals, failures),
        refusals=refusals,
        heading=failure_of(failures) or UNCHANGED,
        failure=failure_of(failures),
        values={"cluster_id": confirmed},
    )


def _text(confirmed: str, hosts: Mapping[str, Look], refusals: Collection[Problem], failures: Collection[str]) -> str:
    lines = [f"Reset of cluster {confirmed or '(not confirmed)'}"]
    rows = {host: (bool(state.error), state.removed, state.left) for host, state in sorted(hosts.items())}
    for names, (has_failed, removed, left) in grouped(rows):
        nothing = "not checked" if has_failed else "nothing to remove"
        lines.append(f"  {names}: {', '.join(removed) or nothing}")
        lines += [f"    stays: {reason}" for reason in left]
    lines += [f"  Error: {reason}" for reason in (*sorted({*refusals}), *failures)]
    return "\n".join(lines)
