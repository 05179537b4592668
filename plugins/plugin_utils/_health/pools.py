# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of pools: whether new machines can join, and only as what the inventory allows. Pure.

The other checks already cover their nodes and pods, because they read those from the API.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some

from .._input.pools import Pool
from .._subjects import pools
from .finding import FAIL, NOT_CHECKED, PASS, UNKNOWN, WARN, Finding, State

_RUN = "Run pools.yml."
# pools.yml renews a token after half of its life. So this warning means that its schedule has failed.
_WARNING_PART = 4


def findings(state: State, declared: Mapping[str, Pool], now: float) -> Iterator[Finding]:
    views = {host: observation.settings.get("pools", {}) for host, observation in state.control_planes.items()}
    if not views or not (declared or any(views.values())):
        return
    if errors := [own["error"] for own in views.values() if "error" in own]:
        yield Finding(UNKNOWN, Problem(CLUSTER, "pools", errors[0], "their tokens and rules", NOT_CHECKED, "Pool"))
        return
    view: Mapping[str, Any] = next(filter(None, views.values()), {})
    recorded = view.get("record", {}).get("pools", {})
    for name in sorted(declared.keys() | recorded.keys() | pools.nodes_by_pool(state.api.nodes).keys()):
        if name not in declared or declared[name].recorded != recorded.get(name):
            found = "a difference between the inventory and the cluster"
            yield Finding(WARN, Problem(CLUSTER, f"pool {name}", found, "none", _RUN, "Pool"))
        else:
            yield _token(declared[name], view["tokens"], now)
    if not recorded:
        return
    if view["differing"]:
        found, expected = f"{some(view['differing'])} missing or changed", "the rules for tokens and nodes"
        yield Finding(FAIL, Problem(CLUSTER, "pools", found, expected, _RUN, "Pool"))
    stopped = [host for host, own in views.items() if not own.get("approver")]
    for host in stopped:
        status, expected = FAIL if len(stopped) == len(views) else WARN, "one, so that machines can join"
        yield Finding(status, Problem(host, constants.POOL_APPROVER, "no running service", expected, _RUN, "Pool"))
    if version := versions.find(state.api.versions.get("recorded")):
        yield from (Finding(WARN, problem) for problem in pools.outdated_images(state.api, version, version))


def _token(pool: Pool, tokens: Sequence[Mapping[str, Any]], now: float) -> Finding:
    subject, expected = f"token of the pool {pool.name}", "one with which machines can join"
    expires = max((token["expires"] for token in tokens if token["pool"] == pool.name), default=0)
    if expires <= now:
        action = f"{_RUN} Give its new user data to the pool."
        return Finding(FAIL, Problem(CLUSTER, subject, "none that is valid", expected, action, "PoolToken"))
    found = f"one that expires at {pools.time_text(expires)}"
    if expires - now < pool.token_hours * 3600 / _WARNING_PART:
        return Finding(WARN, Problem(CLUSTER, subject, found, "a later time", _RUN, "PoolToken"))
    return Finding(PASS, Problem(CLUSTER, subject, found, "", "", "PoolToken"))
