# SPDX-License-Identifier: GPL-3.0-or-later
"""The input of pools, the plan of pools.yml, and what health and upgrades say about them."""

from __future__ import annotations

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import parse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import advice
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import pools as health
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import FAIL, PASS, UNKNOWN, WARN, State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import pools, subnets, variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.pools import tokens
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.pools.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.pools.request import File, Request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.pools import outdated_images

NOW, HOUR = 1_800_000_000, 3600
BATCH = pools.Pool("batch", ["192.0.2.0/24"])
EMPTY = {"record": {}, "tokens": [], "differing": [], "unguarded": [], "approver": True}
POOL_NODE = {"batch-192-0-2-7": {"ready": True, "pool": "batch", "kubelet": "v1.33.4", "control_plane": False}}


def state(nodes=None, version="1.34.3", settings=None, **wanted):
    control_plane = Observation(
        "cp1",
        "192.0.2.21",
        ca=f"sha256:{'a' * 64}",
        api_answers=True,
        nodes={"cp1": {"ready": True, "control_plane": True}, **(nodes or {})},
        versions={"recorded": version},
        settings=settings or {},
    )
    hosts = {"control_plane": frozenset({"cp1"}), "workers": frozenset({"w1"})}
    described = Wanted(parse(version), "192.0.2.10:6443", **hosts, **wanted)
    return State(described, {"cp1": control_plane, "w1": Observation("w1", "192.0.2.31")})


def request(view=None, **changes):
    view = EMPTY if view is None else view
    base = Request(state(), {"batch": BATCH}, {"cp1": view}, {"batch": File("/b.yml")}, variables.DEFAULTS, now=NOW)
    return replace(base, **changes)


def token(hours, name="abcdef"):
    return {"id": name, "pool": "batch", "expires": NOW + hours * HOUR}


@pytest.mark.parametrize(
    ("change", "subject"),
    [
        ({"addresses": []}, "addresses"),
        ({"addresses": "192.0.2.0/24"}, "addresses"),
        ({"addresses": ["192.0.2.7/24"]}, "addresses"),
        ({"addresses": ["0.0.0.0/0"]}, "addresses"),
        ({"addresses": ["2001:db8::/64"]}, "addresses"),
        ({"addresses": ["198.51.100.128/25"]}, "addresses"),
        ({"labels": {"node-role.kubernetes.io/worker": ""}}, "labels"),
        ({"labels": {"kubeadm.ha/pool": "other"}}, "labels"),
        ({"labels": {"a": "b,c=d"}}, "labels"),
        ({"taints": [{"key": "a'b", "effect": "NoSchedule"}]}, "taints"),
        ({"kubelet": {"maxPods": "many"}}, "kubelet"),
        ({"token_hours": 0}, "token_hours"),
        ({"token_hours": True}, "token_hours"),
    ],
)
def test_wrong_setting_is_named(change, subject):
    value = {"batch": {"addresses": ["192.0.2.0/24"]}, "gpu": {"addresses": ["198.51.100.0/24"]}}
    assert list(pools.check(pools.VARIABLE, value)) == []
    (problem,) = pools.check(pools.VARIABLE, {**value, "batch": value["batch"] | change})
    assert problem.subject.startswith(f"cluster_pools.batch.{subject}")


@pytest.mark.parametrize("value", [{"a|b": {}}, {"../a": {}}, {1: {}}, {"a": None}, {"a": {"adresses": []}}])
def test_wrong_name_or_form_is_refused(value):
    assert "InvalidVariable" in {problem.code for problem in pools.check(pools.VARIABLE, value)}


@given(st.lists(st.integers(-5, 400), max_size=4), st.integers(1, 200), st.booleans())
def test_pool_ends_with_one_token_that_the_next_run_keeps(lifetimes, hours, revoke):
    present = [token(left, f"token{index}") for index, left in enumerate(lifetimes)]
    decision = tokens.decide(present, hours, NOW, revoke=revoke)
    staying = [one for one in present if one["id"] not in decision.revoked]
    assert [one["id"] for one in staying] == ([decision.kept] if decision.kept else [])
    assert not staying or (not revoke and staying[0]["expires"] > NOW)
    after = [token(decision.hours)] if decision.hours else staying
    assert tokens.decide(after, hours, NOW, revoke=False) == tokens.Decision([], after[0]["id"])


def test_rules_come_before_the_token_and_a_second_run_has_no_steps():
    first = plan(request())
    assert first.groups == {"cp1": ["plan_pool_rules", "plan_pool_tokens"]}
    reserved = {"(endpoint)": ["192.0.2.10"], "cp1": ["192.0.2.21"], "w1": ["192.0.2.31"]}
    assert first.values["record"]["reserved"] == reserved
    view = EMPTY | {"record": first.values["record"], "tokens": [token(168)]}
    second = request(view, files={"batch": File("/b.yml", first.values["tokens"][0]["user_data"], "abcdef")})
    assert plan(second).changes == []
    without_worker = replace(second.state, seen={**second.state.seen, "w1": None})
    assert plan(replace(second, state=without_worker)).changes == []
    interrupted = replace(second, files={"batch": replace(second.files["batch"], token_id="former")})
    assert [change.subject for change in plan(interrupted).changes] == ["controller"]


@pytest.mark.parametrize(
    ("wrong", "found"),
    [
        (request(state=state(version="1.30.2")), "Kubernetes 1.30.2"),
        (request(state=state(local_proxy=True)), "a proxy on each node"),
        (request(state=state(pods=subnets.parse("192.0.0.0/16"))), "192.0.2.0/24"),
        (request(state=state(pods=subnets.parse("10.244.0.0/16,fd00::/56"))), "IPv6"),
        (request(state=state(POOL_NODE), pools={}), "batch-192-0-2-7"),
        (request(EMPTY | {"unguarded": ["batch"]}), "approves its requests for any node"),
        (request(revoked=["bach"]), "bach"),
        (request(files={"batch": File("/b.yml", obstacle="a file that Git tracks")}), "Git"),
    ],
)
def test_obstacle_refuses_the_run(wrong, found):
    (problem,) = plan(wrong).refusals
    assert found in problem.found


@pytest.mark.parametrize(("hours", "status"), [(43, PASS), (41, WARN), (-1, FAIL)])
def test_health_warns_in_the_last_quarter_of_a_token(hours, status):
    view = EMPTY | {"record": {"pools": {"batch": BATCH.recorded}}, "tokens": [token(hours)]}
    (finding,) = health.findings(state(settings={"pools": view}), {"batch": BATCH}, NOW)
    assert (finding.status, finding.problem.code) == (status, "PoolToken")


def test_health_says_if_it_cannot_read_the_tokens():
    (finding,) = health.findings(state(settings={"pools": {"error": "status 500"}}), {"batch": BATCH}, NOW)
    assert (finding.status, finding.problem.found) == (UNKNOWN, "status 500")


def test_removal_of_a_node_is_never_the_next_command():
    (problem,) = plan(request(state=state(POOL_NODE), pools={})).refusals
    assert advice.after("pools", [problem], []) is None


def test_health_says_nothing_without_pools():
    assert list(health.findings(state(), {}, NOW)) == []


def test_only_a_new_minor_version_needs_a_new_image():
    cluster = state(POOL_NODE).api
    assert list(outdated_images(cluster, parse("1.33.4"), parse("1.33.9"))) == []
    for current in ("1.33.4", "1.34.3"):
        assert [problem.code for problem in outdated_images(cluster, parse(current), parse("1.34.3"))] == ["PoolImage"]
