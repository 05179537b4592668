# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts replace.yml takes, in which order, and when it refuses."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import replacement
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import advice, approval
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.replace import choice
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.replace.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.replace.request import Request, hosts_away
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import unfinished
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation

GROUPS = {"control_plane": ["cp1", "cp2", "cp3"], "workers": ["w1", "w2", "w3"], "load_balancers": ["lb1", "lb2"]}
ALL = [host for hosts in GROUPS.values() for host in hosts]
KEYS = frozenset(pki.paths(pki.shared_pairs(())))


def chosen(text, **more):
    return choice.read(text.split(), {**GROUPS, "all": [*ALL, "bastion"], "others": ["bastion"], **more})


def test_groups_stand_for_their_hosts_without_spares_and_dead_hosts():
    assert chosen("workers cp2 w1=w3", cluster_dead=["w2"]) == ({"cp2": "", "w1": "w3"}, [])
    assert [*chosen("all")[0]] == sorted(ALL)


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("", "nothing"),
        ("worker", "'worker'"),
        ("bastion", "'bastion'"),
        ("others", "'others'"),
        ("w1=", "'w1='"),
        ("w1=workers", "'w1=workers'"),
        ("w1=w1", "w1 twice"),
        ("w1=w3 w2=w3", "w3 twice"),
        ("w1=w3 w3", "w3 twice"),
        ("cp1=w1", "workers"),
        ("lb2", "a host in the group cluster_dead"),
    ],
)
def test_wrong_choice_is_named(text, found):
    assert [problem.found for problem in chosen(text, cluster_dead=["lb2"])[1]] == [found]


def entry(host, stage, spare=""):
    return {"stage": stage, "spare": spare, "node": "" if host.startswith("lb") else host, "address": host}


def asked(spares, groups=None, record=None, new=(), not_ready="", seen=None, **more):
    """A healthy cluster. It lacks the new hosts, and those at which an earlier run has stopped."""
    record, groups = record or {}, {"etcd": [], **(groups or GROUPS)}
    hosts = [host for names in groups.values() for host in names]
    missing = {*new, *(host for host, one in record.items() if one["stage"] in replacement.BEGUN)}
    planes = [host for host in groups["control_plane"] if host not in missing]
    nodes = {
        host: {"ready": host != not_ready, "control_plane": host in planes, "address": host}
        for host in (*planes, *groups["workers"])
        if host not in missing
    }
    members = tuple(Member(host, host, (), (f"https://{host}:2379",), False, healthy=True) for host in planes)

    def observe(host):
        if host in missing:
            return Observation(host, host)
        own = {"api_answers": True, "nodes": nodes, "members": members, "files": KEYS} if host in planes else {}
        values = {"has_run": True, "endpoint_answers": True, "endpoint_addresses": ("vip",), **own}
        return Observation(host, host, **{**values, **(seen or {})})

    observations = {host: observe(host) for host in hosts}
    present = frozenset(hosts) - hosts_away(spares, record, observations)
    wanted = Wanted(
        versions.parse("1.36.2"),
        "vip:6443",
        scope=present,
        **{name: present.intersection(names) for name, names in groups.items()},
    )
    state = State(wanted, {host: observations[host] for host in present})
    whole = {name: frozenset(names) for name, names in groups.items()}
    return Request(state, spares, whole, observations, record, **more)


def planned(*arguments, **more):
    return plan(asked(*arguments, **more), check_mode=False)


def codes(made):
    return {problem.code for problem in made.refusals}


def test_workers_try_the_new_system_first_and_only_they_go_in_batches():
    values = planned(dict.fromkeys(ALL, ""), batch="2").values
    assert values["hosts"] == ["w1", "w2", "w3", "lb1", "lb2", "cp1", "cp2", "cp3"]
    assert values["sizes"] == [2, 1, 1, 1, 1, 1, 1]


def test_hosts_with_a_spare_leave_first_and_share_no_batch_with_the_others():
    values = planned({"w1": "", "w2": "w3"}, new=["w3"], batch="2").values
    assert (values["hosts"], values["sizes"], values["removed"]) == (["w2", "w1"], [1, 1], ["w2"])


@given(st.sets(st.sampled_from(ALL), min_size=1), st.data())
def test_run_that_continues_finishes_its_host_first_and_is_covered_by_the_approval(hosts, data):
    spares = dict.fromkeys(sorted(hosts), "")
    first = planned(spares)
    order = first.values["hosts"]
    done = data.draw(st.integers(0, len(order) - 1))
    stage = data.draw(st.sampled_from(replacement.BEGUN))
    stages = [replacement.DONE] * done + [stage] + [replacement.WAITING] * len(order)
    record = {host: entry(host, one) for host, one in zip(order, stages, strict=False)}

    second = planned(spares, record=record)
    assert (second.refusals, second.values["hosts"]) == ((), order[done:])
    assert approval.check("a-1", "a-2", second.changes, approval.record("a-1", first.changes)) == []
    assert ("reinstall" in second.changes[0].action) == (stage == replacement.LEAVING)
    for host, turn in second.values["turns"].items():
        assert turn["api_host"] in {*GROUPS["control_plane"]} - {host}


