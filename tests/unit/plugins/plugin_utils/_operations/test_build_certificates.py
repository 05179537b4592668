# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors of certificates and keys in the plan, by host and file."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import FOREIGN_CA, SimulatedCluster

CA_KEY = str(pki.CLUSTER_CA.private)


def make(cluster: SimulatedCluster, **changes: dict[str, Any]) -> build.Plan:
    """The plan with changed observations of some hosts."""
    looks = cluster.looks()
    for name, values in changes.items():
        look = looks[name]
        assert look
        looks[name] = dataclasses.replace(look, **values)
    return site.make(cluster.wanted(), looks)


def subjects(problems: list[Problem]) -> set[tuple[str, str]]:
    return {(problem.host, problem.subject) for problem in problems}


def test_problems_of_files_are_reported_for_all_hosts() -> None:
    cut = ("/etc/kubernetes/pki/ca.crt", "no content", "a complete file", "Restore it.")
    other = ("/etc/kubernetes/pki/sa.key", "a key that does not belong to sa.pub", "the key that does", "Restore it.")
    made = make(SimulatedCluster(3, 1).converge(), cp2={"unusable": (cut, other)}, w1={"unusable": (cut,)})
    assert subjects(made.refusals) == {("cp2", cut[0]), ("cp2", other[0]), ("w1", cut[0])}
    assert not made.api_host
    assert "cp2: /etc/kubernetes/pki/ca.crt: found no content, expected a complete file. Restore it." in map(
        str, made.refusals
    )


CUT = ("no content", "a complete file", "Restore it.")
OTHER = ("a key that does not belong to sa.pub", "the key that does", "Restore it.")


@pytest.mark.parametrize("found", [CUT, OTHER], ids=["empty", "another"])
@pytest.mark.parametrize("path", [pki.LEAVES[0].public, constants.CLUSTER_CA, CA_KEY, pki.SERVICE_ACCOUNTS.public])
def test_empty_files_of_an_interrupted_join_are_replaced(path: str, found: tuple[str, str, str]) -> None:
    cluster = SimulatedCluster(3, 1).converge()
    host = cluster.hosts["cp3"]
    cluster.reset(host)
    del cluster.nodes["cp3"]
    cluster.members = [member for member in cluster.members if member.host is not host]
    host.files, host.ca = {*pki.SHARED, pki.LEAVES[0].public}, cluster.hosts["cp1"].ca
    made = make(cluster, cp3={"unusable": ((path, *found),)})
    assert subjects(made.refusals) == (set() if found is CUT or path == pki.LEAVES[0].public else {("cp3", path)})
    if not made.refusals:
        assert made.steps["cp3"].action == phases.REJOIN


def test_empty_certificates_of_a_node_are_an_error() -> None:
    path = pki.LEAVES[0].public
    made = make(SimulatedCluster(3, 1).converge(), cp3={"unusable": ((path, *CUT),)})
    assert subjects(made.refusals) == {("cp3", path)}
    begun = SimulatedCluster(3, 1)
    begun.run(kills={"cp1": 3}, kubelets_continue=False)
    with_data = {"unusable": ((path, *CUT),), "etcd": EtcdLook(data=True)}  # wherever it lies
    assert subjects(make(begun, cp1=with_data).refusals) == {("cp1", path)}


@pytest.mark.parametrize("path", [pki.LEAVES[0].public, constants.CLUSTER_CA])
def test_empty_files_of_an_interrupted_init_are_replaced(path: str) -> None:
    begun = SimulatedCluster(3, 1)
    begun.run(kills={"cp1": 1}, kubelets_continue=False)
    made = make(begun, cp1={"unusable": ((path, *CUT),)})
    assert not made.refusals
    assert made.steps["cp1"].action == phases.RESUME
    cut_short = (path, "no certificate", *CUT[1:])
    assert subjects(make(begun, cp1={"unusable": (cut_short,)}).refusals) == {("cp1", path)}
    elsewhere = {"files": frozenset({constants.CLUSTER_CA})}
    assert ("cp1", path) in subjects(make(begun, cp1={"unusable": ((path, *CUT),)}, w1=elsewhere).refusals)


@pytest.mark.parametrize("path", ["sa.key", "front-proxy-ca.crt", "etcd/ca.crt"])
def test_different_shared_files_are_an_error(path: str) -> None:
    path = f"{pki.FOLDER}/{path}"
    keys = {"cp1": "sha256:" + "1" * 64, "cp2": "sha256:" + "1" * 64, "cp3": "sha256:" + "3" * 64}
    changes = {host: {"public_keys": {path: key}} for host, key in keys.items()}
    made = make(SimulatedCluster(3, 1).converge(), **changes)
    (problem,) = made.refusals
    assert (problem.host, problem.subject) == (CLUSTER, path)
    assert "on cp1, cp2" in problem.found
    assert "on cp3" in problem.found


def test_equal_shared_files_are_no_error() -> None:
    keys = dict.fromkeys(pki.SHARED, "sha256:" + "1" * 64)
    made = make(SimulatedCluster(3, 1).converge(), **{host: {"public_keys": keys} for host in ("cp1", "cp2", "cp3")})
    assert made.refusals == []


