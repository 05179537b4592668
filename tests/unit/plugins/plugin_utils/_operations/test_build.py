# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of site.yml: properties over generated inventories and observations, then each problem by example."""

from __future__ import annotations

import dataclasses
import itertools
import os
import random
import re
import subprocess
import sys
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

import pytest
from hypothesis import HealthCheck, assume, given, settings
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, describe
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import machine_needs, subnets
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.observations import complete, observation
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import (
    ADMIN_CONF,
    ENDPOINT,
    FOREIGN_CA,
    VERSION,
    SimulatedCluster,
)

STARTS = frozenset((phases.INITIALISE, phases.RESUME))
KEEPS = frozenset((phases.NOTHING, phases.FINISH, phases.RESUME))
OUR_CA = "sha256:" + "a" * 64

# Generated situations. Each host has its own name and address, and so has its etcd member.

POOL = tuple(f"h{number}" for number in range(1, 7))
BALANCERS = ("lb1", "lb2")
CONTROL_PLANE_FILES = tuple(
    f"{constants.KUBERNETES}/{name}"
    for name in (
        "admin.conf",
        "controller-manager.conf",
        "scheduler.conf",
        "pki/ca.key",
        *(f"manifests/{pod}.yaml" for pod in (*constants.CONTROL_PLANE_PODS, "etcd")),
    )
)


@dataclass(frozen=True)
class Situation:
    wanted: build.Wanted
    seen: Mapping[str, build.Observation | None]

    def make(self) -> build.Plan:
        return site.make(self.wanted, self.seen)

    @property
    def nodes(self) -> dict[str, build.Observation]:
        """The observations of control planes and workers."""
        return {name: look for name, look in self.seen.items() if look and name not in BALANCERS}


def host_of(found: Member) -> str:
    return str(urlsplit(found.peer_urls[0]).hostname)


def address_of(name: str) -> str:
    return f"10.0.{POOL.index(name)}.1" if name in POOL else f"10.1.{BALANCERS.index(name)}.1"


def member(name: str, *, started: bool = True, healthy: bool = True, learner: bool = False) -> Member:
    return Member(
        id=str(2**63 + 1 + POOL.index(name)),
        name=name if started else "",
        peer_urls=(f"https://{address_of(name)}:2380",),
        client_urls=(f"https://{address_of(name)}:2379",) if started else (),
        learner=learner,
        healthy=started and healthy,
    )


def node(*, ready: bool = True, control_plane: bool = False, kubelet: str | None = "v1.20.2") -> dict[str, Any]:
    return {"ready": ready, "control_plane": control_plane, "address": None, "kubelet": kubelet, "pod_cidr": None}


# Files that a host may have, as kubeadm or a person may leave them.
_CONTROL_PLANE = frozenset((constants.KUBELET_CONF, *pki.SHARED, *CONTROL_PLANE_FILES))
_WORKER = frozenset((constants.KUBELET_CONF, constants.CLUSTER_CA))
_KUBEADM_FILES = (
    frozenset[str](),
    frozenset[str](),
    _WORKER,
    _CONTROL_PLANE,
    _CONTROL_PLANE - {constants.KUBELET_CONF},
    frozenset((constants.CLUSTER_CA,)),
    frozenset((constants.KUBELET_CONF,)),
    frozenset(("/var/lib/etcd/member",)),
    frozenset((constants.CLUSTER_CA, ADMIN_CONF)),
)


def _shown(authorities: tuple[str, ...]) -> list[dict[str, Any]]:
    """All consistent observations, without the objects of the cluster."""
    endpoints = [(False, None), (False, None), (True, None), *((True, ca) for ca in authorities)]
    found = []
    for files, ca, has_run, (at_endpoint, published) in itertools.product(
        _KUBEADM_FILES, authorities, (False, True), endpoints
    ):
        found.append(
            {
                "files": files,
                "ca": ca if constants.CLUSTER_CA in files else None,
                "has_run": has_run and constants.KUBELET_CONF in files,
                "endpoint_answers": at_endpoint,
                "endpoint_ca": published,
            }
        )
    return found


ANYTHING = st.sampled_from(_shown((OUR_CA, OUR_CA, OUR_CA, FOREIGN_CA)))
COHERENT = st.sampled_from(_shown((OUR_CA,)))
NODES = st.sampled_from(
    [
        None,
        None,
        None,
        *(node(ready=ready, control_plane=marked) for ready in (True, False) for marked in (True, False)),
    ]
)
MEMBERS = st.sampled_from(
    [None, {}, {}, {"healthy": False}, {"started": False}, {"started": False, "learner": True}, {"learner": True}]
)
PHASES_DONE = st.sampled_from([frozenset(phases.INIT_PHASES[:count]) for count in range(len(phases.INIT_PHASES) + 1)])
ALL_PHASES = frozenset(phases.INIT_PHASES)
SKIPPED = st.sampled_from([frozenset[str](), frozenset(("addon",)), frozenset(("addon/coredns", "bootstrap-token"))])


@st.composite
def inventories(draw: st.DrawFn) -> build.Wanted:
    groups = draw(
        st.tuples(*(st.sampled_from(("control plane", "control plane", "worker", "absent")) for _name in POOL))
    )
    control_plane = frozenset(host for host, group in zip(POOL, groups) if group == "control plane") or {POOL[0]}
    workers = frozenset(host for host, group in zip(POOL, groups) if group == "worker") - control_plane
    balancers = draw(st.frozensets(st.sampled_from(BALANCERS)))
    everything = frozenset(control_plane | workers | balancers)
    scope = draw(st.just(everything) | st.frozensets(st.sampled_from(sorted(everything)), min_size=1))
    return build.Wanted(
        version=VERSION,
        endpoint=ENDPOINT,
        control_plane=frozenset(control_plane),
        workers=workers,
        load_balancers=balancers,
        external_etcd=draw(st.booleans()),
        skip_phases=draw(SKIPPED),
        scope=scope,
    )


