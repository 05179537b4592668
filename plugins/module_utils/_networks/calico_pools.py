# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects with which Calico keeps to its part of the pod subnet while the pod network changes. Pure."""

from __future__ import annotations

import re

from .._common.https_json import Document
from .change import FORMER, NEXT, NetworkChange, temporary, without

API = "crd.projectcalico.org/v1"
POOLS, RESERVATIONS, BLOCKS = (f"/apis/{API}/{kind}" for kind in ("ippools", "ipreservations", "ipamblocks"))


def reservation(change: NetworkChange, side: str) -> Document:
    """Return the object that keeps the Calico of this side in its own ranges, which tell its pods from the others."""
    reserved = without(change.subnet, change.ranges_of(side))
    return temporary(API, "IPReservation", "kubeadm-ha-other-network", {"reservedCIDRs": reserved})


def parts(change: NetworkChange, side: str) -> list[Document]:
    """Return the pools of one mode. Pools with different modes must not overlap, so each range is one."""
    return [
        temporary(API, "IPPool", f"kubeadm-ha-{side}-{re.sub('[./]', '-', cidr)}", _spec(change, side, cidr))
        for cidr in change.ranges_of(side)
    ]


def whole(change: NetworkChange, side: str) -> Document:
    """Return the cluster's own pool, in the mode of this side."""
    metadata = {"name": change.pool["name"]}
    return {
        "apiVersion": API,
        "kind": "IPPool",
        "metadata": metadata,
        "spec": _spec(change, side, change.subnet_of(side)),
    }


def _spec(change: NetworkChange, side: str, cidr: str) -> Document:
    modes = {FORMER: {}, NEXT: {"ipipMode": "Never", "vxlanMode": "Always"}}
    return {**change.pool["spec"], **modes[side], "cidr": cidr}
