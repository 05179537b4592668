# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors and warnings for an external etcd. tests/etcd checks real ones."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.external import Answer, Look, judge

KUBERNETES = versions.parse("1.20.2")
URLS = tuple(f"https://10.0.0.{number}:2379" for number in (1, 2, 3))
MEMBERS = tuple((str(number), f"e{number}", (url,)) for number, url in enumerate(URLS, 1))
WHOLE = {
    url: Answer(version="3.4.13", cluster="9", member=str(number), leader="1", members=MEMBERS, keys=0)
    for number, url in enumerate(URLS, 1)
}
DOWN = Answer(failure=external_etcd.NO_CONNECTION, error="Connection refused")

answers = st.builds(
    Answer,
    failure=st.sampled_from(("", "", "", "", *external_etcd._FAILURES)),
    error=st.sampled_from(("", "words")),
    asked=st.sampled_from((True, True, False)),
    gateway=st.sampled_from((True, True, False)),
    version=st.sampled_from(("3.4.13", "3.1.0", "3.5.24", "strange")),
    cluster=st.sampled_from(("9", "9", "9", "8", "")),
    member=st.sampled_from(("1", "2", "3")),
    leader=st.sampled_from(("1", "1", "0", "")),
    learner=st.booleans(),
    members=st.sampled_from((MEMBERS, MEMBERS[:1], ())),
    alarms=st.sampled_from(((), (), (("NOSPACE", "1"),))),
    keys=st.sampled_from((0, 0, 5, None)),
    auth=st.booleans(),
)
looks = st.builds(
    Look,
    missing=st.sampled_from(((), (), ("/ca",), ("/ca", "/cert", "/key"))),
    unfit=st.sampled_from(((), (), ("/cert", "a certificate that ended"))),
    answers=st.fixed_dictionaries(dict.fromkeys(URLS, answers)),
)
hosts = st.dictionaries(st.sampled_from(("cp1", "cp2", "cp3")), looks, min_size=1)


def short(problems: list[Problem]) -> set[tuple[str, str, str]]:
    """Host, subject and code of each problem."""
    return {(problem.host, problem.subject, problem.code) for problem in problems}


def errors(
    found: dict[str, Look], *, begins: bool = True, kubernetes: str = "1.20.2", new: Any = None
) -> list[Problem]:
    return judge(found, versions.parse(kubernetes), new=[*found] if new is None else new, begins=begins)[0]


def warnings(found: dict[str, Look], **options: Any) -> list[Problem]:
    return judge(found, KUBERNETES, **options)[1]


def test_healthy_etcd_has_no_problem() -> None:
    assert judge({"cp1": Look(answers=WHOLE)}, KUBERNETES, new=["cp1"], begins=True) == ([], [])


@given(hosts, st.booleans())
def test_new_cluster_needs_a_healthy_and_empty_etcd(found: dict[str, Look], begins: bool) -> None:
    """Without an error, all answers come from one empty etcd.

    If etcd's JSON API is not available, nothing can be checked. Then there is a warning.
    """
    refusals, warnings = judge(found, KUBERNETES, new=[*found], begins=begins)
    if refusals or not begins:
        return
    assert external_etcd.holders(found)
    answers_found = [one for look in found.values() for one in look.answers.values()]
    assert not any(one.failure for one in answers_found)
    asked = [one for one in answers_found if one.asked]
    assert all(external_etcd.accepts(KUBERNETES, one.version) for one in asked)
    assert len({one.cluster for one in asked if one.cluster}) <= 1
    assert not any(one.alarms for one in asked if one.cluster)
    unclear = any(one.auth or not one.gateway for one in asked)
    assert unclear == any(one.code == "EtcdUnchecked" for one in warnings)
    if asked and not unclear:
        assert any(one.leader == "1" and one.keys == 0 for one in asked)


@given(hosts, st.booleans())
def test_without_a_new_control_plane_only_two_clusters_are_an_error(found: dict[str, Look], _any: bool) -> None:
    refusals, _warnings = judge(found, KUBERNETES)
    clusters = {one.cluster for look in found.values() for one in look.answers.values() if one.answered}
    assert {one.code for one in refusals} == ({"EtcdClusterMismatch"} if len(clusters) > 1 else set())