@st.composite
def situations(
    draw: st.DrawFn, shown: st.SearchStrategy[dict[str, Any]] = ANYTHING, *, grown: bool = False
) -> Situation:
    """An inventory, and observations of its hosts.

    Args:
        shown: possible observations.
        grown: a cluster runs at the endpoint, and has a complete control plane.
    """
    wanted = draw(inventories())
    registry = {name: found for name in (*POOL, "other") if (found := draw(NODES))}
    etcd = [member(name, **kind) for name in POOL if (kind := draw(MEMBERS)) is not None]
    phases_done = draw(PHASES_DONE)
    whole = min(wanted.control_plane) if grown else None
    if whole:
        registry[whole] = node(control_plane=True)
        etcd = [member(whole), *(found for found in etcd if host_of(found) != address_of(whole))]
    if wanted.external_etcd:
        etcd = []
    seen: dict[str, build.Observation | None] = {}
    for name in sorted(wanted.control_plane | wanted.scope):
        if name in BALANCERS:
            seen[name] = build.Observation(name, address_of(name))
            continue
        values = dict(draw(shown))
        answers = ADMIN_CONF in values["files"] and draw(st.booleans())
        if grown:
            values.update(endpoint_answers=True)
        if name == whole:
            values.update(files=_CONTROL_PLANE, ca=OUR_CA)
            answers = True
        elif not draw(st.integers(0, 15)):
            seen[name] = None
            continue
        if answers:
            values.update(api_answers=True, nodes=registry, init_phases=phases_done, members=tuple(etcd))
        identity = name if values["has_run"] else None
        seen[name] = build.Observation(name, address_of(name), identity=identity, **values)
    return Situation(wanted, seen)


def shuffled(situation: Situation, seed: int) -> Situation:
    """The same situation in another order."""
    luck = random.Random(seed)

    def shuffle(values: Any) -> list[Any]:
        return luck.sample(list(values), len(values))

    def shuffle_look(look: build.Observation | None) -> build.Observation | None:
        return look and dataclasses.replace(
            look,
            files=frozenset(shuffle(look.files)),
            nodes=dict(shuffle(look.nodes.items())),
            init_phases=frozenset(shuffle(look.init_phases)),
            members=tuple(shuffle(look.members)),
            unusable=tuple(shuffle(look.unusable)),
        )

    names = ("control_plane", "workers", "load_balancers", "scope", "skip_phases")
    sets = {name: frozenset(shuffle(getattr(situation.wanted, name))) for name in names}
    seen = {name: shuffle_look(look) for name, look in shuffle(situation.seen.items())}
    return Situation(dataclasses.replace(situation.wanted, **sets), seen)


def said(made: build.Plan, wanted: build.Wanted) -> tuple[Any, ...]:
    """The whole result."""
    return (
        made.steps,
        made.api_host,
        made.ca,
        describe(made.refusals),
        made.warnings,
        made.control_plane_addresses,
        site.text(wanted, made),
        made.groups,
        made.work,
    )


def names_in(text: str) -> set[str]:
    return set(re.findall(r"\b(?:h\d|lb\d)\b", text))


# Properties.


@given(situations(), st.integers())
def test_order_of_input_does_not_matter(situation: Situation, seed: int) -> None:
    other = shuffled(situation, seed)
    assert said(situation.make(), situation.wanted) == said(other.make(), other.wanted)


HASHED = """
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster, site
for cluster in (SimulatedCluster(5, 2), SimulatedCluster(5, 2).converge()):
    for looks in (cluster.looks(), {**cluster.looks(), "cp2": None, "w1": None}):
        made = site.make(cluster.wanted(), looks)
        print(made.api_host, made.control_plane_addresses, made.warnings)
        print(site.text(cluster.wanted(), made), made.work)
"""


def test_order_of_sets_does_not_matter() -> None:
    """Sets keep their order within a process, so each process gets another hash seed."""
    told = set()
    for seed in range(4):
        environment = {**os.environ, "PYTHONHASHSEED": str(seed), "PYTHONPATH": os.pathsep.join(sys.path)}
        run = subprocess.run(
            [sys.executable, "-c", HASHED], env=environment, capture_output=True, text=True, check=True
        )
        told.add(run.stdout)
    assert len(told) == 1
    assert "initialise the cluster" in told.pop()


@given(situations())
def test_at_most_one_host_initialises(situation: Situation) -> None:
    begun = [host for host, step in situation.make().steps.items() if step.action in STARTS]
    assert len(begun) <= 1
    assert set(begun) <= situation.wanted.control_plane & situation.wanted.scope


@given(situations())
def test_initialises_only_without_a_cluster(situation: Situation) -> None:
    made = situation.make()
    if any(step.action == phases.INITIALISE for step in made.steps.values()):
        looks = situation.nodes.values()
        assert not [look for look in looks if look.ca or look.files or look.api_answers or look.endpoint_answers]
        assert all(situation.seen.get(host) for host in situation.wanted.control_plane)


@given(inventories())
def test_empty_hosts_are_initialised(wanted: build.Wanted) -> None:
    assume(wanted.control_plane & wanted.scope)
    bare = {name: build.Observation(name, address_of(name)) for name in wanted.control_plane | wanted.scope}
    made = site.make(wanted, bare)
    assert not made.refusals
    assert made.steps[str(made.api_host)].action == phases.INITIALISE
    assert {step.action for step in made.steps.values()} <= {phases.INITIALISE, phases.JOIN, build.BALANCE}


@given(situations())
def test_different_cas_are_an_error_with_all_hosts(situation: Situation) -> None:
    own = {name: look.ca for name, look in situation.nodes.items() if look.ca}
    published = {look.endpoint_ca for look in situation.nodes.values() if look.endpoint_ca}
    assume(len({*own.values(), *published}) > 1)
    made = situation.make()
    told = [problem for problem in made.refusals if problem.subject == "certificate authority"]
    assert len(told) == 1
    assert names_in(str(told[0])) >= own.keys()
    assert all(ca[:19] in told[0].found for ca in {*own.values(), *published})


# The plan refuses most of these situations. Hypothesis draws until it has enough others.
@settings(suppress_health_check=[HealthCheck.filter_too_much, HealthCheck.too_slow])
@given(situations(COHERENT, grown=True))
def test_members_never_join_again(situation: Situation) -> None:
    made = situation.make()
    assume(made.api_host and not made.refusals)
    cluster = situation.nodes[str(made.api_host)]
    for host, step in made.steps.items():
        look = situation.seen[host]
        if host in BALANCERS or look is None or host not in cluster.nodes:
            continue
        started = {found.name for found in cluster.members if found.started and not found.learner}
        if host in situation.wanted.control_plane and (situation.wanted.external_etcd or host in started):
            assert step.action in KEEPS or look.files <= pki.SHARED and situation.wanted.external_etcd
        elif host in situation.wanted.workers and constants.KUBELET_CONF in look.files:
            assert step.action == phases.NOTHING


# States of a control plane: of its node and its etcd member.
FATES = ("whole", "dead", "broken", "unstarted", "learner")


