# SPDX-License-Identifier: GPL-3.0-or-later
"""A build on bare hosts, and further runs that change nothing."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
from pathlib import Path

import pytest
import states
from orderly_stop import expect_no_request_is_cut_off
from secrecy import expect_all_kinds_of_secrets
from support import (
    CONTROL_PLANES,
    HOSTS,
    KUBECONFIG,
    NODES,
    ROOT,
    STATE,
    CheckModeRun,
    Run,
    api,
    eventually,
    executions,
    host,
    listing,
    playbook,
    shuffled,
    succeed,
)
from traffic import expect_service_across_nodes

pytestmark = pytest.mark.state("empty")

# kubeadm and the kubelet write these files. Check mode reports the call of kubeadm, and not each file.
WRITTEN_BY_KUBEADM = ("/etc/kubernetes/", "/var/lib/kubelet/")
# The network's agent writes this file after the node has joined. Check mode reports the agent, and not this file.
WRITTEN_BY_AGENT = ("/etc/cni/net.d/10-bridge.conflist",)
ROUTES = "ip -4 route show proto 98"


@pytest.fixture(scope="module")
def hosts(boot) -> None:
    boot()


@pytest.fixture(scope="module")
def checked(hosts: None, keeps_lab: bool) -> CheckModeRun:
    """The build in check mode, on bare hosts."""
    if keeps_lab:
        pytest.skip("with --keep-lab, the hosts are not bare")
    before = {name: listing(name) for name in NODES}
    assert all("/etc/kubernetes" not in files for files in before.values())
    return CheckModeRun(succeed(playbook("--check", "--diff")), before)


@pytest.fixture(scope="module")
def build(hosts: None, keeps_lab: bool) -> Run:
    """The run that builds the cluster. Its high verbosity extends the search for secrets."""
    with contextlib.nullcontext() if keeps_lab else states.building(states.STATES["stacked"]):
        return succeed(playbook("-vvvv", "--diff"))


def test_check_mode_on_bare_hosts_changes_nothing(checked: CheckModeRun) -> None:
    assert "initialise the cluster" in checked.run.output
    assert all(checked.run.changed[name] for name in (*NODES, "lb1", "lb2"))
    assert all(not host(name).file("/etc/kubernetes").exists for name in NODES)
    assert {name: listing(name) for name in NODES} == checked.files


def test_check_mode_reports_the_same_changes_as_the_build(checked: CheckModeRun, build: Run) -> None:
    assert checked.run.changes == build.changes
    assert checked.run.subjects == build.subjects


@pytest.mark.parametrize("name", NODES)
def test_check_mode_reports_every_file_that_the_build_writes(checked: CheckModeRun, build: Run, name: str) -> None:
    written = {path for path, _state in listing(name).items() ^ checked.files[name].items()}
    reported = {subject for where, subject in checked.run.subjects if where == name}
    missing = {
        path
        for path in written
        if not path.startswith((*WRITTEN_BY_KUBEADM, *WRITTEN_BY_AGENT)) and path not in reported
    }
    assert {path for path in missing if str(Path(path).parent) not in reported} == set()


def test_build_ends_with_every_node_ready(build: Run) -> None:
    nodes = api().get("/api/v1/nodes")["items"]
    ready = {
        node["metadata"]["name"]
        for node in nodes
        if any(entry["type"] == "Ready" and entry["status"] == "True" for entry in node["status"]["conditions"])
    }
    assert ready == set(NODES)
    assert all(f"etcd member {name}: healthy" in build.output for name in CONTROL_PLANES)


@pytest.fixture(scope="module")
def unchanged(build: Run) -> tuple[Run, dict[str, int]]:
    """A run without changes, and how many modules it executed on each host."""
    runs = []
    counts = executions(HOSTS, lambda: runs.append(succeed(playbook())))
    return runs[0], counts


def test_second_run_fits_on_one_screen(unchanged: tuple[Run, dict[str, int]]) -> None:
    assert len(unchanged[0].output.splitlines()) <= 40, unchanged[0].output


def test_outcome_tells_a_build_from_a_second_run(build: Run, unchanged: tuple[Run, dict[str, int]]) -> None:
    assert (build.result["outcome"], unchanged[0].result["outcome"]) == ("changed", "unchanged")


def test_build_has_no_empty_banner_and_ends_with_its_summary(build: Run, unchanged: tuple[Run, dict[str, int]]) -> None:
    assert re.findall(r"(?m)^(?:PLAY|TASK) \[.*\n+(?=PLAY)", build.output) == []
    assert "remote_tmp" not in "".join(line for line in build.output.splitlines() if "WARNING" in line)
    assert unchanged[0].output.splitlines()[-1].startswith("kubeconfig ")


def test_no_etcd_member_begins_a_new_cluster_without_its_data(build: Run) -> None:
    for name in CONTROL_PLANES:
        assert "--initial-cluster-state=existing" in host(name).check_output("pgrep --list-full --exact etcd")


def test_build_deletes_its_credentials(build: Run) -> None:
    secrets = api().get("/api/v1/namespaces/kube-system/secrets")["items"]
    left = [
        secret["metadata"]["name"]
        for secret in secrets
        if secret["type"] == "bootstrap.kubernetes.io/token" or secret["metadata"]["name"] == "kubeadm-certs"
    ]
    assert left == []


def test_readmes_kubectl_command_works(build: Run) -> None:
    assert KUBECONFIG.stat().st_mode & 0o777 == 0o600
    shown = subprocess.run(
        [STATE / "kubectl", "--kubeconfig", KUBECONFIG, "get", "nodes"], capture_output=True, text=True, check=True
    )
    assert shown.stdout.count(" Ready ") == len(NODES)


def test_check_mode_finds_nothing_to_change(build: Run) -> None:
    checked = succeed(playbook("--check", "--diff"))
    assert set(checked.changed.values()) == {0}
    assert "This plan has no steps" in checked.output.partition("SUMMARY")[2]


def test_second_run_with_the_installed_collection_and_a_shuffled_inventory_changes_nothing(
    build: Run, tmp_path: Path
) -> None:
    commands = re.findall(r"^\$ (.*ansible-galaxy .*)$", (ROOT / "README.md").read_text(), re.MULTILINE)
    user = {"HOME": str(tmp_path), "PATH": os.environ["PATH"], "LANG": "C.UTF-8"}
    commands.insert(0, f"ansible-galaxy collection build {ROOT}")  # a release file with the uncommitted changes
    subprocess.run(["bash", "-ec", "\n".join(commands)], cwd=tmp_path, env=user, check=True, capture_output=True)
    installed = {"ANSIBLE_COLLECTIONS_PATH": str(tmp_path / ".ansible" / "collections")}
    folder = tmp_path / "inventory"
    folder.mkdir()
    run = succeed(playbook(inventory=shuffled(folder), book="kubeadm.ha.site", env=installed))
    assert set(run.changed.values()) == {0}
    assert "initialise" not in run.output.split("PLAY RECAP")[0].split("Plan for")[1].split("PLAY")[0]
    assert run.plays[run.plays.index("Plan") + 1 :] == ["Verify", "End the run"]


@pytest.mark.parametrize(("server_node", "client_node"), [("w1", "w2"), ("w2", "w1")])
def test_pod_reaches_a_service_on_another_node(build: Run, server_node: str, client_node: str) -> None:
    expect_service_across_nodes(server_node, client_node)


def test_stopping_api_server_finishes_its_requests_and_leaves_the_load_balancer(build: Run) -> None:
    expect_no_request_is_cut_off("cp3", "10.210.0.10:6443")


def test_agent_restores_removed_routes_to_pods(build: Run) -> None:
    """A restart of systemd-networkd can remove them."""
    before = host("w1").check_output(ROUTES)
    assert before
    host("w1").check_output("ip -4 route flush proto 98")
    eventually(lambda: host("w1").check_output(ROUTES) == before, "the routes are back", seconds=10)


def test_restores_the_permissions_of_the_pod_network(build: Run) -> None:
    path = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/kubeadm-ha:bridge-network"
    before = api().get(path)["subjects"]
    api().request("PATCH", path, {"subjects": []}, "application/merge-patch+json")
    succeed(playbook())
    assert api().get(path)["subjects"] == before


def test_run_without_changes_executes_at_most_two_modules_on_a_host(unchanged: tuple[Run, dict[str, int]]) -> None:
    _run, counts = unchanged
    assert max(counts.values()) <= 2, counts


def test_search_for_secrets_knows_those_of_the_build(build: Run, keeps_lab: bool) -> None:
    expect_all_kinds_of_secrets(certificate_keys=not keeps_lab)
