# SPDX-License-Identifier: GPL-3.0-or-later
"""Only hosts of the confirmed cluster are reset, and none that a running cluster still lists."""

from __future__ import annotations

from collections.abc import Mapping

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import Plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reset.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reset.reset import Look

OURS, THEIRS = "3f8a6c01d2e4", "aaaaaaaaaaaa"
NODES = ("cp1", "cp2", "cp3", "w1")
CONTROL_PLANES = NODES[:3]


def living(ready: Mapping[str, bool] | None = None) -> dict[str, Look]:
    """Observations of a running cluster."""
    nodes = dict.fromkeys(NODES, True) | dict(ready or {})
    members = frozenset(CONTROL_PLANES)
    looks = {name: Look(frozenset({name}), frozenset({OURS}), ("kubelet.service",)) for name in NODES}
    for name in CONTROL_PLANES:
        looks[name] = Look(looks[name].names, looks[name].ids, looks[name].removed, nodes=nodes, members=members)
    return looks | {"lb1": Look(frozenset({"lb1"}))}


def parted(looks: Mapping[str, Look | None], scope: set[str]) -> Plan:
    """The plan for some of the hosts."""
    inside = {host: look for host, look in looks.items() if host in scope}
    outside = {host: looks[host] for host in CONTROL_PLANES if host not in scope}
    return plan(OURS, inside, outside, [host for host in inside if host == "lb1"])


def errors(planned: Plan) -> list[str]:
    """The refusals and the errors of the module. Each one ends the run, and is in the printed plan."""
    reasons = [*map(str, sorted(planned.refusals)), *planned.failure.split("\n  Error: ")[1:]]
    assert reasons == planned.text.split("\n  Error: ")[1:]
    return reasons


def silent(looks: dict[str, Look], *hosts: str) -> dict[str, Look | None]:
    return {**looks, **dict.fromkeys(hosts)}


def test_whole_cluster_can_be_reset() -> None:
    assert errors(parted(living(), {*NODES, "lb1"})) == []


@given(st.sets(st.sampled_from([*NODES, "lb1"]), min_size=1))
def test_part_of_a_running_cluster_is_an_error(scope: set[str]) -> None:
    refused = {problem.host for problem in parted(living(), scope).refusals}
    assert refused == (set() if scope >= {*NODES} else scope)


@given(st.sets(st.sampled_from(NODES), min_size=1), st.sets(st.sampled_from(NODES)))
def test_ready_node_outside_the_run_is_an_error(scope: set[str], dead: set[str]) -> None:
    looks = living(dict.fromkeys(dead, False))
    planned = parted(silent(looks, *(dead - scope)), scope)
    asked = (scope | {*NODES} - dead) & {*CONTROL_PLANES}
    if asked and {*NODES} - scope - dead:
        assert {problem.host for problem in planned.refusals} == scope
    else:
        assert errors(planned) == []


def test_removed_host_can_be_reset() -> None:
    looks = living()
    nodes = {"cp1": True, "cp2": True, "w1": True}
    for name in ("cp1", "cp2"):
        looks[name] = Look(looks[name].names, looks[name].ids, nodes=nodes, members=frozenset({"cp1", "cp2"}))
    looks["cp3"] = Look(frozenset({"cp3"}), frozenset({OURS}), ("kubelet.service",))
    assert errors(parted(looks, {"cp3"})) == []


def test_member_without_a_node_is_an_error() -> None:
    looks = living()
    nodes = {"cp1": True, "cp2": True, "w1": True}
    for name in ("cp1", "cp2"):
        looks[name] = Look(looks[name].names, looks[name].ids, nodes=nodes, members=frozenset(CONTROL_PLANES))
    looks["cp3"] = Look(frozenset({"cp3"}), frozenset({OURS}), ("kubelet.service",))
    (problem,) = parted(looks, {"cp3"}).refusals
    assert (problem.host, problem.subject, problem.code) == ("cp3", "node", "StillInCluster")