def fates(kinds: list[str]) -> tuple[build.Plan, tuple[Member, ...], dict[str, str]]:
    """The plan for a complete control plane and others in these states, the members, and the states by host."""
    of = dict(zip(POOL, ["whole", *kinds]))
    etcd = tuple(
        member(host, started=kind != "unstarted", healthy=kind != "dead", learner=kind == "learner")
        for host, kind in of.items()
    )
    assume(agree([one for one in etcd if not one.learner]))
    look = build.Observation(
        "",
        "",
        files=_CONTROL_PLANE,
        ca=OUR_CA,
        endpoint_answers=True,
        api_answers=True,
        nodes={host: node(control_plane=True) for host, kind in of.items() if kind in ("whole", "dead")},
        init_phases=ALL_PHASES,
        members=etcd,
    )
    seen = {
        host: None if kind == "dead" else dataclasses.replace(look, node_name=host, address=address_of(host))
        for host, kind in of.items()
    }
    scope = frozenset(host for host, kind in of.items() if kind != "dead")
    return site.make(build.Wanted(VERSION, ENDPOINT, frozenset(of), scope=scope), seen), etcd, of


def agree(voters: list[Member]) -> bool:
    """Whether more than half of them are healthy."""
    return 2 * sum(voter.healthy for voter in voters) > len(voters)


@given(st.lists(st.sampled_from(FATES), min_size=1, max_size=5))
def test_rejoins_keep_the_quorum_in_any_order(kinds: list[str]) -> None:
    made, etcd, _of = fates(kinds)
    assume(not made.refusals)
    leaving = [address_of(host) for host, step in made.steps.items() if step.action == phases.REJOIN]
    for count in range(1, len(leaving) + 1):
        for gone in itertools.combinations(leaving, count):
            assert agree([one for one in etcd if not one.learner and host_of(one) not in gone]), f"without {gone}"


@given(st.lists(st.sampled_from(("whole", "dead")), max_size=4), st.sampled_from(("broken", "unstarted", "learner")))
def test_single_rejoin_is_an_error_only_without_a_quorum(others: list[str], kind: str) -> None:
    made, etcd, of = fates([kind, *others])
    broken = next(host for host, fate in of.items() if fate == kind)
    left = [one for one in etcd if not one.learner and host_of(one) != address_of(broken)]
    assert made.steps[broken].action == phases.REJOIN
    subjects = [problem.subject for problem in made.refusals]
    assert subjects == ([] if kind == "learner" or agree(left) else ["etcd quorum"])


@given(situations())
def test_plan_with_errors_has_no_api_host(situation: Situation) -> None:
    made = situation.make()
    assert made.api_host is None if made.refusals else made.api_host in situation.wanted.control_plane


@given(situations())
def test_each_host_in_scope_has_one_step(situation: Situation) -> None:
    made = situation.make()
    assert made.steps.keys() <= situation.wanted.scope
    if not made.refusals:
        assert made.steps.keys() == situation.wanted.scope
        for host, step in made.steps.items():
            role = build.CONTROL_PLANE if host in situation.wanted.control_plane else build.WORKER
            assert step.role == (build.LOAD_BALANCER if host in BALANCERS else role)
            assert (step.action == build.BALANCE) == (host in BALANCERS)


@given(situations())
def test_only_a_plan_without_errors_puts_hosts_into_groups(situation: Situation) -> None:
    made = situation.make()
    assert made.groups.keys() == (set() if made.refusals else situation.wanted.scope)
    for host, groups in made.groups.items():
        assert ("plan_initialise" in groups) == (made.steps[host].action in STARTS)
        assert ("plan_join" in groups) == (made.steps[host].action in (phases.JOIN, phases.REJOIN, phases.FINISH))


@given(situations())
def test_unreachable_host_in_scope_is_an_error(situation: Situation) -> None:
    silent = {host for host in situation.wanted.scope if situation.seen.get(host) is None}
    told = {problem.host for problem in situation.make().refusals if problem.code == "Unreachable"} - {CLUSTER}
    assert told == silent


@given(situations())
def test_problems_are_complete(situation: Situation) -> None:
    made = situation.make()
    for problem in (*made.refusals, *made.warnings):
        assert all(dataclasses.astuple(problem))
        assert problem.host == CLUSTER or problem.host in situation.seen
        assert problem.action.endswith(".")


@given(
    st.frozensets(st.sampled_from(("cp1", "cp2", "cp3", "w1"))),
    st.frozensets(st.sampled_from(("cp1", "cp2", "cp3")), max_size=2),
)
def test_unreachable_control_plane_outside_scope_is_no_error_in_a_running_cluster(
    scope: frozenset[str], down: frozenset[str]
) -> None:
    assume(scope - down)
    cluster = SimulatedCluster(3, 1).converge()
    looks = {**cluster.looks(), **dict.fromkeys(down)}
    made = site.make(cluster.wanted(scope - down), looks)
    assert not made.refusals
    assert {step.action for step in made.steps.values()} == {phases.NOTHING}


@pytest.mark.parametrize("unknown", ["cp1", "cp2", "cp3"])
def test_unreachable_control_plane_outside_scope_prevents_initialisation(unknown: str) -> None:
    cluster = SimulatedCluster(3, 0)
    made = site.make(cluster.wanted(cluster.control_plane - {unknown}), {**cluster.looks(), unknown: None})
    assert [problem.code for problem in made.refusals] == ["Unreachable"]
    assert f"no answer from {unknown}" in made.refusals[0].found


# Examples: a new cluster.


def altered(cluster: SimulatedCluster, name: str, **changes: Any) -> dict[str, build.Observation | None]:
    """Observations of the cluster, with changes on one host."""
    looks = cluster.looks()
    look = looks[name]
    assert look
    return {**looks, name: dataclasses.replace(look, **changes)}


def only(problems: list[Problem]) -> Problem:
    assert len(problems) == 1, describe(problems)
    return problems[0]


def test_interrupted_init_is_resumed_on_its_host() -> None:
    cluster = SimulatedCluster(3, 0)
    cluster.run({"cp2"}, kills={"cp2": 3}, kubelets_continue=False)
    made = cluster.plan()
    assert (made.api_host, made.steps["cp2"].action) == ("cp2", phases.RESUME)
    assert {made.steps[host].action for host in ("cp1", "cp3")} == {phases.JOIN}


@pytest.mark.parametrize(
    "evidence_of_one",
    [
        {"files": frozenset((constants.CLUSTER_CA,)), "ca": OUR_CA},
        {"files": frozenset((constants.KUBELET_CONF,)), "has_run": True},
        {"files": frozenset(("/var/lib/etcd/member",))},
        {"endpoint_answers": True},
        {"endpoint_answers": True, "endpoint_ca": OUR_CA},
    ],
    ids=["CA", "kubelet's certificate", "etcd's data", "endpoint", "endpoint with CA"],
)
def test_sign_of_a_cluster_on_a_worker_prevents_initialisation(evidence_of_one: dict[str, Any]) -> None:
    cluster = SimulatedCluster(3, 1)
    made = site.make(cluster.wanted(), altered(cluster, "w1", **evidence_of_one))
    assert made.refusals
    assert "w1" in describe(made.refusals)


