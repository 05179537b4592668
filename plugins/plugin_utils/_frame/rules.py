# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the state of the cluster forbids an operation, whatever its own plan is. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some

from .._state import conflicts
from .._state.observation import Observation
from .._state.unfinished import Unfinished
from .records import Operation

Observations = Mapping[str, Observation | None]
"""The state of each host that was asked, or None for one that has not answered."""

# upgrade.yml writes the files with these settings again. It needs the others, such as mirrors, for the new version.
_REWRITTEN_BY_UPGRADE = re.compile(r"cluster_(cgroup_driver|(containerd|crio|docker)\w*_settings|etcd_(?!local)\w+)")
WAITING = "UnappliedChange"
"""The code for a change in the inventory that waits for site.yml."""


def check(
    operation: Operation, observations: Observations, unfinished_work: Collection[Unfinished], endpoint: str
) -> Iterator[Problem]:
    """Find the errors for a run that changes the cluster. ``endpoint`` is that of the inventory, if it has one."""
    if operation.needs_answers:
        yield from _unreachable_hosts(operation, observations)
    for work in unfinished_work:
        if work.name in operation.blocked_by:
            yield from work.problems
    if operation.uses_endpoint and endpoint:
        yield from _unapplied_endpoint(observations, endpoint)


def _unreachable_hosts(operation: Operation, observations: Observations) -> Iterator[Problem]:
    action = "Start the host, or check SSH."
    if not operation.refuses_dead:
        action += " If it is dead, put it into the group cluster_dead."
    for host, observation in observations.items():
        if not observation:
            yield Problem(host, "connection", "no answer", "one", action, "Unreachable")


def _unapplied_endpoint(observations: Observations, endpoint: str) -> Iterator[Problem]:
    """Refuse an endpoint that the cluster does not use yet, and at which nothing answers."""
    serving = [observation for observation in observations.values() if observation and observation.api_answers]
    in_use = {server.removeprefix("https://") for observation in serving for server in observation.servers.values()}
    if not in_use or endpoint in in_use:
        return
    if any(observation.endpoint_answers for observation in serving):
        return
    found = f"{endpoint}, where nothing answers"
    expected = f"{some(sorted(in_use))}, as in the running cluster"
    action = f"Take the change back, or run site.yml with -e cluster_endpoint_confirm={endpoint} first."
    yield Problem(CLUSTER, "cluster_control_plane_endpoint", found, expected, action, WAITING)


def likely_causes(observations: Observations) -> Iterator[Problem]:
    """Find what can explain the failure of a module, whose error has only a general code."""
    for host, observation in observations.items():
        if not observation or observation.api_error or not all(member.healthy for member in observation.members):
            yield conflicts.no_api_server([host])


def before_takeover(confirmation: str, cluster_id: str) -> list[Problem]:
    """Check that the user has confirmed the takeover from kubespray with the ID of this cluster."""
    if confirmation == cluster_id:
        return []
    action = (
        "Afterwards, kubespray must not run on this cluster again. "
        f"To take it over, add -e take_over_confirm={cluster_id}."
    )
    return [Problem(CLUSTER, "take_over_confirm", confirmation or "nothing", cluster_id, action, "Confirmation")]


def before_upgrade(observations: Observations, hosts: Collection[str], version: str) -> Iterator[Problem]:
    """Find the changes in the inventory that an upgrade of these hosts from this version would apply on its way."""
    action = f"Take the change back, or run site.yml with -e cluster_kubernetes_version={version} first."
    for host in hosts:
        observation = observations[host]
        if not observation or not observation.preparation:
            continue
        for name in observation.preparation["differences"]:
            if _REWRITTEN_BY_UPGRADE.fullmatch(name):
                yield Problem(host, name, "a change that site.yml has not applied", "none", action, WAITING)
