# SPDX-License-Identifier: GPL-3.0-or-later
"""Labels and taints from the variables are set and removed. Those of others stay."""

from __future__ import annotations

import copy
import json
from typing import Any

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_labels
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.node_labels import CONTROL_PLANE_TAINTS, Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import labels as plan

MASTER = {"key": "node-role.kubernetes.io/master", "effect": "NoSchedule"}
UNREACHABLE = {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "timeAdded": "2026-01-01T00:00:00Z"}

KEYS = st.sampled_from(("a", "b", "example.com/c"))
VALUES = st.sampled_from(("", "1", "2"))
LABELS = st.dictionaries(KEYS, VALUES)


def taint(key: str, value: str, effect: str) -> dict[str, str]:
    return {"key": key, **({"value": value} if value else {}), "effect": effect}


def place(one: dict[str, Any]) -> tuple[str, str]:
    return one["key"], one["effect"]


TAINTS = st.lists(
    st.builds(taint, KEYS, VALUES, st.sampled_from(("NoSchedule", "NoExecute"))), unique_by=place, max_size=4
)
TAINTS_OF_OTHERS = st.lists(st.sampled_from((MASTER, UNREACHABLE)), unique_by=place)
WANTED = st.builds(Wanted, st.just("n"), LABELS, TAINTS, st.booleans())
NOTHING_WANTED = Wanted("n")


@st.composite
def nodes(draw: st.DrawFn) -> Document:
    """A node with labels and taints of others."""
    metadata: Document = {"name": "n", "resourceVersion": "1"}
    if labels := draw(LABELS):
        metadata["labels"] = labels
    spec = {"taints": taints} if (taints := draw(TAINTS_OF_OTHERS) + draw(TAINTS)) else {}
    return {"metadata": metadata, "spec": spec}


def merged(document: Any, patch: Any) -> Any:
    """Apply a JSON merge patch (RFC 7386)."""
    if not isinstance(patch, dict):
        return patch
    result = dict(document) if isinstance(document, dict) else {}
    for key, value in patch.items():
        if value is None:
            result.pop(key, None)
        else:
            result[key] = merged(result.get(key), value)
    return result


def after_runs(node: Document, *wants: Wanted) -> Document:
    """The node after several runs with these variables."""
    node = copy.deepcopy(node)
    for wanted in wants:
        change = node_labels.decide(node, wanted)
        if change:
            assert change.patch["metadata"].get("resourceVersion") == node["metadata"].get("resourceVersion")
            node = merged(node, change.patch)
    return node


def labels_of(node: Document) -> dict[str, str]:
    return node["metadata"].get("labels") or {}


def taints_of(node: Document) -> dict[tuple[str, str], dict[str, Any]]:
    taints = node["spec"].get("taints") or []
    found = {place(one): one for one in taints}
    assert len(found) == len(taints), "two taints with the same key and effect, which the API rejects"
    return found


@given(nodes(), st.lists(WANTED, max_size=3), WANTED)
def test_wanted_labels_and_taints_are_set_and_a_second_run_changes_nothing(
    node: Document, before: list[Wanted], wanted: Wanted
) -> None:
    after = after_runs(node, *before, wanted)
    assert wanted.labels.items() <= labels_of(after).items()
    assert all(taints_of(after)[place(one)] == one for one in map(dict, wanted.taints))
    assert node_labels.decide(after, wanted) is None


@given(nodes(), st.lists(WANTED, max_size=3))
def test_other_labels_and_taints_stay(node: Document, wants: list[Wanted]) -> None:
    after = after_runs(node, *wants)
    asked = {key for wanted in wants for key in wanted.labels}
    assert {k: v for k, v in labels_of(node).items() if k not in asked}.items() <= labels_of(after).items()
    places = {place(dict(one)) for wanted in wants for one in wanted.taints}
    places |= {place(MASTER)} if any(wanted.schedulable for wanted in wants) else set()
    for where, one in taints_of(node).items():
        assert where in places or taints_of(after)[where] == one


