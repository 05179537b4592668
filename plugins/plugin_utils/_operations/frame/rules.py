# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the state of the cluster forbids an operation, whatever its own plan is. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some

from ..._state import conflicts
from ..._state.observation import Observation
from ..._state.unfinished import Unfinished
from .records import Operation

Seen = Mapping[str, Observation | None]

# upgrade.yml writes the files with these settings again. It needs the others, such as mirrors, for the new version.
_REWRITTEN = re.compile(r"cluster_(cgroup_driver|(containerd|crio|docker)\w*_settings|etcd_(?!local)\w+)")
WAITING = "UnappliedChange"


def check(operation: Operation, seen: Seen, work: Collection[Unfinished], endpoint: str) -> Iterator[Problem]:
    """The errors for a run that changes the cluster. ``endpoint`` is that of the inventory, if it has one."""
    for host in (host for host, look in seen.items() if operation.needs_answers and not look):
        action = "Start the host, or check SSH."
        action += "" if operation.refuses_dead else " If it is dead, put it into the group cluster_dead."
        yield Problem(host, "connection", "no answer", "one", action, "Unreachable")
    yield from (problem for one in work if one.name in operation.blocked_by for problem in one.problems)
    serving = [look for look in seen.values() if look and look.api_answers]
    present = sorted({server.removeprefix("https://") for look in serving for server in look.servers.values()})
    is_open = endpoint in present or any(look.endpoint_answers for look in serving)
    if operation.uses_endpoint and endpoint and present and not is_open:
        found, expected = f"{endpoint}, where nothing answers", f"{some(present)}, as in the running cluster"
        action = f"Take the change back, or run site.yml with -e cluster_endpoint_confirm={endpoint} first."
        yield Problem(CLUSTER, "cluster_control_plane_endpoint", found, expected, action, WAITING)


def signs(seen: Seen) -> Iterator[Problem]:
    """What can explain a refusal that a module has only as text."""
    for host, look in seen.items():
        if not look or look.api_error or not all(member.healthy for member in look.members):
            yield conflicts.no_api_server([host])


def before_takeover(confirmed: str, cluster_id: str) -> list[Problem]:
    action = (
        "Afterwards, kubespray must not run on this cluster again. "
        f"To take it over, add -e take_over_confirm={cluster_id}."
    )
    problem = Problem(CLUSTER, "take_over_confirm", confirmed or "nothing", cluster_id, action, "Confirmation")
    return [] if confirmed == cluster_id else [problem]


def before_upgrade(seen: Seen, hosts: Collection[str], version: str) -> Iterator[Problem]:
    """Changes in the inventory that an upgrade of these hosts from this version would apply on its way."""
    action = f"Take the change back, or run site.yml with -e cluster_kubernetes_version={version} first."
    for host in hosts:
        look = seen[host]
        for name in filter(_REWRITTEN.fullmatch, look.preparation["differences"]) if look and look.preparation else ():
            yield Problem(host, name, "a change that site.yml has not applied", "none", action, WAITING)