def test_files_of_another_cluster_are_an_error() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.reset(cluster.hosts["cp3"])
    made = make(cluster, cp3={"files": frozenset({constants.CLUSTER_CA, constants.KUBELET_CONF}), "ca": FOREIGN_CA})
    assert ("cp3", constants.CLUSTER_CA) in subjects(made.refusals)
    assert "of another cluster" in str(made.refusals)


@pytest.mark.parametrize("path", sorted(pki.SHARED))
def test_missing_shared_file_prevents_joins_of_control_planes(path: str) -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.reset(cluster.hosts["cp3"])
    del cluster.nodes["cp3"]
    cluster.members = [member for member in cluster.members if member.host.name != "cp3"]
    files = frozenset(cluster.hosts["cp1"].files - {path})
    changes: dict[str, dict[str, Any]] = {"cp1": {"files": files}, "cp2": {"api_answers": False}}
    (problem,) = make(cluster, **changes).refusals
    assert (problem.host, problem.subject) == ("cp1", path)
    assert problem.code == "MissingFiles"


def test_unfinished_replacement_of_the_ca_prevents_joins_of_control_planes() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.reset(cluster.hosts["cp3"])
    del cluster.nodes["cp3"]
    cluster.members = [member for member in cluster.members if member.host.name != "cp3"]
    files = frozenset(cluster.hosts["cp1"].files | {pki.SIGNING_CA})
    (problem,) = make(cluster, cp1={"files": files}, cp2={"api_answers": False}).refusals
    assert (problem.host, problem.code) == ("cp1", "UnfinishedCA")


def test_missing_ca_key_allows_joins_of_workers() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    for name in ("cp1", "cp2", "cp3"):
        cluster.hosts[name].files.discard(CA_KEY)
    assert cluster.plan().refusals == []
    cluster.reset(cluster.hosts["w1"])
    del cluster.nodes["w1"]
    made = cluster.plan()
    assert made.refusals == []
    assert made.steps["w1"].action == phases.JOIN


def external(cluster: SimulatedCluster, *names: str) -> build.Plan:
    """A host that has only a CA without its key, and some certificates."""
    files = frozenset({constants.CLUSTER_CA, *names})
    return make(cluster, cp1={"files": files, "ca": FOREIGN_CA})


SIGNED = (
    *(f"{pki.FOLDER}/{name}" for name in ("apiserver.crt", "apiserver.key")),
    *(f"{pki.FOLDER}/apiserver-kubelet-client.{kind}" for kind in ("crt", "key")),
    *(f"/etc/kubernetes/{name}.conf" for name in ("admin", "controller-manager", "scheduler", "kubelet")),
)


def test_ca_without_key_needs_all_certificates() -> None:
    (problem,) = external(SimulatedCluster(1, 0), *SIGNED[1:]).refusals
    assert (problem.host, problem.subject) == ("cp1", CA_KEY)
    assert problem.found == f"no key for {constants.CLUSTER_CA}, and no {SIGNED[0]}"


def test_ca_without_key_can_initialise_a_single_control_plane() -> None:
    made = external(SimulatedCluster(1, 1), *SIGNED)
    assert made.refusals == []
    assert made.steps["cp1"].action == phases.RESUME


def test_ca_without_key_is_an_error_if_control_planes_have_to_join() -> None:
    (problem,) = external(SimulatedCluster(3, 0), *SIGNED).refusals
    assert (problem.host, problem.subject) == ("cp1", CA_KEY)
    assert problem.code == "MissingCAKey"


def test_host_with_only_shared_certificates_joins() -> None:
    cluster = SimulatedCluster(3, 1, sealed=True).converge()
    host = cluster.hosts["cp3"]
    cluster.reset(host)
    del cluster.nodes["cp3"]
    cluster.members = [member for member in cluster.members if member.host is not host]
    host.files, host.ca = set(pki.SHARED), cluster.hosts["cp1"].ca
    made = cluster.plan()
    assert made.refusals == []
    assert made.steps["cp3"].action == phases.JOIN
    assert cluster.action_on_host(phases.JOIN, host) == phases.JOIN


def test_host_with_its_own_certificate_joins_again() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    host = cluster.hosts["cp3"]
    cluster.reset(host)
    del cluster.nodes["cp3"]
    cluster.members = [member for member in cluster.members if member.host is not host]
    host.files, host.ca = {*pki.SHARED, pki.LEAVES[0].public}, cluster.hosts["cp1"].ca
    assert cluster.plan().steps["cp3"].action == phases.REJOIN
    assert cluster.action_on_host(phases.REJOIN, host) == phases.REJOIN


def installed_anew_and_killed_after_the_vote(version: str) -> SimulatedCluster:
    """A control plane with the label of an earlier installation, but without an API server."""
    cluster = SimulatedCluster(3, 1, version=versions.parse(version)).converge()
    cluster.hosts["cp3"].files -= {*constants.POD_MANIFESTS}
    return cluster


@pytest.mark.parametrize("version", ["1.20.2", "1.36.2"])
def test_voter_without_an_api_server_finishes_its_join(version: str) -> None:
    cluster = installed_anew_and_killed_after_the_vote(version)
    assert cluster.plan().steps["cp3"].action == phases.FINISH
    assert cluster.action_on_host(phases.FINISH, cluster.hosts["cp3"]) == phases.FINISH
    cluster.run()
    assert {*constants.POD_MANIFESTS} <= cluster.hosts["cp3"].files