@pytest.mark.parametrize("sign", [{"endpoint_answers": True}, {"endpoint_answers": True, "endpoint_ca": OUR_CA}])
def test_endpoint_that_answers_a_load_balancer_prevents_initialisation(sign: dict[str, Any]) -> None:
    cluster = SimulatedCluster(3, 0)
    scope = {*cluster.control_plane, "lb1"}
    looks = {**cluster.looks(), "lb1": build.Observation("lb1", "10.0.1.1", **sign)}
    made = site.make(cluster.wanted(scope, load_balancers=frozenset(("lb1",))), looks)
    assert made.refusals
    assert "lb1" in describe(made.refusals)


def test_interrupted_packages_are_a_warning() -> None:
    cluster = SimulatedCluster(1, 1)
    made = site.make(cluster.wanted(), altered(cluster, "w1", packages_interrupted=True))
    assert not made.refusals
    assert [(warning.host, warning.code) for warning in made.warnings] == [("w1", "InterruptedPackages")]


def test_expired_keys_are_a_warning() -> None:
    cluster = SimulatedCluster(1, 1)
    made = site.make(cluster.wanted(), altered(cluster, "w1", expired_keys=("/k.asc",)))
    assert not made.refusals
    assert [(warning.host, warning.subject) for warning in made.warnings] == [("w1", "/k.asc")]


def test_other_cluster_at_the_endpoint_is_an_error() -> None:
    cluster = SimulatedCluster(3, 0)
    problem = only(site.make(cluster.wanted(), altered(cluster, "cp2", endpoint_answers=True)).refusals)
    assert (problem.subject, problem.code) == (f"control plane endpoint {ENDPOINT}", "ForeignCluster")
    assert "seen from cp2" in problem.found


def test_api_servers_that_hang_have_their_reasons_in_the_error() -> None:
    """One API server was faster than the others, so that the load balancer still uses it."""
    cluster = SimulatedCluster(3, 1).converge()
    why = "GET https://10.0.0.11:6443/api/v1/nodes: timed out"
    hang = {name: look and dataclasses.replace(look, api_answers=False, api_error=why if look.files else "")
            for name, look in cluster.looks().items()}  # fmt: skip
    problem = only(site.make(cluster.wanted(), hang).refusals)
    assert problem.code == "NoAPIServer"
    assert f"one at {ENDPOINT} (seen from cp1, cp2, cp3, w1)" in problem.found
    assert "cp1, cp2, cp3: timed out; etcd runs on cp1, cp2, cp3: 3 of 3 voters, quorum 2" in problem.found
    assert problem.action.startswith(build.WAIT)


def test_missing_admin_permissions_are_an_error() -> None:
    cluster = SimulatedCluster(3, 1, version=versions.parse("1.36.2")).converge()
    cluster.admin_has_rights = False
    problem = only(cluster.plan().refusals)
    assert (problem.subject, problem.code) == ("ClusterRoleBinding kubeadm:cluster-admins", "AdminPermissions")
    assert "seen from cp1, cp2, cp3" in problem.found
    assert "Create it on cp1" in problem.action


@pytest.mark.parametrize("exists", [True, False])
def test_recovery_is_suggested_only_if_there_is_a_cluster(exists: bool) -> None:
    cluster = SimulatedCluster(3, 0)
    looks = {**(cluster.converge() if exists else cluster).looks(), "cp2": None}
    (problem,) = (one for one in site.make(cluster.wanted(), looks).refusals if one.host == "cp2")
    assert ("recover.yml" in problem.action) == exists


def test_unreachable_control_plane_may_be_the_one_at_the_endpoint() -> None:
    cluster = SimulatedCluster(3, 0)
    looks = {**altered(cluster, "cp2", endpoint_answers=True), "cp3": None}
    problem = only(site.make(cluster.wanted(("cp1", "cp2")), looks).refusals)
    assert problem.code == "Unreachable"
    assert problem.found.startswith(f"no answer from cp3, and an API server at {ENDPOINT}")


def sick(cluster: SimulatedCluster, name: str, error: str) -> dict[str, build.Observation | None]:
    """Observations of the cluster while one member is unhealthy."""

    def tell(look: build.Observation) -> build.Observation:
        members = (
            dataclasses.replace(each, healthy=False, error=error) if each.name == name else each
            for each in look.members
        )
        return dataclasses.replace(look, members=tuple(members))

    return {host: look and tell(look) for host, look in cluster.looks().items()}


def test_unhealthy_member_is_a_warning_with_its_error() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    made = site.make(cluster.wanted(), sick(cluster, "cp2", "no answer"))
    assert made.refusals == []
    problem = only(made.warnings)
    assert (problem.subject, problem.found) == ("etcd member cp2", "an unhealthy member (no answer, seen from cp1)")
    assert problem.code == "EtcdMemberUnhealthy"


@pytest.mark.parametrize(("joins", "refused"), [(False, False), (True, True)], ids=["no join", "a worker joins"])
def test_etcd_without_space_prevents_joins(joins: bool, refused: bool) -> None:
    cluster = SimulatedCluster(3, 1).converge()
    if joins:
        cluster.reset(cluster.hosts["w1"])
        cluster.pass_time()
    looks = sick(cluster, "cp2", f"memberID:{cluster.members[0].id} alarm:NOSPACE")
    made = site.make(cluster.wanted(), looks)
    problem = only(made.refusals if refused else made.warnings)
    assert (problem.subject, problem.found) == ("etcd alarm", f"NOSPACE of member {cluster.members[0].host.name}")


def test_stopped_cluster_is_not_initialised_again() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    silent = {name: look and dataclasses.replace(look, api_answers=False, endpoint_answers=False, endpoint_ca=None)
              for name, look in cluster.looks().items()}  # fmt: skip
    problem = only(site.make(cluster.wanted(), silent).refusals)
    assert problem.code == "NoAPIServer"
    assert "cp1, cp2, cp3 belong to a cluster" in problem.found


def test_run_without_control_plane_cannot_initialise() -> None:
    cluster = SimulatedCluster(3, 1)
    problem = only(cluster.plan({"w1"}).refusals)
    assert problem.code == "ControlPlaneLeftOut"


def test_leftover_files_on_two_hosts_are_an_error() -> None:
    cluster = SimulatedCluster(3, 0)
    for name in ("cp1", "cp3"):
        cluster.hosts[name].files.add(ADMIN_CONF)
    problem = only(cluster.plan().refusals)
    assert problem.code == "LeftoverFiles"
    assert "cp1, cp3" in problem.found


