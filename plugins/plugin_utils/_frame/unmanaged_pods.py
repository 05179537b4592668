# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The consent to drains that delete pods without a controller, which nothing creates again. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.verdict import UNMANAGED

from . import approval


def are_given_up(ignored_codes: Iterable[str]) -> bool:
    """Return whether the user lets drains delete each such pod. The word ``all`` is no consent to a loss."""
    return UNMANAGED.lower() in (str(code).lower() for code in ignored_codes)


def steps(pods: Iterable[str]) -> list[approval.Change]:
    """Return a step for each pod. As its own subject, it is not covered by the approval of its node."""
    return [approval.Change(f"pod {pod}", "delete the pod, which has no controller", rebuilds=True) for pod in pods]


def without_consent(pods: Collection[str], digest: str) -> list[Problem]:
    """Return the error for a run that would delete these pods, and whose plan has this digest."""
    if not pods:
        return []
    action = (
        "Nothing would create them again. Delete them yourself, or give them a controller. "
        f"To let this run delete them, approve its plan: set {approval.VARIABLE} to {digest}."
    )
    return [Problem(CLUSTER, "pods without a controller", listed(sorted(pods)), "none", action, UNMANAGED)]
