# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the Lease of a leader election to a chosen candidate.

A candidate becomes the leader as soon as it reads its own name in the Lease. The former leader goes on until its
deadline for a renewal is over (tryAcquireOrRenew and renew in client-go's leaderelection.go). So the work never pauses,
and a candidate that does not react does no harm if the Lease returns before this deadline.
"""

from __future__ import annotations

from .._common import wait
from .._common.https_json import Document, RequestFailed
from .client import KubeApi

_CONFLICT = 409


def transfer(api: KubeApi, path: str, leader: str, candidate: str, seconds: float) -> bool:
    """Offer the Lease to the candidate, and return whether another than ``leader`` now renews it.

    Otherwise, the leader has it back.

    Args:
        seconds: how long the candidate may take. It must be well below the leader's deadline for a renewal.

    Raises:
        RequestFailed: the API server does not answer. A Lease that nobody renews expires by itself.
    """

    def offer() -> Document:
        lease = api.get(path)
        if holder(lease) != leader:  # an interrupted run has already offered it
            return lease
        return api.replace(path, _held_by(lease, candidate))

    offered = wait.result(offer, seconds, pause=0.1, repeats=lambda error: error.status == _CONFLICT)
    if not _is_renewed(api, path, offered, seconds):
        try:
            returned = api.replace(path, _held_by(offered, leader))
            _is_renewed(api, path, returned, seconds)  # so that the next candidate has the whole deadline again
        except RequestFailed as error:
            if error.status != _CONFLICT:  # a conflict is a renewal at the last moment
                raise
    return holder(api.get(path)) not in ("", leader)


def holder(lease: Document) -> str:
    return str(lease["spec"].get("holderIdentity") or "")


def _held_by(lease: Document, name: str) -> Document:
    return {**lease, "spec": {**lease["spec"], "holderIdentity": name}}


def _is_renewed(api: KubeApi, path: str, lease: Document, seconds: float) -> bool:
    last_renewal = lease["spec"].get("renewTime")
    return wait.until(lambda: api.get(path)["spec"].get("renewTime") != last_renewal, seconds, pause=0.1)
