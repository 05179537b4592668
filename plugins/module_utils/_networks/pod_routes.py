# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Routes to the pods of other nodes, in the pod network ``bridge``."""

from __future__ import annotations

from collections.abc import Sequence

from .._common.constants import MISSING_ROUTES
from .._common.files import read_text
from .._common.problems import MANY, Problem


def missing() -> list[str] | None:
    """Nodes to which this host has no route, each with the reason; None if the network's service does not run."""
    text = read_text(MISSING_ROUTES)
    if text is None:
        return None
    lines = text.splitlines()
    return lines if len(lines) <= MANY else [*lines[:3], f"{len(lines) - 3} more nodes"]


def check(host: str, missing: Sequence[str] | None) -> list[Problem]:
    """Nodes whose pods a host cannot reach.

    Args:
        host: its inventory name.
        missing: see ``missing``.
    """
    subject, expected = "pod routes", "a route to each node"
    if missing is None:
        found, action = "bridge-network.service does not run", "This run starts it."
        return [Problem(host, subject, found, expected, action, "PodRoutes")]
    action = "Check with kubectl get nodes -o wide that all nodes have an address in the same subnet."
    return [Problem(host, subject, f"none to {route}", expected, action, "PodRoutes") for route in missing]