def test_unknown_state_of_the_cluster_is_an_error_for_a_part_of_it() -> None:
    looks = {name: Look(look.names, look.ids, look.removed) for name, look in living().items()}
    (problem,) = parted(looks, {"cp3"}).refusals
    assert (problem.host, problem.code) == ("cluster", "NoAPIServer")
    assert "cp1, cp2 outside of this run" in problem.found
    assert errors(parted(looks, {*NODES})) == []
    assert errors(parted(silent(looks, "cp1", "cp2"), {"cp3", "w1"})) == []


def test_unreachable_host_is_an_error_with_its_limit() -> None:
    (refusal,) = errors(parted(silent(living(), "w1"), {*NODES}))
    assert refusal.startswith("w1: connection: found no answer")
    assert "[Unreachable]" in refusal
    assert "--limit 'all:!w1'" in refusal


@pytest.mark.parametrize("confirmed", ["", "3f8a", "none", OURS.upper(), f"sha256:{OURS}"])
def test_wrong_confirmation_is_an_error_with_the_id(confirmed: str) -> None:
    (refusal,) = errors(plan(confirmed, living(), {}))
    assert f"expected {OURS} (cp1, cp2, cp3, w1)" in refusal
    assert f"-e reset_confirm={OURS}" in refusal


def test_host_of_another_cluster_has_one_error() -> None:
    looks = living()
    looks["w1"] = Look(frozenset({"w1"}), frozenset({THEIRS}), error="cluster: found another")
    (refusal,) = errors(plan(OURS, looks, {}))
    assert refusal.startswith(f"w1: cluster: found {THEIRS}, expected {OURS}")


@given(st.text(alphabet="0123456789abcdef", min_size=12, max_size=12).filter(lambda each: each != OURS))
def test_other_id_is_an_error_for_each_host(confirmed: str) -> None:
    refused = {problem.host for problem in plan(confirmed, living(), {}).refusals}
    assert refused == {*NODES}


@pytest.mark.parametrize("confirmed", [OURS, "none"])
def test_hosts_without_a_cluster_can_be_reset(confirmed: str) -> None:
    assert errors(plan(confirmed, {"cp1": Look(removed=("content of /etc/kubernetes",))}, {})) == []
    (problem,) = plan("", {"cp1": Look()}, {}).refusals
    assert problem.code == "Confirmation"
    assert problem.expected.startswith("none,")


def test_errors_of_the_module_are_reported_too() -> None:
    looks = silent(living(), "w1") | {"cp1": Look(frozenset({"cp1"}), error="container runtime: found none. Start it.")}
    refusals = errors(plan(OURS, looks, {}))
    assert [line.split(":")[0] for line in refusals] == ["w1", "cp1"]


def test_text_has_removed_and_kept_files() -> None:
    look = Look(ids=frozenset({OURS}), removed=("kubelet.service", "link cni0"), left=("/root/.kube/config: why",))
    text = plan(OURS, {"w1": look, "w2": Look()}, {}).text
    assert text.splitlines() == [
        f"Reset of cluster {OURS}",
        "  w1: kubelet.service, link cni0",
        "    stays: /root/.kube/config: why",
        "  w2: nothing to remove",
    ]


def test_look_of_module_results() -> None:
    info = {
        "node_name": "cp1",
        "identity": "old-name",
        "api": {"answers": True, "nodes": {"cp1": {"ready": True}}},
        "etcd": {"answers": False, "members": []},
    }
    look = Look.of(info, {"cluster_ids": [OURS], "removed": ["x"], "left": []})
    assert look.names == {"cp1", "old-name"}
    assert (look.nodes, look.members) == ({"cp1": True}, None)
    assert Look.of(info, {"cluster_ids": [OURS], "msg": "why"}).error == "why"
    assert Look.of({"api": None, "etcd": None}, None, ids=[OURS]).ids == {OURS}


def test_only_hosts_with_something_to_remove_have_a_step() -> None:
    changes = plan(OURS, living(), {}).changes
    assert [(change.subject, change.action) for change in changes] == [(host, "reset the host") for host in NODES]
