# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The labels, the taints and the cordon that the node of a new machine takes over from the former one. Pure."""

from __future__ import annotations

from .._common import constants
from .._common.https_json import Document
from .node_labels import CONTROL_PLANE_TAINTS

# The kubelet, a cloud provider or Node Feature Discovery finds these out on the new machine.
_OF_THE_MACHINE = (
    "kubernetes.io/",
    "beta.kubernetes.io/",
    "node.kubernetes.io/instance-type",
    "feature.node.kubernetes.io/",
)
_OF_THE_PLACE = ("topology.", "failure-domain.beta.kubernetes.io/")
_OF_CONTROLLERS = ("node.kubernetes.io/", "node.cloudprovider.kubernetes.io/", constants.AWAITS_DRAIN)


def of(node: Document, *, is_same_place: bool) -> Document:
    """Return the marks of a node that leaves. A spare machine can be in another zone, and is meant to get pods."""
    metadata, spec = node["metadata"], node.get("spec", {})
    left_out = _OF_THE_MACHINE if is_same_place else (*_OF_THE_MACHINE, *_OF_THE_PLACE)
    is_cordoned_by_user = bool(spec.get("unschedulable")) and constants.DRAINED not in metadata.get("annotations", {})
    return {
        "labels": {key: value for key, value in metadata.get("labels", {}).items() if not key.startswith(left_out)},
        "taints": [taint for taint in spec.get("taints", ()) if not taint["key"].startswith(_OF_CONTROLLERS)],
        "is_cordoned": is_same_place and is_cordoned_by_user,
    }


def to_register(marks: Document) -> list[Document]:
    """Return the taints as kubeadm's ``nodeRegistration`` has them."""
    return [{key: value for key, value in taint.items() if key != "timeAdded"} for taint in marks["taints"]]


def patch(node: Document, marks: Document) -> Document:
    """Return the merge patch for this version of the new node. The values that it already has stay."""
    present = node.get("spec", {}).get("taints", [])
    former_places, present_places = {*map(_place, marks["taints"])}, {*map(_place, present)}
    lifted = {*CONTROL_PLANE_TAINTS} - former_places
    taints = [taint for taint in present if _place(taint) not in lifted]
    taints += [taint for taint in marks["taints"] if _place(taint) not in present_places]
    return {
        "metadata": {
            "labels": {**marks["labels"], **node["metadata"].get("labels", {})},
            "resourceVersion": node["metadata"]["resourceVersion"],
        },
        "spec": {"taints": taints, **({"unschedulable": True} if marks["is_cordoned"] else {})},
    }


def _place(taint: Document) -> str:
    return f"{taint['key']}:{taint['effect']}"
