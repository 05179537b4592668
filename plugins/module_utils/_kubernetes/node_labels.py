# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set the wanted labels and taints of a node, and remove those that an earlier run has set.

Labels and taints of other components stay, such as those of the kubelet, kubeadm, controllers and cloud providers.
Server-side apply cannot do this, because ``Node.spec.taints`` has one owner for the whole list. An annotation of the
node lists what the collection has set. Each change applies to one version of the node only.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .._common.https_json import Document
from .._common.names import is_dns_name
from .._common.problems import Problem

ANNOTATION = "kubeadm.ha/node-labels"
EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")
# kubeadm's taints of control planes: master before 1.24, both in 1.24, control-plane since (its app/constants).
CONTROL_PLANE_TAINTS = ("node-role.kubernetes.io/control-plane:NoSchedule", "node-role.kubernetes.io/master:NoSchedule")

# The kubelet (pkg/kubelet/kubelet_node_status.go) and kubeadm would reset these labels.
_KUBELET_LABELS = frozenset(
    ("kubernetes.io/hostname", *(f"{beta}kubernetes.io/{name}" for beta in ("", "beta.") for name in ("arch", "os")))
)
_KUBEADM_LABELS = frozenset(("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"))
_CONTROLLERS_TAINTS = ("node.kubernetes.io/", "node.cloudprovider.kubernetes.io/")

# Qualified names and label values, as apimachinery's pkg/util/validation has them.
_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?")

Taint = dict[str, Any]


def check(host: str, labels: Mapping[Any, Any], taints: Sequence[Any]) -> list[Problem]:
    """All problems with the labels and taints of one host."""
    places = [_place(taint) for taint in taints if isinstance(taint, Mapping)]
    found = {
        "cluster_node_labels": [problem for item in labels.items() for problem in _label_problems(*item)],
        "cluster_node_taints": [
            *(problem for taint in taints for problem in _taint_problems(taint)),
            *(
                (f"{place} twice", "each key and effect once", "Remove one of them.")
                for place in sorted({place for place in places if places.count(place) > 1})
            ),
        ],
    }
    return [Problem(host, name, *problem, "InvalidVariable") for name, several in found.items() for problem in several]


def _label_problems(key: Any, value: Any) -> list[tuple[str, str, str]]:
    shown = f"{key}: {value!r}"
    if not isinstance(key, str) or not isinstance(value, str):
        return [(shown, "text", "Put it in quotes. For a label without a value, write ''.")]
    if not is_valid(key, value):
        expected = "at most 63 letters, digits, '-', '_' and '.', and a domain before a / in the key"
        return [(shown, expected, "Correct the label.")]
    if key in _KUBELET_LABELS:
        return [(shown, "no label that the kubelet sets", "Remove it.")]
    if key in _KUBEADM_LABELS:
        return [(shown, "no label that kubeadm sets", "Add the host to the group control_plane instead.")]
    return []


def _taint_problems(taint: Any) -> list[tuple[str, str, str]]:
    shown = repr(taint)
    if not isinstance(taint, Mapping) or not {"key", "effect"} <= set(taint) <= {"key", "value", "effect"}:
        return [(shown, "key and effect, and optionally value", "See the example in docs/variables.md.")]
    key, value = taint["key"], taint.get("value", "")
    if taint["effect"] not in EFFECTS:
        return [(shown, f"one of the effects {', '.join(EFFECTS)}", "Choose one of them.")]
    if not isinstance(key, str) or not isinstance(value, str):
        return [(shown, "text", "Put key and value in quotes.")]
    if not is_valid(key, value):
        return [(shown, "a key and a value that are valid for labels", "Correct the taint.")]
    if key.startswith(_CONTROLLERS_TAINTS):
        return [(shown, "no taint that Kubernetes' controllers set", "Remove it. To close a node, use kubectl cordon.")]
    return []


def is_valid(key: str, value: str) -> bool:
    """Whether Kubernetes accepts a label with this key and value."""
    prefix, slash, name = key.rpartition("/")
    is_qualified = _NAME.fullmatch(name) is not None and (not slash or is_dns_name(prefix))
    return is_qualified and (not value or _NAME.fullmatch(value) is not None)


@dataclass(frozen=True)
class Wanted:
    """The wanted labels and taints of one node.

    Attributes:
        name: name of the node.
        labels: by key.
        taints: each with ``key``, ``effect`` and optionally ``value``.
        schedulable: workloads may run on this control plane.
    """

    name: str
    labels: Mapping[str, str] = field(default_factory=dict)
    taints: Sequence[Mapping[str, str]] = ()
    schedulable: bool = False


@dataclass(frozen=True)
class _Ours:
    """The content of the annotation.

    Attributes:
        labels: the labels that the collection has set.
        taints: the values of its taints by ``key:effect``.
        lifted: ``key:effect`` of kubeadm's taints that it has removed.
    """

    labels: Mapping[str, str] = field(default_factory=dict)
    taints: Mapping[str, str] = field(default_factory=dict)
    lifted: Sequence[str] = ()

    @classmethod
    def read(cls, node: Document) -> _Ours:
        """Read the annotation. If it is not valid, all labels and taints count as those of others."""
        try:
            note = json.loads(node["metadata"].get("annotations", {}).get(ANNOTATION, "{}"))
            return cls(dict(note.get("labels", {})), dict(note.get("taints", {})), list(note.get("lifted", [])))
        except (ValueError, TypeError, AttributeError):
            return cls()

    def written(self) -> str | None:
        note = {"labels": dict(self.labels), "taints": dict(self.taints), "lifted": sorted(self.lifted)}
        note = {key: value for key, value in note.items() if value}
        return json.dumps(note, sort_keys=True) if note else None