@given(hosts)
def test_order_of_hosts_and_endpoints_does_not_matter(found: dict[str, Look]) -> None:
    turned = {
        host: replace(look, answers=dict(reversed(list(look.answers.items()))))
        for host, look in reversed(list(found.items()))
    }
    for begins in (False, True):
        one, other = (judge(looked, KUBERNETES, new=["cp1"], begins=begins) for looked in (found, turned))
        assert [sorted(problems) for problems in one] == [sorted(problems) for problems in other]


@given(looks)
def test_look_is_converted_to_a_result_and_back(look: Look) -> None:
    result = {
        "missing": list(look.missing),
        "unfit": list(look.unfit) or None,
        "answers": {url: answer.as_dict() for url, answer in look.answers.items()},
    }
    assert Look.from_result(json.loads(json.dumps(result))) == look


def test_missing_looks_are_no_problem() -> None:
    assert Look.from_result(None) is None
    assert judge({}, KUBERNETES) == ([], [])


def test_endpoint_that_only_one_host_cannot_reach_is_an_error_for_that_host() -> None:
    """Other hosts reach it, so the network of this host is the cause."""
    found = {"cp1": Look(answers=WHOLE), "cp2": Look(answers={**WHOLE, URLS[2]: DOWN})}
    unreachable = ("cp2", f"etcd endpoint {URLS[2]}", "EtcdUnreachable")
    assert short(errors(found, begins=False, new=["cp2"])) == {unreachable}
    assert errors(found, begins=False, new=["cp1"]) == []
    assert unreachable in short(warnings(found, new=["cp1"]))


def test_endpoint_that_is_down_is_an_error_only_for_a_new_cluster() -> None:
    found = {host: Look(answers={**WHOLE, URLS[2]: DOWN}) for host in ("cp1", "cp2")}
    unreachable = (CLUSTER, f"etcd endpoint {URLS[2]}", "EtcdUnreachable")
    assert short(errors(found)) == {unreachable}
    assert errors(found, begins=False) == []
    assert short(warnings(found, new=["cp2"])) == {unreachable}


@pytest.mark.parametrize(
    ("version", "accepted", "refused_by"),
    [("3.2.18", "1.20.2", "1.28.0"), ("3.4.13", "1.30.0", "1.31.0"), ("3.5.11", "1.33.1", "1.34.0")]
    + [("3.5.21", "1.34.1", "1.34.2"), ("3.5.24", "1.36.0", None), ("3.10.0", "1.36.0", None)]
    + [("3.2.18-rc.1", None, "1.20.0"), ("3.2.17", None, "1.20.0"), ("v3.4.13+git", "1.28.0", None)],
)
def test_oldest_supported_etcd_for_each_kubeadm(version: str, accepted: str | None, refused_by: str | None) -> None:
    found = {"cp1": Look(answers={url: replace(answer, version=version) for url, answer in WHOLE.items()})}
    if accepted:
        assert errors(found, kubernetes=accepted) == []
    if refused_by:
        problems = errors(found, kubernetes=refused_by)
        assert {(one.code, one.found) for one in problems} == {("ExternalEtcdVersion", version)}


def test_learner_and_member_without_a_leader_are_errors() -> None:
    found = {
        "cp1": Look(
            answers={
                **WHOLE,
                URLS[1]: replace(WHOLE[URLS[1]], learner=True, keys=None),
                URLS[2]: replace(WHOLE[URLS[2]], leader="", keys=None),
            }
        )
    }
    assert short(errors(found)) == {
        (CLUSTER, f"etcd endpoint {URLS[1]}", "EtcdLearner"),
        (CLUSTER, f"etcd endpoint {URLS[2]}", "EtcdMemberUnhealthy"),
    }


def test_lost_quorum_is_an_error_with_the_numbers() -> None:
    lost = replace(WHOLE[URLS[0]], leader="", keys=None, error="request timed out")
    problems = errors({"cp1": Look(answers={URLS[0]: lost, URLS[1]: DOWN, URLS[2]: DOWN})}, begins=False)
    (quorum,) = [one for one in problems if one.code == "EtcdQuorum"]
    assert (quorum.found, quorum.expected) == ("no leader (request timed out)", "at least 2 of 3 members")


def test_load_balancer_as_endpoint_is_a_warning() -> None:
    front = {"https://etcd.example.com:2379": WHOLE[URLS[0]]}
    found = {"cp1": Look(answers=front)}
    assert errors(found) == []
    (problem,) = warnings(found)
    assert problem.code == "EtcdEndpoints"
    assert problem.found.startswith("https://etcd.example.com:2379")


