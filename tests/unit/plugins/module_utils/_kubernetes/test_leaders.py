# SPDX-License-Identifier: GPL-3.0-or-later
"""A component has a leader if its lease is renewed."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import leaders


def lease(holder: str, acquired: int, renewed: int) -> dict[str, Any]:
    times = {"acquireTime": acquired, "renewTime": renewed}
    return {"spec": {"holderIdentity": holder, **{key: f"2026-12-25T19:09:{at}.000000Z" for key, at in times.items()}}}


class Api:
    """Returns one state of a lease after the other, and then stays at the last one."""

    def __init__(self, states: list[Any]) -> None:
        self.states = states

    def find(self, path: str) -> dict[str, Any] | None:
        assert path.endswith("/kube-system/leases/kube-scheduler")
        state = self.states.pop(0) if len(self.states) > 1 else self.states[0]
        if isinstance(state, Exception):
            raise state
        return state


@pytest.mark.parametrize(
    ("states", "has_leader"),
    [
        pytest.param([lease("cp1", 10, 24), lease("cp1", 10, 26)], True, id="renewed"),
        pytest.param([lease("cp1", 10, 24)], False, id="leader has stopped"),
        pytest.param([lease("cp1", 10, 24), lease("", 25, 26)], False, id="released"),
        pytest.param([lease("cp1", 10, 24), lease("cp2", 41, 41)], False, id="new leader starts"),
        pytest.param([lease("cp1", 10, 24), lease("cp2", 41, 41), lease("cp2", 41, 43)], True, id="new leader works"),
        pytest.param([RequestFailed("reset"), lease("cp1", 10, 24), lease("cp1", 10, 26)], True, id="failed read"),
        pytest.param([None], True, id="no election"),
    ],
)
def test_waits_for_a_renewal(states: list[Any], has_leader: bool) -> None:
    problems = leaders.wait_for(Api(states), ["kube-scheduler"], 30 if has_leader else 0.7)
    assert [(one.subject, one.code) for one in problems] == ([] if has_leader else [("kube-scheduler", "NoLeader")])
