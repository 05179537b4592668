# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for etcd hosts: their defaults, and an error for each value that etcd would reject."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import etcd_settings
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.etcd_settings import EtcdSettings

HEARTBEAT, ELECTION = "cluster_etcd_heartbeat_milliseconds", "cluster_etcd_election_milliseconds"
GROUPS = {"control_plane": frozenset(("cp1",)), "workers": frozenset(("w1",)), "etcd": frozenset[str]()}


def check(**variables: Any) -> list[Problem]:
    return etcd_settings.check({"etcd1": variables, "etcd2": variables}, "1.20.2")


def subjects(problems: list[Problem]) -> set[tuple[str, str]]:
    return {(problem.host, problem.subject) for problem in problems}


def both(subject: str) -> set[tuple[str, str]]:
    return {("etcd1", subject), ("etcd2", subject)}


def test_defaults_are_those_of_kubeadm() -> None:
    assert check() == []
    settings = EtcdSettings.from_variables({})
    assert (settings.data_dir, settings.client_port, settings.peer_port) == ("/var/lib/etcd", 2379, 2380)


def test_all_variables() -> None:
    variables: dict[str, Any] = {
        "cluster_etcd_data_dir": "/srv/etcd/",
        "cluster_etcd_client_port": 12379,
        "cluster_etcd_peer_port": 12380,
        HEARTBEAT: 250,
        ELECTION: 2500,
        "cluster_etcd_extra_args": {"quota-backend-bytes": "8589934592"},
        "cluster_etcd_local": {"imageTag": "3.4.13-0"},
    }
    assert check(**variables) == []
    assert EtcdSettings.from_variables(variables) == EtcdSettings("/srv/etcd", 12379, 12380, "3.4.13-0")


@pytest.mark.parametrize("port", [2381, 10248, 10250, 2380])
def test_port_in_use_is_an_error(port: int) -> None:
    found = check(cluster_etcd_client_port=port)
    assert {problem.host for problem in found} == {"etcd1", "etcd2"}
    assert {problem.subject for problem in found} <= {"cluster_etcd_client_port", "cluster_etcd_peer_port"}


@given(st.integers(1, 60_000), st.integers(1, 60_000))
def test_invalid_times_are_an_error(heartbeat: int, election: int) -> None:
    taken = 5 * heartbeat <= election <= 50_000
    assert (check(**{HEARTBEAT: heartbeat, ELECTION: election}) == []) is taken


def test_heartbeat_must_fit_the_default_election_timeout() -> None:
    (problem, _other) = check(**{HEARTBEAT: 300})
    assert (problem.subject, problem.found) == (ELECTION, "1000")
    assert problem.expected.startswith("at least 1500")


def test_different_times_are_an_error() -> None:
    (problem,) = etcd_settings.check({"etcd1": {ELECTION: 1000}, "etcd2": {ELECTION: 2000}, "etcd3": {}}, "1.20.2")
    assert (problem.host, problem.subject) == (CLUSTER, ELECTION)
    assert problem.found == "1000 on etcd1, 2000 on etcd2, etcd's default on etcd3"


@pytest.mark.parametrize("arguments", [{"quota-backend-bytes": None}, {"--quota-backend-bytes": 1}])
def test_arguments_with_which_etcd_does_not_start_are_an_error(arguments: dict[str, Any]) -> None:
    assert [problem.code for problem in check(cluster_etcd_extra_args=arguments)] == ["InvalidVariable"] * 2


@pytest.mark.parametrize("name", ["name", "initial-cluster", "data-dir", "listen-peer-urls", "force-new-cluster"])
def test_arguments_of_the_role_are_an_error(name: str) -> None:
    assert subjects(check(cluster_etcd_extra_args={name: "x"})) == both(f"cluster_etcd_extra_args.{name}")


@pytest.mark.parametrize(
    ("version", "tag", "count"), [("1.36.2", None, 0), ("1.37.0", None, 1), ("1.37.0", "3.6.11-0", 0)]
)
def test_removed_flags_are_an_error(version: str, tag: str | None, count: int) -> None:
    flags = {"experimental-corrupt-check-time": "1h"}
    variables = {"cluster_etcd_extra_args": flags, "cluster_etcd_local": {"imageTag": tag}}
    assert len(etcd_settings.check({"etcd1": variables}, version)) == count


@pytest.mark.parametrize(
    ("local", "subject"),
    [
        ({"imageTga": "3.4.13-0"}, "cluster_etcd_local.imageTga"),
        ({"dataDir": "/srv/etcd"}, "cluster_etcd_local.dataDir"),
        ({"extraArgs": {"a": "b"}}, "cluster_etcd_local.extraArgs"),
    ],
)
def test_unknown_and_conflicting_fields_are_an_error(local: dict[str, Any], subject: str) -> None:
    assert subjects(check(cluster_etcd_local=local)) == both(subject)


def test_variables_without_etcd_hosts_are_a_warning() -> None:
    variables = {"cluster_etcd_data_dir": {"cp1": "/srv/etcd"}, "cluster_name": {"cp1": "a"}}
    (problem,) = etcd_settings.unread(variables, GROUPS)
    assert (problem.host, problem.subject) == (CLUSTER, "cluster_etcd_data_dir")
    assert etcd_settings.unread(variables, {**GROUPS, "etcd": frozenset(("etcd1",))}) == []


def topology(variables: dict[str, Any], *etcd: str) -> list[Problem]:
    return etcd_settings.check_topology(variables, {**GROUPS, "etcd": frozenset(etcd)})


ENDPOINTS = {"cluster_etcd_endpoints": ["https://192.0.2.41:2379"]}
EXTERNAL = {"cluster_etcd_topology": "external"}


def test_valid_topologies() -> None:
    assert topology({}) == topology({"cluster_etcd_topology": "stacked"}) == []
    assert topology(EXTERNAL, "etcd1") == topology({**EXTERNAL, **ENDPOINTS}) == []
    assert topology({"cluster_configuration": {"etcd": {"local": {"dataDir": "/srv/etcd"}}}}) == []


@pytest.mark.parametrize(
    ("variables", "etcd", "subject", "code"),
    [
        ({}, ["etcd1"], "cluster_etcd_topology", "ConflictingVariables"),
        (ENDPOINTS, [], "cluster_etcd_topology", "ConflictingVariables"),
        (EXTERNAL, [], "cluster_etcd_topology", "MissingVariable"),
        ({**EXTERNAL, **ENDPOINTS}, ["etcd1"], "cluster_etcd_endpoints", "ConflictingVariables"),
        (EXTERNAL, ["cp1", "etcd1"], "groups", "ConflictingGroups"),
        (EXTERNAL, ["w1", "etcd1"], "groups", "ConflictingGroups"),
        (
            {**EXTERNAL, "cluster_configuration": {"etcd": {"local": {"dataDir": "/srv/etcd"}}}},
            ["etcd1"],
            "cluster_configuration.etcd.local",
            "ConflictingVariables",
        ),
    ],
)
def test_invalid_topologies_are_an_error(variables: dict[str, Any], etcd: list[str], subject: str, code: str) -> None:
    (problem,) = topology(variables, *etcd)
    assert (problem.subject, problem.code) == (subject, code)
    assert problem.host == (etcd[0] if subject == "groups" else CLUSTER)


def test_gateway_cannot_move_to_a_port_of_its_own() -> None:
    problems = check(cluster_etcd_extra_args={"listen-client-http-urls": "https://127.0.0.1:2383"})
    assert {problem.code for problem in problems} == {"UnsupportedSetting"}