def test_same_problem_on_all_hosts_is_reported_once() -> None:
    bad = {url: Answer(failure=external_etcd.CLIENT_REFUSED, error="bad certificate") for url in URLS[:1]}
    (problem,) = errors({f"cp{number}": Look(answers=bad) for number in range(9)})
    assert (problem.host, problem.code) == (CLUSTER, "EtcdClientFiles")
    assert "bad certificate" in problem.found
    assert "cp0, cp1," in problem.found


GOOD = {"cluster_etcd_topology": "external", "cluster_etcd_endpoints": ["https://etcd1.example.com:2379"]}


@pytest.mark.parametrize(
    "changes",
    [
        {"cluster_etcd_endpoints": ["https://[2001:db8::1]:2379", "https://10.0.0.1:2379"]},
        {"cluster_etcd_key_file": "/etc/etcd/client.key"},
        {"cluster_configuration": {"apiServer": {"extraArgs": {"etcd-prefix": "/k8s"}}}},
        {"cluster_configuration": {"apiServer": "nonsense"}},
    ],
)
def test_valid_variables_are_accepted(changes: dict[str, Any]) -> None:
    assert external_etcd.check_input({**GOOD, **changes}) == []


@pytest.mark.parametrize(
    ("changes", "found", "code"),
    [
        ({"cluster_etcd_endpoints": ["http://10.0.0.1:2379"]}, "'http://10.0.0.1:2379'", "InvalidVariable"),
        ({"cluster_etcd_endpoints": ["https://10.0.0.1"]}, "'https://10.0.0.1'", "InvalidVariable"),
        ({"cluster_etcd_endpoints": ["https://10.0.0.1:2379/"]}, "'https://10.0.0.1:2379/'", "InvalidVariable"),
        ({"cluster_etcd_endpoints": ["10.0.0.1:2379"]}, "'10.0.0.1:2379'", "InvalidVariable"),
        ({"cluster_etcd_endpoints": ["https://10.0.0.1:99999"]}, "'https://10.0.0.1:99999'", "InvalidVariable"),
        ({"cluster_etcd_endpoints": [2379]}, "2379", "InvalidVariable"),
        ({"cluster_etcd_endpoints": ["https://a:1", "https://a:1"]}, "https://a:1 twice", "InvalidVariable"),
        ({"cluster_etcd_endpoints": [], "cluster_etcd_ca_file": "/ca"}, "/ca", "UnusedVariable"),
        (
            {"cluster_etcd_ca_file": "/a", "cluster_etcd_key_file": "/a"},
            "/a, /etc/kubernetes/pki/apiserver-etcd-client.crt, /a",
            "InvalidVariable",
        ),
        (
            {"cluster_configuration": {"apiServer": {"extraArgs": {"etcd-servers": "https://a:1"}}}},
            "a value",
            "ConflictingVariables",
        ),
        (
            {"cluster_configuration": {"apiServer": {"extraArgs": [{"name": "etcd-cafile"}]}}},
            "a value",
            "ConflictingVariables",
        ),
    ],
)
def test_invalid_variables_are_refused(changes: dict[str, Any], found: str, code: str) -> None:
    (problem,) = external_etcd.check_input({**GOOD, **changes})
    assert (problem.found, problem.code) == (found, code)


@pytest.mark.parametrize("given", [{"etcd-prefix": "/k8s"}, [{"name": "etcd-prefix", "value": "/k8s"}]])
def test_options_for_the_check_on_control_planes(given: Any) -> None:
    assert external_etcd.question({}) == external_etcd.question({"cluster_etcd_topology": "stacked"}) == {}
    configuration = {"apiServer": {"extraArgs": given}}
    asked = external_etcd.question({**GOOD, "cluster_configuration": configuration})
    assert (asked["endpoints"], asked["prefix"]) == (GOOD["cluster_etcd_endpoints"], "/k8s")
    own_hosts = external_etcd.question({"cluster_etcd_topology": "external"})
    assert (own_hosts["endpoints"], own_hosts["prefix"]) == ([], "/registry")


def test_kubeadm_configuration_has_the_endpoints_and_client_files() -> None:
    assert external_etcd.described({}) == {}
    assert external_etcd.described({**GOOD, "cluster_etcd_key_file": "/etc/etcd/client.key"}) == {
        "endpoints": ["https://etcd1.example.com:2379"],
        "caFile": "/etc/kubernetes/pki/etcd/ca.crt",
        "certFile": "/etc/kubernetes/pki/apiserver-etcd-client.crt",
        "keyFile": "/etc/etcd/client.key",
    }