def test_leftover_files_outside_scope_are_an_error() -> None:
    cluster = SimulatedCluster(3, 0)
    cluster.hosts["cp1"].files.add(ADMIN_CONF)
    assert only(cluster.plan({"cp2"}).refusals).code == "LeftoverFiles"


def test_host_with_another_ca_has_an_error_of_its_own() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    made = site.make(cluster.wanted(), altered(cluster, "w1", ca=FOREIGN_CA))
    problem, own = made.refusals
    assert (own.host, own.subject) == ("w1", constants.CLUSTER_CA)
    assert own.code == problem.code == "ForeignCluster"
    assert f"{FOREIGN_CA[:19]}… on w1" in problem.found
    assert "on cp1, cp2, cp3" in problem.found


def test_ca_in_kubelet_conf_shows_a_node_of_another_cluster() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    looks = altered(cluster, "w1", ca=FOREIGN_CA, files=frozenset((constants.KUBELET_CONF,)))
    own = next(problem for problem in site.make(cluster.wanted(), looks).refusals if problem.host == "w1")
    assert own.subject == constants.KUBELET_CONF
    assert "of another cluster" in own.found


def test_other_ca_at_the_endpoint_is_an_error() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    looks = altered(cluster, "cp2", endpoint_answers=True, endpoint_ca=FOREIGN_CA)
    problem = only(site.make(cluster.wanted(), looks).refusals)
    assert "the endpoint (seen from cp2)" in problem.found


def test_unreadable_file_is_an_error() -> None:
    cluster = SimulatedCluster(3, 0)
    cut = (
        constants.CLUSTER_CA,
        "no complete PEM certificate in the text",
        "a complete file",
        "Restore it, or reset this host.",
        "UnreadableFile",
    )
    looks = altered(cluster, "cp2", unusable=(cut,))
    problem = only(site.make(cluster.wanted(), looks).refusals)
    assert problem == Problem("cp2", *cut)


def test_all_unreachable_hosts_are_reported_at_once() -> None:
    cluster = SimulatedCluster(3, 1)
    made = site.make(cluster.wanted(), {**cluster.looks(), "cp1": None, "w1": None})
    assert sorted(problem.host for problem in made.refusals) == ["cp1", "w1"]
    assert "--limit 'all:!w1'" in describe(made.refusals)


@pytest.mark.parametrize(("field", "value"), [("node_name", "cp1"), ("address", "10.0.0.11")])
def test_duplicate_names_and_addresses_are_errors(field: str, value: str) -> None:
    cluster = SimulatedCluster(3, 0)
    made = site.make(cluster.wanted(), altered(cluster, "cp3", **{field: value}))
    assert sorted((problem.host, problem.subject) for problem in made.refusals) == [
        ("cp1", field.replace("_", " ")),
        ("cp3", field.replace("_", " ")),
    ]
    assert f"{value}, also on cp1" in describe(made.refusals)


def test_renamed_node_is_an_error() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    problem = only(site.make(cluster.wanted(), altered(cluster, "w1", identity="worker-one")).refusals)
    assert (problem.host, problem.subject, problem.expected) == ("w1", "node name", "w1")
    assert problem.found.startswith("worker-one,")


# Examples: servers of load balancers.


def balanced(cluster: SimulatedCluster, looks: Mapping[str, build.Observation | None], **changes: Any) -> build.Plan:
    """The plan of a run that is limited to a load balancer."""
    wanted = cluster.wanted({"lb1"}, load_balancers=frozenset(("lb1",)), **changes)
    return site.make(wanted, {**looks, "lb1": build.Observation("lb1", "10.1.0.1")})


def test_load_balancer_on_a_control_plane_joins() -> None:
    cluster = SimulatedCluster(3, 0)
    step = cluster.plan(load_balancers=frozenset(("cp2",))).steps["cp2"]
    assert (step.action, step.role, step.node_name) == (phases.JOIN, build.CONTROL_PLANE, "cp2")


def test_address_of_a_control_plane_comes_from_the_host() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    made = balanced(cluster, cluster.looks(), addresses={"cp1": "192.0.2.99"})
    assert made.control_plane_addresses == {"cp1": "10.0.0.11", "cp2": "10.0.0.12", "cp3": "10.0.0.13"}


def test_unreachable_control_plane_stays_behind_the_load_balancer() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    made = balanced(cluster, {**cluster.looks(), "cp2": None}, addresses={"cp2": "192.0.2.99"})
    assert not made.refusals
    assert made.control_plane_addresses["cp2"] == "10.0.0.12"


def test_unreachable_control_plane_is_found_by_its_node_name() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    cluster.nodes["node-of-cp2"] = cluster.nodes.pop("cp2")
    made = balanced(cluster, {**cluster.looks(), "cp2": None}, node_names={"cp2": "Node-of-cp2"})
    assert not made.refusals
    assert made.control_plane_addresses == {"cp1": "10.0.0.11", "cp2": "10.0.0.12", "cp3": "10.0.0.13"}


def test_address_of_a_new_control_plane_comes_from_the_inventory() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    del cluster.nodes["cp2"]
    made = balanced(cluster, {**cluster.looks(), "cp2": None}, addresses={"cp2": "192.0.2.99"})
    assert made.control_plane_addresses["cp2"] == "192.0.2.99"


def test_control_plane_without_an_address_is_an_error_for_load_balancers() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    del cluster.nodes["cp2"]
    problem = only(balanced(cluster, {**cluster.looks(), "cp2": None}).refusals)
    assert (problem.host, problem.code) == ("cp2", "UnknownAddress")


def test_control_plane_without_an_address_is_no_error_without_load_balancers() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    del cluster.nodes["cp2"]
    assert not site.make(cluster.wanted({"w1"}), {**cluster.looks(), "cp2": None}).refusals


def test_different_answers_of_api_servers_give_one_address() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    old = {**cluster.nodes, "cp3": {**cluster.nodes["cp3"], "address": "10.0.0.99"}}
    looks = {**altered(cluster, "cp2", nodes=old), "cp3": None}
    told = [balanced(cluster, dict(order)).control_plane_addresses for order in itertools.permutations(looks.items())]
    assert all(addresses == told[0] for addresses in told)


# Examples: hosts with several network interfaces.

NAT = "10.0.2.15"


