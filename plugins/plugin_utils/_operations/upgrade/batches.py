# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which workers may share a batch without ``upgrade_batch``. Pure.

The module ``drain_plan`` makes the batches, because only it knows the pods.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from ..._frame.rolling import Rolling
from ..._health.finding import State

_WORKERS_PER_PLACE = 10


def merging(state: State, made: Rolling, with_hooks: Collection[str]) -> dict[str, Any]:
    """Return the option ``merge`` of ``drain_plan``. It is empty if the workers go one by one."""
    most = len(state.wanted.workers) // _WORKERS_PER_PLACE
    after_canary = made.order.workers()[1:]
    if most < 2 or not after_canary:
        return {}
    left_cordoned = {*made.cordoned}
    groups: dict[tuple[bool, tuple[str, ...]], list[str]] = {}
    for host in after_canary:
        if host not in with_hooks:
            name = made.names[host]
            groups.setdefault((name in left_cordoned, state.zones_of(host)), []).append(name)
    return {"groups": [*groups.values()], "most": most}
