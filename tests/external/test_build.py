# SPDX-License-Identifier: GPL-3.0-or-later
"""A build with external etcd on bare hosts, and further runs that change nothing."""

from __future__ import annotations

import contextlib
from pathlib import Path

import pytest
import states
from external import BALANCERS, ENDPOINT, ETCD, HOSTS, NODES, is_healthy
from release import has_coredns
from secrecy import expect_all_kinds_of_secrets
from support import (
    INVENTORY,
    KUBECONFIG,
    CheckModeRun,
    Run,
    api,
    eventually,
    findings,
    host,
    listing,
    playbook,
    shuffled,
    succeed,
)
from traffic import expect_service_across_nodes

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig

pytestmark = pytest.mark.state("empty")


@pytest.fixture(scope="module")
def hosts() -> None:
    states.boot_external_etcd()


@pytest.fixture(scope="module")
def checked(hosts: None, keeps_lab: bool) -> CheckModeRun:
    """The build in check mode, on bare hosts."""
    if keeps_lab:
        pytest.skip("with --keep-lab, the hosts are not bare")
    before = {name: listing(name) for name in HOSTS}
    return CheckModeRun(succeed(playbook("--check", "--diff")), before)


@pytest.fixture(scope="module")
def build(hosts: None, keeps_lab: bool) -> Run:
    """The run that builds the cluster. Its high verbosity extends the search for secrets."""
    with contextlib.nullcontext() if keeps_lab else states.building(states.STATES["external_etcd"]):
        return succeed(playbook("-vvvv", "--diff"))


@pytest.mark.on_demand
def test_check_mode_on_bare_hosts_changes_nothing(checked: CheckModeRun) -> None:
    assert all(checked.run.changed[name] for name in HOSTS)
    assert not any(host(name).file("/etc/kubernetes").exists for name in HOSTS)
    assert {name: listing(name) for name in HOSTS} == checked.files


@pytest.mark.on_demand
def test_check_mode_reports_the_same_changes_as_the_build(checked: CheckModeRun, build: Run) -> None:
    assert checked.run.changes == build.changes
    assert checked.run.subjects == build.subjects


def test_cluster_is_healthy_after_the_build(build: Run) -> None:
    eventually(is_healthy, "members, load balancers, API servers and nodes are healthy")
    nodes = {node["metadata"]["name"] for node in api().get("/api/v1/nodes")["items"]}
    assert nodes == set(NODES)
    assert all(f"etcd member {name}: healthy" in build.output for name in ETCD)
    if has_coredns():
        health = succeed(playbook(inventory=INVENTORY, book="playbooks/health.yml"))
        assert findings(health) == set(), health.output


def test_pod_reaches_a_service_on_another_node(build: Run) -> None:
    expect_service_across_nodes("w1", "cp1")


def test_kubeconfig_uses_the_virtual_ip(build: Run) -> None:
    assert kubeconfig.parse(KUBECONFIG.read_text()).server == f"https://{ENDPOINT}"
    assert all(host(name).service(unit).is_enabled for name in BALANCERS for unit in ("haproxy", "keepalived"))


def test_second_run_with_a_shuffled_inventory_changes_nothing(build: Run, tmp_path: Path) -> None:
    run = succeed(playbook(inventory=shuffled(tmp_path, INVENTORY)))
    assert set(HOSTS) <= set(run.changed)
    assert set(run.changed.values()) == {0}


@pytest.mark.on_demand
def test_check_mode_finds_nothing_to_change(build: Run) -> None:
    assert set(succeed(playbook("--check", "--diff")).changed.values()) == {0}


def test_run_for_one_worker_contacts_only_one_control_plane(build: Run) -> None:
    run = succeed(playbook("--limit", "w1"))
    assert set(run.changed.values()) == {0}
    assert len(run.contacted - {"localhost", "w1"}) == 1
    assert run.contacted - {"localhost", "w1"} < set(NODES)


def test_search_for_secrets_knows_those_of_the_build(build: Run, keeps_lab: bool) -> None:
    expect_all_kinds_of_secrets(control_planes=2, certificate_keys=not keeps_lab)