def behind_nat(cluster: SimulatedCluster, scope: Collection[str] | None = None) -> dict[str, build.Observation | None]:
    """Observations of virtual machines that have the same address on their first interface."""
    flags = {"flags": 'KUBELET_KUBEADM_ARGS=""\n'}
    return {
        host: look and dataclasses.replace(look, machine={"addresses": [NAT, look.address], "time": 0.0}, kubelet=flags)
        for host, look in cluster.looks(scope).items()
    }


def test_same_address_on_all_hosts_is_an_error_for_each() -> None:
    cluster = SimulatedCluster(3, 1)
    looks = {host: look and dataclasses.replace(look, address=NAT) for host, look in cluster.looks().items()}
    refused = site.make(cluster.wanted(), looks).refusals
    assert {(problem.host, problem.subject) for problem in refused} == {(host, "address") for host in cluster.hosts}
    assert all("cluster_node_address" in problem.action for problem in refused)


def test_address_that_the_host_does_not_have_is_an_error() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    looks = behind_nat(cluster)
    assert looks["cp2"]
    looks["cp2"] = dataclasses.replace(looks["cp2"], address="192.0.2.99")
    problem = only(site.make(cluster.wanted(), looks).refusals)
    assert (problem.host, problem.expected) == ("cp2", f"one of {NAT}, {cluster.hosts['cp2'].address}")
    ignoring = machine_needs.Needs(ignored=frozenset(["advertiseaddress"]))
    assert site.make(cluster.wanted(needs=ignoring), looks).refusals == []


def test_wrong_node_address_is_corrected_also_with_limit() -> None:
    cluster = SimulatedCluster(3, 2).converge()
    assert not any(step.changes_address for step in site.make(cluster.wanted(), behind_nat(cluster)).steps.values())
    cluster.nodes["w2"]["address"] = NAT
    for scope in (None, {"w2"}):
        made = site.make(cluster.wanted(scope), behind_nat(cluster, scope))
        assert not made.refusals
        assert [str(step) for host, step in made.steps.items() if host == "w2"] == [
            "already joined, correct the address of the node"
        ]
        assert [host for host, step in made.steps.items() if step.changes_address] == ["w2"]
        assert made.addresses["w2"] == cluster.hosts["w2"].address


# Examples: extending a cluster.


def test_plan_lists_a_load_balancer_only_if_something_changes_there() -> None:
    for step in (
        build.Step(build.BALANCE, build.LOAD_BALANCER, ""),
        build.Step(phases.NOTHING, build.CONTROL_PLANE, "", balances=True),
    ):
        assert "configure the load balancer" in str(step)
        assert "configure the load balancer" not in str(dataclasses.replace(step, prepared=True))


def test_only_the_new_worker_joins() -> None:
    cluster = SimulatedCluster(3, 2).converge()
    cluster.reset(cluster.hosts["w2"])
    del cluster.nodes["w2"]
    made = cluster.plan()
    assert {host: step.action for host, step in made.steps.items() if step.action != phases.NOTHING} == {
        "w2": phases.JOIN
    }
    assert made.steps["w2"].reason == "not in the cluster yet"


def test_limited_plan_has_only_hosts_in_scope() -> None:
    cluster = SimulatedCluster(3, 2).converge()
    made = cluster.plan({"w2"})
    assert made.steps.keys() == {"w2"}
    assert made.api_host in cluster.control_plane
    assert made.control_plane_addresses == {"cp1": "10.0.0.11", "cp2": "10.0.0.12", "cp3": "10.0.0.13"}


def test_other_version_is_an_error() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    problem = only(cluster.plan(version=versions.parse("1.21.5")).refusals)
    assert problem.subject == "cluster_kubernetes_version"
    assert (problem.found, problem.code) == ("v1.21.5", "FixedSetting")
    assert problem.expected.startswith("v1.20.2,")


def test_name_of_a_ready_node_is_an_error() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.reset(cluster.hosts["w1"])
    cluster.nodes["w1"]["address"] = "10.0.0.99"
    problem = only(cluster.plan().refusals)
    assert (problem.host, problem.subject, problem.code) == ("w1", "node name w1", "NodeNameInUse")


def test_reinstalled_host_joins_with_its_old_name() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.reset(cluster.hosts["w1"])
    cluster.pass_time()
    made = cluster.plan()
    assert not made.refusals
    assert made.steps["w1"].action == phases.JOIN
    assert "reinstalled" in made.steps["w1"].reason


def test_member_without_its_data_is_an_error() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    cluster.reset(cluster.hosts["cp3"])
    cluster.pass_time()
    lost = cluster.member_of(cluster.hosts["cp3"])
    assert lost
    problem = only(cluster.plan().refusals)
    assert (problem.host, problem.subject) == ("cp3", "etcd member")
    assert f"{int(lost.id):x}" in problem.found
    assert problem.code == "EtcdDataLost"


def test_rejoin_that_costs_the_quorum_is_an_error() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    del cluster.nodes["cp3"]
    cluster.hosts["cp2"].up = False
    looks = {**cluster.looks(), "cp2": None}
    problem = only(site.make(cluster.wanted({"cp1", "cp3"}), looks).refusals)
    assert (problem.host, problem.subject) == ("cp3", "etcd quorum")
    assert problem.found == "1 healthy of 2 voters after the removal of cp3"
    assert problem.expected == "at least 2"


def test_silent_etcd_causes_no_rejoin() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    made = site.make(cluster.wanted(), altered(cluster, "cp1", members=()))
    assert made.refusals or {step.action for step in made.steps.values()} == {phases.NOTHING}


def test_learner_finishes_its_join() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    learner = cluster.member_of(cluster.hosts["cp3"])
    assert learner
    learner.learner = True
    made = cluster.plan()
    assert made.steps["cp3"].action == phases.FINISH
    assert "not a voter" in made.steps["cp3"].reason


def test_control_plane_whose_member_was_removed_does_not_finish_a_join() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    seen = {}
    for host, look in cluster.looks().items():
        assert look
        others = tuple(one for one in look.members if one.name != "cp3")
        own = dataclasses.replace(look.etcd, data=True)
        seen[host] = dataclasses.replace(look, members=others, etcd=own)
    problem = only(site.make(cluster.wanted(), seen).refusals)
    assert (problem.host, problem.code) == ("cp3", "RemovedMember")


@pytest.mark.parametrize("joins", [False, True])
def test_only_joining_nodes_are_uncordoned(joins: bool) -> None:
    """Another run may be working on the others."""
    cluster = SimulatedCluster(1, 2).converge()
    look = cluster.looks()["cp1"]
    assert look
    nodes = {name: {**found, "drained": name == "w2"} for name, found in look.nodes.items()}
    seen = altered(cluster, "cp1", nodes=nodes)
    if joins:
        seen["w2"] = dataclasses.replace(cluster.looks()["w2"], files=frozenset((constants.CLUSTER_CA,)))
    made = site.make(cluster.wanted(), seen)
    assert made.cordoned == (["w2"] if joins else [])
    assert [problem.code for problem in made.warnings if problem.host == "node w2"] == (
        [] if joins else ["CordonedNode"]
    )


