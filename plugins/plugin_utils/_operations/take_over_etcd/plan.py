# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of take_over_etcd.yml. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._frame.plan import Plan, Step

MOVE = "move etcd to a static pod"


def plan(checks: Mapping[str, Mapping[str, Any]]) -> Plan:
    """Plan the move. ``checks`` has the result of ``kubespray_etcd`` with the step ``check``, by control plane."""
    # The module returns the configuration for a stacked etcd only while the cluster has none.
    moving = [host for host, check in checks.items() if "stacked" in check]
    lines = [f"{host}: {MOVE if host in moving else 'nothing to do'}" for host in checks]
    return Plan(steps=[Step(MOVE, moving)], text="\n".join(lines))