@given(nodes(), st.lists(WANTED, min_size=1, max_size=3))
def test_labels_and_taints_are_removed_when_they_are_no_longer_wanted(node: Document, wants: list[Wanted]) -> None:
    """A replaced value of others is lost. This test has no such values."""
    for wanted in wants:
        assume(all(labels_of(node).get(key, value) == value for key, value in wanted.labels.items()))
        assume(all(taints_of(node).get(place(dict(one)), one) == one for one in wanted.taints))
    after = after_runs(node, *wants, NOTHING_WANTED)
    assert labels_of(after) == labels_of(node)
    assert taints_of(after) == taints_of(node)
    assert node_labels.ANNOTATION not in after["metadata"].get("annotations", {})


@given(nodes(), WANTED, LABELS, TAINTS)
def test_value_that_others_have_changed_since_stays(
    node: Document, wanted: Wanted, labels: dict[str, str], taints: list[dict[str, str]]
) -> None:
    changed = after_runs(node, wanted)
    assume(all(wanted.labels.get(key) != value for key, value in labels.items()))
    changed["metadata"]["labels"] = labels
    changed["spec"]["taints"] = taints
    ours = {place(dict(one)): one for one in wanted.taints}
    assume(all(ours.get(place(one)) != one for one in taints))
    after = after_runs(changed, NOTHING_WANTED)
    assert labels_of(after) == labels
    assert {place(one): one for one in taints}.items() <= taints_of(after).items()


@given(nodes(), WANTED)
def test_diff_shows_only_changes(node: Document, wanted: Wanted) -> None:
    change = node_labels.decide(node, wanted)
    after = after_runs(node, wanted)
    differ = (labels_of(node), taints_of(node)) != (labels_of(after), taints_of(after))
    assert (change is not None and change.before != change.after) == differ


def test_taint_of_a_control_plane_is_removed_and_restored() -> None:
    node = {"metadata": {"name": "n"}, "spec": {"taints": [MASTER, UNREACHABLE]}}
    opened = after_runs(node, Wanted("n", schedulable=True))
    assert opened["spec"]["taints"] == [UNREACHABLE]
    assert list(taints_of(after_runs(opened, NOTHING_WANTED)).values()) == [UNREACHABLE, MASTER]


def test_worker_does_not_get_the_taint_of_a_control_plane() -> None:
    assert node_labels.decide({"metadata": {"name": "n"}, "spec": {}}, NOTHING_WANTED) is None


def test_taint_that_kubeadm_has_restored_is_removed_again() -> None:
    opened = after_runs({"metadata": {"name": "n"}, "spec": {"taints": [MASTER]}}, Wanted("n", schedulable=True))
    opened["spec"]["taints"] = [MASTER]
    assert after_runs(opened, Wanted("n", schedulable=True))["spec"]["taints"] == []


@pytest.mark.parametrize("note", ["", "[]", "{", '{"labels": 1}', '"x"', '{"taints": ["x"]}'])
def test_unreadable_annotation_removes_nothing(note: str) -> None:
    node = {"metadata": {"name": "n", "labels": {"a": "1"}, "annotations": {node_labels.ANNOTATION: note}}, "spec": {}}
    assert labels_of(after_runs(node, NOTHING_WANTED)) == {"a": "1"}


def test_annotation_contains_only_labels_of_the_collection() -> None:
    after = after_runs({"metadata": {"name": "n", "labels": {"b": "1"}}, "spec": {}}, Wanted("n", {"a": "1", "b": "1"}))
    assert json.loads(after["metadata"]["annotations"][node_labels.ANNOTATION]) == {"labels": {"a": "1"}}


@given(WANTED)
def test_check_mode_shows_the_labels_of_a_new_node(wanted: Wanted) -> None:
    change = node_labels.decide(node_labels.expected_node(wanted), wanted)
    assert (change is not None) == bool(wanted.labels or wanted.taints or wanted.schedulable)


# The variables.


def test_valid_labels_and_taints_are_accepted() -> None:
    labels = {"node-role.kubernetes.io/worker": "", "example.com/rack": "r-7", "zone": "a.b_c", "x" * 63: "y" * 63}
    taints = [
        {"key": "example.com/dedicated", "value": "db", "effect": "NoSchedule"},
        {"key": "a", "effect": "NoExecute"},
    ]
    assert node_labels.check("w1", labels, taints) == []
    assert node_labels.check("w1", {}, []) == []