def test_interrupted_init_outside_scope_prevents_joins() -> None:
    cluster = SimulatedCluster(3, 1)
    cluster.run(kills={"cp1": 12})
    made = cluster.plan({"w1"})
    assert made.refusals, "with a second node the missing addons would never come"


@pytest.mark.parametrize("external", [False, True], ids=["stacked etcd", "external etcd"])
def test_worker_in_the_group_control_plane_is_not_reset(external: bool) -> None:
    cluster = SimulatedCluster(3, 2).converge()
    groups = {"control_plane": cluster.control_plane | {"w1"}, "workers": frozenset(("w2",))}
    made = cluster.plan(external_etcd=external, **groups)
    assert made.refusals or made.steps["w1"].action == phases.NOTHING


def test_control_plane_in_the_group_workers_is_reported() -> None:
    cluster = SimulatedCluster(4, 1).converge()
    groups = {"control_plane": frozenset(("cp1", "cp2", "cp3")), "workers": frozenset(("w1", "cp4"))}
    made = cluster.plan(**groups)
    assert made.refusals or "cp4" in describe(made.warnings)


def test_api_host_has_an_api_server_that_answers() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    made = site.make(cluster.wanted({"cp3"}), altered(cluster, "cp1", api_answers=False))
    assert made.api_host in ("cp2", "cp3")
    assert made.ca == cluster.hosts["cp1"].ca


def test_api_host_is_a_node() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    del cluster.nodes["cp1"]
    made = cluster.plan()
    assert (made.api_host, made.steps["cp1"].action) == ("cp2", phases.REJOIN)


def test_deleted_object_of_a_grown_cluster_stays_deleted() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.finished_phases.discard("addon/kube-proxy")
    assert {step.action for step in cluster.plan().steps.values()} == {phases.NOTHING}


def test_worker_without_kubelet_conf_joins_again() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.hosts["w1"].files.discard(constants.KUBELET_CONF)
    assert cluster.plan().steps["w1"].action == phases.REJOIN


def test_unknown_kubelet_version_is_no_error() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    cluster.nodes["cp3"]["kubelet"] = None
    assert not cluster.plan().refusals


# Examples: warnings.


@pytest.mark.parametrize(("count", "warns"), [(1, False), (2, True), (3, False), (4, True), (5, False)])
def test_even_number_of_control_planes_is_a_warning(count: int, warns: bool) -> None:
    made = SimulatedCluster(count, 0).plan()
    assert [problem.code for problem in made.warnings] == ["EtcdMemberCount"] * warns


def test_even_number_is_no_warning_if_a_control_plane_is_dead():
    cluster = SimulatedCluster(2, 0).converge()
    cluster.nodes["cp3"] = dict(cluster.nodes["cp2"])
    made = cluster.plan(details=Details(dead=frozenset(["cp3"])))
    assert "an odd number" not in [problem.expected for problem in made.warnings]


def test_even_number_is_no_warning_with_external_etcd() -> None:
    assert not SimulatedCluster(2, 0).plan(external_etcd=True).warnings


def test_node_of_a_dead_host_is_not_called_unlisted():
    cluster = SimulatedCluster(3, 1).converge()
    cluster.nodes["dead"] = dict(cluster.nodes["w1"])
    assert not cluster.plan(details=Details(dead=frozenset(["w9"]))).warnings


def test_node_outside_the_inventory_is_a_warning() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.nodes["old"] = dict(cluster.nodes["w1"])
    made = cluster.plan()
    problem = only(made.warnings)
    assert (problem.subject, problem.code) == ("nodes", "NotInInventory")
    assert problem.found.startswith("old ")
    assert "old" not in made.steps
    assert not made.refusals


def test_limited_run_does_not_report_nodes_outside_the_inventory() -> None:
    cluster = SimulatedCluster(3, 2).converge()
    assert not cluster.plan({"cp1", "w1"}).warnings


def test_lost_file_of_a_control_plane_is_a_warning() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    cluster.hosts["cp2"].files.discard("/etc/kubernetes/scheduler.conf")
    made = cluster.plan()
    problem = only(made.warnings)
    assert (problem.host, problem.found) == ("cp2", "no /etc/kubernetes/scheduler.conf")
    assert made.steps["cp2"].action == phases.NOTHING


# Texts.


def test_text_has_each_host_with_its_state() -> None:
    cluster = SimulatedCluster(2, 1)
    wanted = cluster.wanted()
    shown = site.text(wanted, cluster.plan())
    assert shown.splitlines()[0] == f"Plan for Kubernetes 1.20.2 (proven), stacked etcd, endpoint {ENDPOINT}"
    assert re.search(r"^  cp1  new control plane  there is no cluster yet", shown, re.MULTILINE)
    assert re.search(r"^  w1   new worker         after cp1 has initialised the cluster", shown, re.MULTILINE)
    assert "Warning: cluster: control planes: found 2" in shown


@pytest.mark.parametrize(("network", "ignores"), [("bridge", True), ("flannel", True), ("calico", False)])
def test_text_says_if_the_network_ignores_policies(network: str, ignores: bool) -> None:
    cluster = SimulatedCluster(1, 0)
    shown = site.text(cluster.wanted(network=network), cluster.plan())
    assert (f"Pod network {network}, which ignores NetworkPolicy objects" in shown) is ignores
    assert f"Pod network {network}" in shown


def test_text_for_a_new_cluster_has_its_subnets() -> None:
    """A variable that is empty by mistake has its default."""
    cluster = SimulatedCluster(1, 0)
    wanted = cluster.wanted(pods=subnets.parse("10.50.0.0/16"), services=subnets.parse("10.60.0.0/16"))
    assert "Subnets 10.50.0.0/16 for pods and 10.60.0.0/16 for services" in site.text(wanted, cluster.plan())
    assert "Subnets" not in site.text(wanted, build.Plan(ca=f"sha256:{'0' * 64}"))


def test_text_has_each_warning_once() -> None:
    cluster = SimulatedCluster(3, 0)
    made = site.make(cluster.wanted(), {**cluster.looks(), "cp1": None})
    made.warnings = made.refusals * 2
    assert site.text(cluster.wanted(), made).count("Warning: cp1: connection: found no answer") == 1


