# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the state of etcd from this host's own member."""

from __future__ import annotations

from typing import Any

from .._etcd import client as etcd
from .._etcd import examination
from .._node import own_node


def observe(timeout: float, port: int, prefix: str | None, *, hashes: bool) -> dict[str, Any]:
    """Return ``own_node.etcd_state`` with the data and the links of each member; see ``examination``."""
    state = own_node.etcd_state(timeout, port, prefix)
    if not state["answers"]:
        return state
    listed = [etcd.Member.from_dict(member) for member in state["members"]]
    context = etcd.local_context()
    members = examination.examine(listed, context, timeout, prefix=prefix or etcd.PREFIX, hashes=hashes)
    unreachable = examination.unreachable(listed, context)
    return {**state, "members": [member.as_dict() for member in members], "unreachable": unreachable}
