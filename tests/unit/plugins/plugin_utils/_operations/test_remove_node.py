# SPDX-License-Identifier: GPL-3.0-or-later
"""The host that a name means, the steps of its removal, the hosts that it contacts, and the errors."""

from __future__ import annotations

import dataclasses
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, describe
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member, quorum
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.external import Answer, Look
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import COMMON, ETCD_CA, SIGNING_CA
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import Plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import VirtualIp
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node import remove_node
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node.plan import hosts_to_observe, plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node.remove_node import (
    Host,
    Removal,
    Request,
    Target,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation

CA = "sha256:" + "a" * 64
ENDPOINT = "192.0.2.10:6443"
CONTROL_PLANES, WORKERS, BALANCERS = ("cp1", "cp2", "cp3"), ("w1", "w2", "w10"), ("lb1", "lb2")
ADDRESSES = {name: f"192.0.2.{20 + number}" for number, name in enumerate((*CONTROL_PLANES, *WORKERS))}
KEYS = frozenset(str(pair.private) for pair in (*COMMON, ETCD_CA))


def host(*groups: str, node_name: str = "", address: str = "") -> Host:
    return Host(frozenset(groups), node_name, frozenset({address} - {""}))


def inventory(**more: Host) -> dict[str, Host]:
    hosts = {name: host("control_plane") for name in CONTROL_PLANES}
    hosts |= {name: host("workers") for name in WORKERS}
    return hosts | {name: host("load_balancers") for name in BALANCERS} | more


def node(name: str, *, ready: bool = True) -> dict[str, Any]:
    return {"ready": ready, "control_plane": name in CONTROL_PLANES, "address": ADDRESSES.get(name), "kubelet": "v"}


def member(name: str, *, healthy: bool = True, started: bool = True, learner: bool = False) -> Member:
    address = ADDRESSES[name]
    urls = (f"https://{address}:2379",) if started else ()
    title = name if started else ""
    return Member(f"{sum(map(ord, name))}", title, (f"https://{address}:2380",), urls, learner, healthy=healthy)


def look(name: str, off: frozenset[str] = frozenset(), **changes: Any) -> Observation:
    """The observation of a control plane, while other hosts are off."""
    values: dict[str, Any] = {
        "files": KEYS,
        "ca": CA,
        "identity": name,
        "api_answers": True,
        "endpoint_addresses": ("192.0.2.10",),
        "nodes": {one: node(one, ready=one not in off) for one in ADDRESSES},
        "members": tuple(member(one, healthy=one not in off) for one in CONTROL_PLANES),
    }
    return Observation(name, ADDRESSES[name], "apt", **{**values, **changes})


def bare(name: str, **changes: Any) -> Observation:
    """The observation of another host."""
    return Observation(name, ADDRESSES.get(name, "192.0.2.11"), "apt", **changes)


def asked(name: str, **more: Any) -> Request:
    return Request(name, **{"hosts": inventory(), "endpoint": ENDPOINT, **more})


def located(question: Request, off: frozenset[str] = frozenset(), **changes: Any) -> Target:
    found = meant(question, off, **changes)
    assert isinstance(found, Target), found
    return found


def meant(question: Request, off: frozenset[str] = frozenset(), **changes: Any) -> Target | Problem:
    api_host = min(set(remove_node.api_hosts(question)) - off)
    return remove_node.locate(question, {api_host: look(api_host, off, **changes)}, api_host)


def observed(
    question: Request,
    off: frozenset[str] = frozenset(),
    looks: dict[str, Observation | None] | None = None,
    **changes: Any,
) -> dict[str, Observation | None]:
    """All observations that a run makes."""
    first = min(set(hosts_to_observe([question], {})[0]) - off)
    seen: dict[str, Observation | None] = {first: look(first, off, **changes)}
    hosts, refusals = hosts_to_observe([question], seen)
    assert refusals == []
    for one in hosts:
        shown = look(one, off) if one in CONTROL_PLANES else bare(one, identity=one, ca=CA)
        seen[one] = None if one in off else shown
    return {**seen, **(looks or {})}


def removed(question: Request, *arguments: Any, **changes: Any) -> Removal:
    """The decisions after all necessary observations."""
    seen = observed(question, *arguments, **changes)
    api_host = next(iter(seen))
    target = remove_node.locate(question, {api_host: seen[api_host]}, api_host)
    assert isinstance(target, Target), target
    return remove_node.decide(question, seen, api_host, target)


def no_hooks(_hosts: Any) -> tuple[dict[str, dict[str, str]], list[Problem]]:
    return {}, []


def planned(question: Request, *arguments: Any, **changes: Any) -> Plan:
    return plan([question], observed(question, *arguments, **changes), no_hooks)


def codes(problems: list[Problem]) -> set[str]:
    return {problem.code for problem in problems}


# The target.


@pytest.mark.parametrize(
    ("name", "hosts", "expected"),
    [
        ("w1", inventory(), ("w1", "w1")),
        ("W1", inventory(), ("w1", "w1")),
        ("cp1", inventory(), ("cp1", "cp1")),
        ("WORKER-A", inventory(**{"WORKER-A": host("workers", node_name="w1")}) | {"w1": host()}, None),
        ("rack7", {**inventory(), "rack7": host("workers", address=ADDRESSES["w2"])}, None),
    ],
)
def test_name_finds_the_host_and_its_node(name: str, hosts: dict[str, Host], expected: tuple[str, str] | None) -> None:
    found = meant(asked(name, hosts=hosts))
    if expected is None:
        # Two hosts of the inventory match one node.
        assert isinstance(found, Problem)
        assert found.code == "AmbiguousName"
    else:
        assert isinstance(found, Target)
        assert (found.host, found.node) == expected


def test_case_of_inventory_names_does_not_matter() -> None:
    hosts = {name: said for name, said in inventory().items() if name != "w1"} | {"W1": host("workers")}
    for name in ("W1", "w1"):
        found = located(asked(name, hosts=hosts))
        assert (found.host, found.node, found.lives) == ("W1", "w1", True)


@pytest.mark.parametrize("said", [{"node_name": "w1"}, {"address": ADDRESSES["w1"]}])
def test_inventory_name_and_node_name_may_differ(said: dict[str, str]) -> None:
    hosts = {name: one for name, one in inventory().items() if name != "w1"} | {"rack7": host("workers", **said)}
    for name in ("rack7", "w1"):
        found = located(asked(name, hosts=hosts))
        assert (found.host, found.node, found.role) == ("rack7", "w1", remove_node.WORKER)


def test_node_outside_the_inventory_is_not_contacted() -> None:
    hosts = {name: one for name, one in inventory().items() if name != "w1"}
    made = removed(asked("w1", hosts=hosts))
    assert (made.target.host, made.target.node, made.refusals) == ("", "w1", [])
    assert made.drains
    assert not made.resets
    assert "it is not in the inventory" in str(planned(asked("w1", hosts=hosts)).changes)


@pytest.mark.parametrize(("name", "near"), [("w", "w1"), ("cp", "cp"), ("w11", "w10"), ("w100", "w10"), ("cp4", "cp1")])
def test_unknown_name_is_an_error_with_similar_names(name: str, near: str) -> None:
    found = meant(asked(name))
    assert isinstance(found, Problem)
    assert near in found.action


def test_prefix_of_a_name_does_not_match() -> None:
    for name in ("w1", "w10"):
        assert located(asked(name)).node == name
    gone = {one: node(one) for one in ADDRESSES if one != "w1"}
    assert located(asked("w1"), nodes=gone).there is False


def test_name_of_another_hosts_node_is_ambiguous() -> None:
    hosts = inventory(w1=host("workers", node_name="w2"), w2=host("workers", node_name="w1"))
    found = meant(asked("w1", hosts=hosts))
    assert isinstance(found, Problem)
    assert found.code == "AmbiguousName"


def test_address_of_another_node_is_ambiguous() -> None:
    hosts = inventory(w1=host("workers", address=ADDRESSES["w2"]))
    assert isinstance(meant(asked("w1", hosts=hosts)), Problem)


def test_load_balancer_is_not_a_node() -> None:
    found = meant(asked("lb1"))
    assert isinstance(found, Problem)
    assert found.code == "NotANode"


def test_removed_node_needs_no_steps() -> None:
    gone = {one: node(one) for one in ADDRESSES if one != "w1"}
    made = planned(asked("w1"), nodes=gone)
    assert (made.refusals, made.changes) == ([], [])
    assert made.groups == {"cp1": ["remove_node_api_host"], "w1": ["cluster_dead"]}
    assert "Nothing to remove" in made.text


def test_target_is_no_api_host() -> None:
    hosts = inventory(CP9=host("control_plane", node_name="cp-nine"))
    for name in ("CP9", "cp9", "cp-nine", "CP-NINE"):
        assert remove_node.api_hosts(asked(name, hosts=hosts)) == list(CONTROL_PLANES)


def test_target_with_another_inventory_name_is_no_api_host() -> None:
    hosts = {name: one for name, one in inventory().items() if name != "cp1"} | {"alias": host("control_plane")}
    question = asked("cp1", hosts=hosts)
    looks: dict[str, Observation | None] = {"alias": look("cp1")}
    assert remove_node.choose_api_host(looks, question) is None
    looks["cp2"] = look("cp2")
    assert remove_node.choose_api_host(looks, question) == "cp2"
    found = remove_node.locate(question, looks, "cp2")
    assert isinstance(found, Target)
    assert (found.host, found.node) == ("alias", "cp1")


# Contacted hosts.


@given(st.sampled_from(sorted(ADDRESSES)), st.sets(st.sampled_from(sorted(ADDRESSES)), max_size=3))
def test_host_that_is_off_is_not_contacted(name: str, away: set[str]) -> None:
    question, off = asked(name), frozenset(away)
    asks = [one for one in remove_node.api_hosts(question) if one not in off]
    if not asks:
        return
    assert name not in remove_node.api_hosts(question)
    source = {asks[0]: look(asks[0], off)}
    target = remove_node.locate(question, source, asks[0])
    assert isinstance(target, Target)
    assert target.contacted == (name not in off)
    contacted = remove_node.look_at(question, source, asks[0], target)
    assert (name in contacted) == (name not in off)
    # Other hosts that are off are not contacted either.
    assert not set(contacted) & off & ADDRESSES.keys()
    made = removed(question, off)
    assert made.resets == made.drains == (name not in off)


def test_unreachable_host_with_a_ready_node_is_removed_without_reset() -> None:
    made = removed(asked("w1"), looks={"w1": None})
    assert made.refusals == []
    assert made.drains
    assert not made.resets
    assert "it does not answer" in str(planned(asked("w1"), looks={"w1": None}).changes)
    assert any("--limit w1" in line for line in made.afterwards)


# Errors.


@given(
    st.integers(1, 5),
    st.data(),
    st.integers(1, 3),
)
def test_removal_of_a_voter_keeps_the_quorum(count: int, data: st.DataObject, least_voters: int) -> None:
    names = [f"cp{number}" for number in range(1, count + 2)]
    dead = data.draw(st.sets(st.sampled_from(names[1:])))
    members = tuple(
        Member(str(number), name, (f"https://{name}:2380",), ("https://c:2379",), False, healthy=name not in dead)
        for number, name in enumerate(names)
    )
    nodes = {name: {**node("cp1"), "ready": name not in dead, "address": name} for name in names}
    hosts = {name: host("control_plane") for name in names}
    victim = data.draw(st.sampled_from(names[1:]))
    question = asked(victim, hosts=hosts, least_voters=least_voters)
    seen: dict[str, Observation | None] = {"cp1": look("cp1", nodes=nodes, members=members)}
    if victim not in dead:
        seen[victim] = Observation(victim, victim, identity=victim, ca=CA)
    target = remove_node.locate(question, seen, "cp1")
    assert isinstance(target, Target)
    made = remove_node.decide(question, seen, "cp1", target)
    staying = [one for one in members if one.name != victim]
    sound = (
        membership.healthy(members) >= quorum(len(members))
        and membership.healthy(staying) >= quorum(len(staying))
        and len(staying) >= least_voters
    )
    assert (not made.refusals) == sound, describe(made.refusals)


def test_last_control_plane_stays() -> None:
    hosts = {"cp1": host("control_plane"), "w1": host("workers")}
    to_observe, refusals = hosts_to_observe([asked("cp1", hosts=hosts)], {})
    assert (to_observe, codes(refusals)) == ([], {"LastControlPlane"})


def test_least_voters() -> None:
    nodes = {one: node(one) for one in ("cp1", "cp2")}
    shown = {"nodes": nodes, "members": tuple(member(one) for one in ("cp1", "cp2"))}
    refused = removed(asked("cp2"), **shown)
    assert "remove_node_least_voters" in describe(refused.refusals)
    allowed = removed(asked("cp2", least_voters=1), **shown)
    assert allowed.refusals == []


def test_unknown_members_are_an_error() -> None:
    assert codes(removed(asked("w1"), members=()).refusals) == {"EtcdUnreachable"}


def test_endpoint_on_a_running_host_is_an_error() -> None:
    own = {"endpoint_addresses": (ADDRESSES["cp2"],)}
    assert codes(removed(asked("cp2"), **own).refusals) == {"EndpointOnHost"}
    dead = removed(asked("cp2"), frozenset({"cp2"}), **own)
    assert dead.refusals == []
    assert "EndpointOnHost" in codes(dead.warnings)
    virtual = VirtualIp(ADDRESSES["cp2"], 24, 1)
    assert removed(asked("cp2", virtual_ip=virtual), **own).refusals == []


@pytest.mark.parametrize("shown", [{"ca": "sha256:" + "b" * 64}, {"identity": "another"}])
def test_host_of_another_cluster_or_node_is_an_error(shown: dict[str, Any]) -> None:
    other = dataclasses.replace(bare("w1", identity="w1", ca=CA), **shown)
    assert removed(asked("w1"), looks={"w1": other}).refusals


@pytest.mark.parametrize("name", ["cp2", "w1"])
def test_host_is_not_foreign_while_the_ca_is_replaced(name: str) -> None:
    """If certificates.yml stops in its second stage, hosts have different CAs."""
    files = KEYS | {SIGNING_CA}
    former = bare(name, identity=name, ca="sha256:" + "b" * 64, files=files if name == "cp2" else frozenset())
    assert codes(removed(asked(name), looks={name: former}, files=files).refusals) == {"UnfinishedCA"}


def test_last_copy_of_a_key_is_an_error() -> None:
    key = str(COMMON[0].private)
    poor = look("cp1", files=KEYS - {key})
    question = asked("cp2")
    target = located(question)
    assert remove_node.look_at(question, {"cp1": poor}, "cp1", target) == ["cp2", "cp3", "lb1", "lb2"]
    seen: dict[str, Observation | None] = {"cp1": poor, "cp2": look("cp2"), "cp3": poor}
    (problem,) = remove_node.decide(question, seen, "cp1", target).refusals
    assert (problem.subject, problem.code) == (key, "LastKey")
    assert remove_node.decide(question, {**seen, "cp3": look("cp3")}, "cp1", target).refusals == []


# Steps.


def due(made: Plan, name: str) -> set[str]:
    """The conditions of the tasks in playbooks/_remove_node that hold for this host."""
    conditions = ("heir", "hooks", "balancers", "drains", "followers", "etcd_member", "resets", "registered")
    return {condition for condition in conditions if made.values["removals"][name][condition]}


def test_dead_host_is_not_contacted_by_any_task() -> None:
    made = planned(asked("cp1"), frozenset({"cp1", "lb2"}))
    assert made.groups == {"cp1": ["cluster_dead"], "cp2": ["remove_node_api_host"]}
    assert due(made, "cp1") == {"balancers", "etcd_member", "registered"}
    assert made.values["removals"]["cp1"]["balancers"] == ["lb1"]


def test_unneeded_steps_are_not_due() -> None:
    assert due(planned(asked("w1")), "w1") == {"drains", "resets", "registered"}


@pytest.mark.parametrize(("off", "check_mode", "runs"), [((), False, True), ((), True, False), (("w1",), False, False)])
def test_hook_runs_only_on_a_host_that_is_reset(off: tuple[str, ...], check_mode: bool, runs: bool) -> None:
    def read_hooks(hosts: Any) -> tuple[dict[str, dict[str, str]], list[Problem]]:
        return {name: {"after_node": "/hook.yml"} for name in hosts}, []

    seen = observed(asked("w1"), frozenset(off))
    assert ("hooks" in due(plan([asked("w1")], seen, read_hooks, check_mode=check_mode), "w1")) == runs


def several(*names: str, off: frozenset[str] = frozenset(), **more: Any) -> Plan:
    requests = [asked(name, leaving=frozenset(map(str.lower, names)), **more) for name in names]
    first = min(set(hosts_to_observe(requests, {})[0]) - off)
    seen: dict[str, Observation | None] = {first: look(first, off)}
    for one in hosts_to_observe(requests, seen)[0]:
        seen[one] = look(one, off) if one in CONTROL_PLANES else bare(one, identity=one, ca=CA)
    return plan(requests, seen, no_hooks)


def test_each_of_several_removals_is_planned_for_the_cluster_that_the_earlier_ones_leave() -> None:
    made = several("cp1", "w1", "cp2", least_voters=1)
    assert (made.refusals, made.values["api_host"]) == ([], "cp3")
    first, _second, last = (made.values["removals"][name] for name in ("cp1", "w1", "cp2"))
    assert (first["members"], last["members"]) == (["cp2", "cp3"], ["cp3"])
    assert (first["servers"], last["servers"]) == ([ADDRESSES["cp1"]], [ADDRESSES["cp2"]])
    assert last["nodes"] == ["cp3", "w10", "w2"]


def test_removals_that_are_safe_alone_are_refused_together() -> None:
    assert several("cp1").refusals == several("cp2").refusals == []
    assert [problem.host for problem in several("cp1", "cp2").refusals] == ["cp2"]


def test_dead_host_leaves_first_so_that_the_quorum_holds() -> None:
    made = several("cp1", "cp2", off=frozenset({"cp2"}), least_voters=1)
    assert (made.refusals, made.values["order"]) == ([], ["cp2", "cp1"])


def test_one_wrong_name_refuses_all_and_two_names_of_one_host_remove_it_once() -> None:
    assert codes(several("w1", "w7").refusals) == {"InvalidVariable"}
    assert several("w1", "W1").values["order"] == ["w1"]


def test_host_that_returns_stays_in_the_load_balancers() -> None:
    assert due(planned(asked("cp1", returns=True)), "cp1") == {"drains", "etcd_member", "resets", "registered"}


def test_load_balancers_lose_the_control_plane() -> None:
    made = removed(asked("cp1"))
    assert made.backends == {name: ADDRESSES[name] for name in ("cp2", "cp3")}
    assert made.backends_before == {name: ADDRESSES[name] for name in CONTROL_PLANES}
    assert made.balancers == ["lb1", "lb2"]
    assert removed(asked("w1")).balancers == []


def test_unreachable_load_balancer_is_a_warning() -> None:
    made = removed(asked("cp1"), looks={"lb2": None})
    assert made.balancers == ["lb1"]
    assert "site.yml --limit lb2" in describe(made.warnings)


def test_load_balancer_on_the_host_is_reset() -> None:
    hosts = inventory(cp1=host("control_plane", "load_balancers"))
    made = removed(asked("cp1", hosts=hosts))
    assert made.balances
    assert set(made.balancers) == {"lb1", "lb2"}
    assert not removed(asked("cp1", hosts=hosts), frozenset({"cp1"})).balances


def test_member_that_has_never_started_is_found_by_its_address() -> None:
    members = (member("cp1", started=False, healthy=False, learner=True), member("cp2"), member("cp3"))
    nodes = {one: node(one) for one in ADDRESSES if one != "cp1"}
    hosts = inventory(cp1=host("control_plane", address=ADDRESSES["cp1"]))
    made = removed(asked("cp1", hosts=hosts), members=members, nodes=nodes)
    assert made.target.member == members[0]
    assert not made.target.lives
    assert made.refusals == []


def test_healthy_nodes_and_members_must_stay_healthy() -> None:
    made = removed(asked("cp1"), frozenset({"cp1", "w2"}))
    assert made.nodes == ["cp2", "cp3", "w1", "w10"]
    assert made.members == ["cp2", "cp3"]
    assert "2 healthy of 2 voters stay" in str(planned(asked("cp1"), frozenset({"cp1", "w2"})).changes)


# Etcd hosts.


ETCD = {"etcd1": "192.0.2.41", "etcd2": "192.0.2.42", "etcd3": "192.0.2.43"}


def etcd_answers(off: frozenset[str] = frozenset()) -> Look:
    listed = tuple((str(number), name, (f"https://{ETCD[name]}:2379",)) for number, name in enumerate(ETCD, 1))
    return Look(
        answers={
            f"https://{address}:2379": Answer(failure="no connection")
            if name in off
            else Answer(version="3.4", cluster="7", member=str(number), leader="3", members=listed, keys=9)
            for number, (name, address) in enumerate(ETCD.items(), 1)
        }
    )


def external(name: str, off: frozenset[str] = frozenset(), looks: dict[str, Any] | None = None) -> Removal:
    question = asked(name, external_etcd=True, hosts=inventory(**{one: host("etcd") for one in ETCD}))
    away = off & ADDRESSES.keys()
    return removed(question, away, looks, external_etcd=etcd_answers(off), members=())


def test_removal_of_an_etcd_host_updates_api_servers() -> None:
    made = external("etcd2", looks={name: bare(name, files=frozenset()) for name in ETCD})
    assert made.refusals == []
    assert made.target.role == remove_node.ETCD_HOST
    assert made.resets
    assert not made.drains
    assert made.followers == list(CONTROL_PLANES)
    assert made.endpoints == [f"https://{ETCD[name]}:2379" for name in ("etcd1", "etcd3")]
    assert made.etcd["endpoints"] == made.endpoints
    assert made.balancers == []


def test_dead_hosts_are_not_contacted() -> None:
    made = external("etcd2", frozenset({"etcd2", "cp3"}))
    assert made.refusals == []
    assert not made.resets
    assert made.followers == ["cp1", "cp2"]
    assert "cp3" in describe(made.warnings)


def test_etcd_host_needed_for_the_quorum_is_an_error() -> None:
    assert [one.subject for one in external("etcd1", frozenset({"etcd2"})).refusals] == ["etcd quorum"]


def test_last_key_of_the_etcd_ca_is_an_error() -> None:
    key = str(ETCD_CA.private)
    holder = bare("etcd1", files=frozenset({key}))
    poor = {name: bare(name) for name in ("etcd2", "etcd3")}
    assert key in describe(external("etcd1", looks={"etcd1": holder, **poor}).refusals)
    kept = external("etcd1", looks={"etcd1": holder, **poor, "etcd3": holder})
    assert kept.refusals == []


def test_last_key_of_the_etcd_ca_goes_to_a_host_with_a_member() -> None:
    holder = bare("etcd1", files=frozenset({str(ETCD_CA.private)}))
    looks = {"etcd1": holder, "etcd2": bare("etcd2"), "etcd3": bare("etcd3", files=frozenset({ETCD_CA.public}))}
    made = external("etcd1", looks=looks)
    assert (made.refusals, made.has_etcd_ca_key, made.heir) == ([], True, "etcd3")


def test_control_plane_with_external_etcd_has_no_member() -> None:
    made = external("cp1")
    assert made.refusals == []
    assert made.target.member is None
    assert made.followers == []
    assert made.external["endpoints"] == sorted(f"https://{address}:2379" for address in ETCD.values())


# Interruptions.


@given(
    st.sampled_from(["cp1", "cp3", "w1"]),
    st.booleans(),
    st.lists(st.tuples(st.integers(0, 3), st.booleans()), min_size=1, max_size=4),
)
def test_next_run_finishes_an_interrupted_removal(name: str, alive: bool, cuts: list[tuple[int, bool]]) -> None:
    """Each run is interrupted after some steps. Before the next one, the node of a reset host may become not Ready."""
    question = asked(name)
    nodes = {one: node(one, ready=alive or one != name) for one in ADDRESSES}
    members = [member(one, healthy=alive or one != name) for one in CONTROL_PLANES]
    was_reset = False
    for steps, seen_gone in [*cuts, (3, True), (3, True)]:
        asks = remove_node.api_hosts(question)[0]
        shown: dict[str, Observation | None] = {asks: look(asks, nodes=dict(nodes), members=tuple(members))}
        target = remove_node.locate(question, shown, asks)
        assert isinstance(target, Target)
        if target.contacted:
            shown[name] = bare(name) if was_reset else bare(name, identity=name, ca=CA)
        assert name not in shown or nodes[name]["ready"]
        made = remove_node.decide(question, shown, asks, target)
        assert made.refusals == []
        if steps >= 1:
            members = [one for one in members if target.member is None or one.id != target.member.id]
        if steps >= 2 and made.resets:
            was_reset = True
        if steps >= 3 and target.registered:
            del nodes[name]
        if name in nodes and was_reset and seen_gone:
            nodes[name] = node(name, ready=False)
    assert not target.there
    assert plan([question], shown, no_hooks).changes == []
    assert name not in nodes
    assert name not in {one.name for one in members}
    assert alive or not was_reset


def test_member_of_an_existing_etcd_on_a_control_plane_stays(monkeypatch: pytest.MonkeyPatch) -> None:
    """kubespray gives its members other names than their nodes."""
    members = [replace(member(name), name=f"etcd{name[-1]}") for name in CONTROL_PLANES]
    monkeypatch.setattr(remove_node, "members_of", lambda *_looks, **_options: members)
    hosts = inventory(cp2=host("control_plane", address=ADDRESSES["cp2"]))
    made = removed(asked("cp2", hosts=hosts, external_etcd=True, foreign_etcd={"endpoints": ["https://a:2379"]}))
    assert (made.refusals, made.target.node, made.target.member) == ([], "cp2", None)
    assert "etcd2" in made.afterwards[0]


def test_lost_hosts_that_return_after_a_restore_do_not_get_the_load_balancers():
    def codes(*names):
        balancers = {one: bare(one, back_ends=tuple(map(ADDRESSES.get, names))) for one in BALANCERS}
        return {one.code for one in removed(asked("cp3"), frozenset({"cp3"}), balancers).refusals}

    assert codes("cp3") == {"EtcdClusterMismatch"}
    assert codes("cp2", "cp3") == set()


def test_newest_snapshot_of_each_version_is_copied_before_all_other_steps():
    names = ["0101T000000Z-v1.32.1", "0102T000000Z-v1.33.4", "0103T000000Z-v1.33.4", "0104T000000Z-continued"]
    paths = [f"/var/backups/kubeadm.ha/{'a' * 12}-2026{name}.db" for name in names]
    made = planned(asked("cp3"), looks={"cp3": look("cp3", etcd=EtcdLook(snapshots=tuple(paths)))})
    values = made.values["removals"]["cp3"]
    assert (values["heir"], values["files_for_heir"]) == ("cp1", [paths[0], paths[2]])
    assert values["steps"][0] == f"cp1: copy {paths[0]} from cp3"


def test_local_backup_goes_to_a_control_plane_that_stays():
    removal = planned(asked("cp1"), looks={"cp1": look("cp1", backup={"local": ["line/name.tar.age"]})})
    assert removal.values["removals"]["cp1"]["steps"][0] == "cp2: copy the local backups that it lacks from cp1"
    assert "heir" in due(removal, "cp1")
    assert removed(asked("cp1")).heir == ""


def test_running_node_outside_the_inventory_is_not_said_to_be_away() -> None:
    hosts = {name: listed for name, listed in inventory().items() if name != "w1"}
    (advice,) = removed(asked("w1", hosts=hosts)).afterwards
    assert "w1 still runs" in advice
    assert "kubeadm reset" in advice