@pytest.mark.parametrize(
    ("finished", "skipped", "missing"),
    [
        (phases.INIT_PHASES, (), None),
        ((), (), "upload-config/kubeadm"),
        (phases.INIT_PHASES[:2], (), "bootstrap-token"),
        (phases.INIT_PHASES[:3], ("addon",), None),
        (phases.INIT_PHASES[:4], ("addon/kube-proxy",), None),
        (phases.INIT_PHASES[:3], ("addon/kube-proxy",), "addon/coredns"),
    ],
)
def test_first_missing_phase_ignores_skipped_phases(
    finished: tuple[str, ...], skipped: tuple[str, ...], missing: str | None
) -> None:
    assert phases.first_missing_phase(finished, skipped) == missing


def test_skipped_phase_is_not_resumed() -> None:
    cluster = SimulatedCluster(1, 0).converge()
    cluster.finished_phases.discard("addon/kube-proxy")
    assert cluster.plan().steps["cp1"].action == phases.RESUME
    assert cluster.plan(skip_phases=frozenset(("addon/kube-proxy",))).steps["cp1"].action == phases.NOTHING


def test_observation_of_an_empty_host() -> None:
    look = observation(
        {
            "node_name": "cp1",
            "address": None,
            "package_manager": "apt",
            "kubeadm_files": [],
            "ca": None,
            "problems": [],
            "has_run": False,
            "identity": None,
            "endpoint": {"answers": False, "ca": None, "error": None},
            "api": None,
            "etcd": None,
        }
    )
    assert look == build.Observation("cp1", "", "apt")


@pytest.mark.parametrize("key", ["stray_manifests", "certificates", "health", "api.nodes", "etcd_files.damaged"])
def test_missing_key_of_an_observation_is_an_error(key):
    found = {"address": "", "kubeadm_files": [], "problems": [], "endpoint": dict.fromkeys(("answers", "ca", "error"))}
    result = complete({**found, "node_name": "cp1", "api": {"answers": True}, "etcd": None})
    assert build.Observation.from_result(result).api_answers
    part, _dot, name = key.rpartition(".")
    del (result[part] if part else result)[name]
    with pytest.raises(KeyError, match=name):
        build.Observation.from_result(result)


def test_observation_of_a_control_plane() -> None:
    cluster = SimulatedCluster(1, 0).converge()
    look = cluster.look("cp1")
    assert look
    assert look.api_answers
    assert look.endpoint_ca == look.ca == cluster.hosts["cp1"].ca
    assert look.members[0].started
    assert look.members[0].healthy
    assert look.nodes["cp1"]["control_plane"]


def test_text_of_a_step_has_the_role() -> None:
    expected: dict[str, Callable[[str], str]] = {
        phases.JOIN: "join as {}".format,
        phases.REJOIN: "reset, then join as {}".format,
        phases.FINISH: "finish joining as {}".format,
    }
    for action, words in expected.items():
        assert str(build.Step(action, build.WORKER, "")) == words(build.WORKER)


def test_machine_problems_are_errors_on_new_nodes_only() -> None:
    cluster = SimulatedCluster(3, 1)
    unfit = {
        "cpus": 1,
        "memory_mb": 8000,
        "time": 0.0,
        "machine_id": "same",
        "product_uuid": None,
        "mac": None,
        "listening": [],
    }
    alike = {host: {"machine": unfit} for host in ("cp1", "w1")}

    def seen() -> dict[str, build.Observation | None]:
        looks = cluster.looks()
        return {
            host: dataclasses.replace(look, **alike[host]) if look and host in alike else look
            for host, look in looks.items()
        }

    wanted = cluster.wanted()
    refused = site.make(wanted, seen())
    assert {(problem.host, problem.code) for problem in refused.refusals} == {
        ("cp1", "NumCPU"),
        ("cp1", "MachineID"),
        ("w1", "MachineID"),
    }
    cluster.converge()
    told = site.make(wanted, seen())
    assert told.refusals == []
    assert {problem.code for problem in told.warnings} >= {"MachineID"}


def test_host_cannot_join_through_its_own_api_server() -> None:
    cluster = SimulatedCluster(3, 0, external_etcd=True).converge()
    del cluster.nodes["cp3"]
    looks = {
        host: look and dataclasses.replace(look, api_answers=host == "cp3") for host, look in cluster.looks().items()
    }
    made = site.make(cluster.wanted(), looks)
    assert [(problem.host, problem.code) for problem in made.refusals] == [("cp3", "NoAPIServer")]


@given(st.sets(st.sampled_from(["cp1", "cp2", "cp3", "w1", "w2"])), st.booleans())
def test_addresses_include_all_known_nodes(silent: set[str], built: bool) -> None:
    cluster = SimulatedCluster(3, 2)
    if built:
        cluster.converge()
    looks = {host: None if host in silent else look for host, look in cluster.looks().items()}
    made = site.make(dataclasses.replace(cluster.wanted(), scope=frozenset(looks.keys() - silent)), looks)
    seen = {look.node_name: look.address for look in looks.values() if look}
    known = {name: node["address"] for look in looks.values() if look for name, node in look.nodes.items()}
    assert made.addresses == {**known, **seen}
    assert made.is_complete == all(
        looks.get(host) for host in cluster.wanted().control_plane | cluster.wanted().workers
    )


def test_ignored_check_is_a_warning() -> None:
    cluster = SimulatedCluster(3, 1)
    machine = {"cpus": 1, "memory_mb": 8000, "time": 0.0, "machine_id": None, "product_uuid": None, "mac": None}
    looks = {host: look and dataclasses.replace(look, machine=machine) for host, look in cluster.looks().items()}
    needs = machine_needs.Needs.of({machine_needs.IGNORE_VARIABLE: ["NumCPU"]}, external_etcd=False)
    refused = site.make(cluster.wanted(), looks)
    lifted = site.make(dataclasses.replace(cluster.wanted(), needs=needs), looks)
    codes = {(problem.host, problem.code) for problem in refused.refusals}
    assert codes == {(host, "NumCPU") for host in ("cp1", "cp2", "cp3")}
    assert lifted.refusals == []
    (warning,) = [problem for problem in lifted.warnings if problem.code == "NumCPU"]
    assert (warning.host, warning.found) == (CLUSTER, f"{refused.refusals[0].found} on cp1, cp2, cp3")


def test_nodes_of_pools_are_no_warning_but_a_new_host_needs_their_playbook() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.nodes["batch-192-0-2-7"] = {**cluster.nodes["w1"], "address": "192.0.2.7", "pool": "batch"}
    assert not cluster.plan().warnings
    cluster.hosts["w1"] = SimulatedCluster(3, 1).hosts["w1"]
    del cluster.nodes["w1"]
    assert only(cluster.plan().warnings).code == "Pool"