def test_api_is_never_asked_on_a_host_that_has_left():
    groups = {**GROUPS, "control_plane": ["cp1", "cp2", "cp3", "new1", "new2", "new3"]}
    spares = {"cp1": "new1", "cp2": "new2", "cp3": "new3", "w1": ""}
    made = planned(spares, groups, new=["new1", "new2", "new3"])
    assert {turn["api_host"] for turn in made.values["turns"].values()} == {"new1"}
    assert made.values["api_host"] == "cp1"  # before the spares have joined


@pytest.mark.parametrize(
    ("host", "groups"),
    [
        ("cp1", {**GROUPS, "control_plane": ["cp1", "cp2"]}),
        ("cp1", {**GROUPS, "control_plane": ["cp1"]}),
        ("lb1", {**GROUPS, "load_balancers": ["lb1"]}),
    ],
)
def test_host_that_the_api_needs_is_replaced_only_by_a_spare(host, groups):
    assert codes(planned({host: ""}, groups)) == {"NoRedundancy"}
    with_spare = {name: [*hosts, "new"] if host in hosts else hosts for name, hosts in groups.items()}
    assert codes(planned({host: "new"}, with_spare, new=["new"])) == set()


@pytest.mark.parametrize(
    ("spares", "changes", "code"),
    [
        ({"w1": ""}, {"not_ready": "w1"}, "NodeNotReady"),
        ({"cp1": ""}, {"not_ready": "cp2"}, "ControlPlaneNodesReady"),
        ({"lb1": ""}, {"seen": {"endpoint_addresses": ("lb1", "lb2")}}, "EndpointOnHost"),
        ({"cp1": ""}, {"seen": {"files": KEYS - {str(pki.CLUSTER_CA.private)}}}, "MissingFiles"),
        ({"w1": ""}, {"site_steps": [approval.Change("lb1", "configure the load balancer")]}, "UnappliedChange"),
        ({"w2": ""}, {"record": {"w1": entry("w1", "leaving")}}, "UnfinishedReplacement"),
        ({"w1": "w3"}, {"record": {"w1": entry("w1", "reinstalled")}}, "UnfinishedReplacement"),
        ({"w1": "", "w2": "w3"}, {"record": {"w1": entry("w1", "done")}, "new": ["w3"]}, "UnfinishedReplacement"),
    ],
)
def test_obstacle_is_refused_before_the_first_host(spares, changes, code):
    assert codes(planned(spares, **changes)) == {code}


def test_unfinished_replacement_names_the_command_that_continues_it_instead_of_its_cordon():
    seen = asked({}).state.api
    record = {"cp1": entry("cp1", "done", "cp4"), "w1": entry("w1", "leaving")}
    nodes = {name: {**node, "drained": name == "w1"} for name, node in seen.nodes.items()}
    (work,) = unfinished.unfinished({"cp2": replace(seen, nodes=nodes, settings={"replacement": record})})
    assert (work.playbook, work.variables) == ("replace", {"replace_hosts": "cp1=cp4,w1"})


@pytest.mark.parametrize("host", ["w2", "lb1"])
@pytest.mark.parametrize("allows_limit", [True, False])
def test_limit_is_advised_for_a_silent_host_only_if_the_playbook_allows_it(host, allows_limit):
    request = asked({"w1": ""})
    state = State(replace(request.state.wanted, allows_limit=allows_limit), {**request.observations, host: None})
    (refusal,) = plan(replace(request, state=state), check_mode=False).refusals
    assert (refusal.code, "--limit" in refusal.action) == ("Unreachable", allows_limit)


def command_that_continues(record):
    (work,) = unfinished.unfinished({"cp2": replace(asked({}).state.api, settings={"replacement": record})})
    return work.variables


def test_command_that_continues_has_the_extra_hooks_of_the_latest_run():
    spares = {"w1": "", "w2": ""}
    first_hooks = {"cluster_hook_reinstall": "wrong.yml", "cluster_hook_after_node": "after.yml"}
    first = planned(spares, extra_hooks=dict.fromkeys(spares, first_hooks))
    record = replacement.with_hosts({}, first.values["entries"])
    assert command_that_continues(record) == {"replace_hosts": "w1,w2", **first_hooks}

    record["w1"] = {**replacement.at_stage(record["w1"], replacement.LEAVING), "marks": {"labels": {}}}
    second_hooks = {"cluster_hook_reinstall": "corrected.yml"}
    second = planned(spares, record=record, extra_hooks=dict.fromkeys(spares, second_hooks))
    record = replacement.with_hosts(record, second.values["entries"])
    assert command_that_continues(record) == {"replace_hosts": "w1,w2", **second_hooks}
    assert (record["w1"]["stage"], record["w1"]["marks"]) == (replacement.LEAVING, {"labels": {}})


def test_command_that_continues_has_only_hooks_that_are_the_same_for_all_hosts():
    record = {
        host: {**entry(host, "waiting"), "extra_hooks": {"cluster_hook_reinstall": f"{host}.yml", "other": "a"}}
        for host in ("w1", "w2")
    }
    assert command_that_continues(record) == {"replace_hosts": "w1,w2"}


def test_forecast_of_drains_is_told_which_nodes_do_not_come_back():
    made = planned({"w1": "", "w2": "w3", "lb1": "lb2"}, new=["w3", "lb2"])
    assert made.values["nodes_with_spare"] == {"w2": "w3"}


def test_host_whose_spare_has_taken_its_place_is_not_advised_to_join_again():
    (problem,) = planned({"w1": "w3"}, new=["w1"]).refusals
    assert "remove it from the inventory" in problem.action
    assert advice.after("replace", [problem], []) is None