@pytest.mark.parametrize(
    "labels",
    [
        {"a": 7},
        {"a": None},
        {"a": True},
        {7: "a"},
        {"": "x"},
        {"-a": "x"},
        {"Example.com/a": "x"},
        {"a/b/c": "x"},
        {"/a": "x"},
        {"x" * 64: "x"},
        {"a": "x" * 64},
        {"a": "b c"},
        {"a": "x\n"},
        {"kubernetes.io/hostname": "w1"},
        {"node-role.kubernetes.io/master": ""},
        {"node-role.kubernetes.io/control-plane": ""},
    ],
)
def test_invalid_label_is_an_error_for_its_host(labels: Any) -> None:
    (problem,) = node_labels.check("w1", labels, [])
    assert (problem.host, problem.subject) == ("w1", "cluster_node_labels")
    assert problem.action.endswith(".")


@pytest.mark.parametrize(
    "taints",
    [
        ["a=b:NoSchedule"],
        [{"key": "a"}],
        [{"effect": "NoSchedule"}],
        [{"key": "a", "effect": "noschedule"}],
        [{"key": "a", "effect": "NoSchedule", "values": "x"}],
        [{"key": "a", "effect": "NoSchedule", "value": 1}],
        [{"key": "a b", "effect": "NoSchedule"}],
        [{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}],
        [{"key": "a", "effect": "NoSchedule"}, {"key": "a", "effect": "NoSchedule", "value": "x"}],
    ],
)
def test_invalid_taint_is_an_error_for_its_host(taints: Any) -> None:
    (problem,) = node_labels.check("w1", {}, taints)
    assert (problem.host, problem.subject) == ("w1", "cluster_node_taints")
    assert problem.action.endswith(".")


def test_all_problems_are_reported_at_once() -> None:
    assert len(node_labels.check("w1", {"a": 1, "b": 2}, [{"key": "a"}])) == 3


def test_taint_with_another_effect_is_not_one_of_kubeadm() -> None:
    other = {"key": "node-role.kubernetes.io/master", "effect": "NoExecute"}
    assert after_runs({"metadata": {"name": "n"}, "spec": {"taints": [other]}}, Wanted("n", schedulable=True))[
        "spec"
    ] == {"taints": [other]}
    assert all(one.endswith(":NoSchedule") for one in CONTROL_PLANE_TAINTS)


def test_requested_taint_stays_on_a_schedulable_control_plane() -> None:
    wanted = Wanted("n", taints=[MASTER], schedulable=True)
    assert node_labels.decide({"metadata": {"name": "n"}, "spec": {"taints": [MASTER]}}, wanted) is None
    assert after_runs({"metadata": {"name": "n"}, "spec": {}}, wanted)["spec"]["taints"] == [MASTER]


def test_taint_that_others_have_restored_with_a_value_stays() -> None:
    opened = after_runs({"metadata": {"name": "n"}, "spec": {"taints": [MASTER]}}, Wanted("n", schedulable=True))
    opened["spec"]["taints"] = [{**MASTER, "value": "theirs"}]
    assert after_runs(opened, NOTHING_WANTED)["spec"]["taints"] == [{**MASTER, "value": "theirs"}]


@given(nodes(), WANTED, WANTED)
def test_plan_selects_the_nodes_that_the_module_changes(node: Document, earlier: Wanted, later: Wanted) -> None:
    node = after_runs(node, earlier)
    for wanted in (earlier, later):
        planned = plan.decide({"host": vars(wanted), "new": {"name": "new"}}, node_labels.describe([node]))
        assert list(planned) == (["host"] if node_labels.decide(node, wanted) else [])


def test_plan_prints_each_difference_once() -> None:
    found = [after_runs({"metadata": {"name": name}}, Wanted(name, {"a": "1"})) for name in ("w1", "w2")]
    wanted = {name: {"name": name, "taints": [taint("b", "2", "NoExecute")]} for name in ("w1", "w2")}
    differences = plan.differences(plan.decide(wanted, node_labels.describe(found)))
    assert differences == {"remove the label a=1": ["w1", "w2"], "add the taint b=2:NoExecute": ["w1", "w2"]}