@dataclass(frozen=True)
class Change:
    """The change of one node.

    Attributes:
        patch: a JSON merge patch (RFC 7386) for one version of the node.
        before: the current labels and taints, one per line.
        after: the labels and taints after the change.
    """

    patch: Document
    before: str
    after: str


def decide(node: Document, wanted: Wanted) -> Change | None:
    """The change that a node needs, or None.

    Args:
        node: the Node object.
        wanted: its wanted labels and taints.
    """
    ours = _Ours.read(node)
    labels = node["metadata"].get("labels") or {}
    taints = node.get("spec", {}).get("taints") or []
    new_labels, our_labels = _labels(labels, ours, wanted)
    new_taints, our_taints, lifted = _taints(taints, ours, wanted)
    note = _Ours(our_labels, our_taints, lifted).written()
    old_note = node["metadata"].get("annotations", {}).get(ANNOTATION)
    if (new_labels, new_taints, note) == (labels, taints, old_note):
        return None
    metadata: Document = {}
    if new_labels != labels:
        metadata["labels"] = {
            key: new_labels.get(key) for key in {**labels, **new_labels} if labels.get(key) != new_labels.get(key)
        }
    if note != old_note:
        metadata["annotations"] = {ANNOTATION: note}
    if "resourceVersion" in node["metadata"]:
        metadata["resourceVersion"] = node["metadata"]["resourceVersion"]
    patch: Document = {"metadata": metadata}
    if new_taints != taints:
        patch["spec"] = {"taints": new_taints}
    return Change(patch, _shown(labels, taints), _shown(new_labels, new_taints))


def describe(nodes: Sequence[Document]) -> str:
    """The parts of Node objects that ``decide`` reads, by name.

    The result is JSON, because Ansible handles one text much faster than thousands of values.
    """

    def parts(node: Document) -> Document:
        note = {key: value for key, value in node["metadata"].get("annotations", {}).items() if key == ANNOTATION}
        metadata = {"labels": node["metadata"].get("labels"), "annotations": note}
        return {"metadata": metadata, "spec": {"taints": node.get("spec", {}).get("taints")}}

    return json.dumps({node["metadata"]["name"]: parts(node) for node in nodes})


def expected_node(wanted: Wanted) -> Document:
    """The object of a node that does not exist yet, for check mode."""
    key, effect = CONTROL_PLANE_TAINTS[0].split(":")
    taints = [{"key": key, "effect": effect}] if wanted.schedulable else []
    return {"metadata": {"name": wanted.name}, "spec": {"taints": taints}}


def _labels(found: Mapping[str, str], ours: _Ours, wanted: Wanted) -> tuple[dict[str, str], dict[str, str]]:
    """The new labels, and those of them that the collection sets. A label that had its value is another's."""
    dropped = {key for key, value in ours.labels.items() if key not in wanted.labels and found.get(key) == value}
    kept = {key: value for key, value in found.items() if key not in dropped}
    owned = {
        key: value for key, value in wanted.labels.items() if found.get(key) != value or ours.labels.get(key) == value
    }
    return {**kept, **wanted.labels}, owned


def _taints(
    found: Sequence[Mapping[str, Any]], ours: _Ours, wanted: Wanted
) -> tuple[list[Taint], dict[str, str], list[str]]:
    """The new taints in their order, those that the collection sets, and those of kubeadm that it removes."""
    wants = {_place(taint): taint.get("value", "") for taint in wanted.taints}
    has = {_place(taint): taint.get("value", "") for taint in found}
    dropped = {place for place, value in ours.taints.items() if place not in wants and has.get(place) == value}
    lifted: set[str] = set()
    if wanted.schedulable:
        here = [place for place in CONTROL_PLANE_TAINTS if place not in wants]
        lifted = {place for place in here if place in has or place in ours.lifted}
    else:
        wants = {**dict.fromkeys((place for place in ours.lifted if place not in has), ""), **wants}
    kept = [dict(taint) for taint in found if _place(taint) not in dropped | lifted]
    same = [taint for taint in kept if wants.get(_place(taint), taint.get("value", "")) == taint.get("value", "")]
    there = {_place(taint) for taint in same}
    new = [_taint(place, value) for place, value in wants.items() if place not in there]
    owned = {
        place: taint.get("value", "")
        for taint in wanted.taints
        for place in (_place(taint),)
        if has.get(place) != taint.get("value", "") or ours.taints.get(place) == taint.get("value", "")
    }
    return [*same, *new], owned, sorted(lifted)


def _place(taint: Mapping[str, Any]) -> str:
    """Key and effect, which identify a taint of a node."""
    return f"{taint.get('key')}:{taint.get('effect')}"


def _taint(place: str, value: str) -> Taint:
    key, _colon, effect = place.rpartition(":")
    return {"key": key, **({"value": value} if value else {}), "effect": effect}


def _shown(labels: Mapping[str, str], taints: Sequence[Mapping[str, Any]]) -> str:
    lines = [f"label {key}={value}" for key, value in labels.items()]
    lines += [f"taint {taint['key']}={taint.get('value', '')}:{taint['effect']}" for taint in taints]
    return "".join(f"{line}\n" for line in sorted(lines))
