# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The consent to the loss of local volumes, whose data ends with the machine that replace.yml replaces. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed

from . import approval

_CODE = "LocalData"


def is_given_up(ignored_codes: Iterable[str]) -> bool:
    """Return whether the user needs none of this data. The word ``all`` is no consent to a loss."""
    return _CODE.lower() in (str(code).lower() for code in ignored_codes)


def steps(volumes: Iterable[str]) -> list[approval.Change]:
    """Return a step for each volume. As its own subject, it is not covered by the approval of its node."""
    return [approval.Change(volume, "lose its data with the machine", rebuilds=True) for volume in volumes]


def without_consent(volumes: Collection[str], digest: str) -> list[Problem]:
    """Return the error for a run that would lose these volumes, and whose plan has this digest."""
    if not volumes:
        return []
    action = (
        "Their data ends with the machines. Move it to other nodes first. "
        f"To let this run lose it, approve its plan: set {approval.VARIABLE} to {digest}."
    )
    return [Problem(CLUSTER, "local volumes", listed(sorted(volumes)), "none", action, _CODE)]
