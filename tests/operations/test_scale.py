# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker joins and leaves, and dead hosts are removed without contact. A client writes all the time."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from release import RELEASE
from support import (
    CONTROL_PLANES,
    NODES,
    Run,
    api,
    cluster_id,
    eventually,
    extended,
    host,
    lab,
    node_is_ready,
    playbook,
    succeed,
)
from traffic import IMAGE, PODS, Writer

pytestmark = [pytest.mark.state("stacked"), pytest.mark.usefixtures("client")]

NEW, DEAD_WORKER = "w3", "w2"
BALANCERS = ("lb1", "lb2")
GROUP = "/apis/apps/v1/namespaces/default/replicasets"
LABELS = {"app": "guarded"}


@pytest.fixture(scope="module")
def client(request: pytest.FixtureRequest) -> Iterator[Writer]:
    """A client that writes through the load balancer during all tests. No acknowledged write may be lost."""
    with Writer("scale", per_second=2) as writer:
        yield writer
        writer.goes_on()
    with request.config.pluginmanager.getplugin("capturemanager").global_and_fixture_disabled():
        print(
            f"\nscale up and removal: {len(writer.written)} of {writer.started} writes were acknowledged, "
            f"the longest gap was {writer.longest_gap:.1f} s"
        )
    assert writer.wrong == []
    assert writer.lost() == []


@pytest.fixture(scope="module")
def inventory(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The lab's inventory with another worker."""
    return extended(tmp_path_factory.mktemp("scale"), workers=[NEW])


@pytest.fixture(scope="module")
def first() -> str:
    """The control plane that initialised the cluster."""
    found = {node["metadata"]["name"]: node["metadata"]["creationTimestamp"] for node in nodes().values()}
    return min(CONTROL_PLANES, key=lambda name: found[name])


def remove(name: str, inventory: Path, *more: str) -> Run:
    return playbook("-e", f"remove_node_name={name}", *more, inventory=inventory, book="playbooks/remove_node.yml")


def nodes() -> dict[str, Any]:
    return {node["metadata"]["name"]: node for node in api().get("/api/v1/nodes")["items"]}


def back_ends(balancer: str) -> set[str]:
    found = host(balancer).check_output("cat /etc/haproxy/haproxy.cfg")
    return set(re.findall(r"^    server (\S+) \S+:\d+", found, re.MULTILINE))


def by_role(changes: set[tuple[str, str]]) -> set[tuple[str, str]]:
    """Changes with their hosts, but without names of control planes. Each run uses any of them that answers."""
    return {("a control plane" if name in CONTROL_PLANES else name, what) for name, what in changes}


def flat(run: Run) -> str:
    """The output without the line breaks and doubled quotes that Ansible adds."""
    return " ".join(run.output.replace("''", "'").split())


def guarded_pod() -> dict[str, Any] | None:
    """The running pod that the disruption budget protects, if any."""
    found = api().get(f"{PODS}?labelSelector=app%3Dguarded")["items"]
    return next((pod for pod in found if pod["status"]["phase"] == "Running"), None)


def test_worker_joins_without_an_existing_token(inventory: Path) -> None:
    lab("up", NEW)
    secrets = api().get("/api/v1/namespaces/kube-system/secrets")["items"]
    assert [one for one in secrets if one["type"] == "bootstrap.kubernetes.io/token"] == []
    run = succeed(playbook("--limit", NEW, inventory=inventory))
    assert run.contacted - {NEW} < set(CONTROL_PLANES)
    assert len(run.contacted) == 2
    eventually(lambda: node_is_ready(NEW), f"{NEW} is Ready")


def test_run_after_the_new_worker_prepares_no_host(inventory: Path) -> None:
    run = succeed(playbook(inventory=inventory))
    assert run.changes == set()
    assert "prepares it again" not in flat(run)


@pytest.fixture(scope="module")
def dead() -> list[str]:
    """The hosts that these tests powered off."""
    return []


@pytest.fixture(scope="module")
def dead_worker(dead: list[str]) -> str:
    """A dead worker, which is not Ready."""
    lab("power-off", DEAD_WORKER)
    dead.append(DEAD_WORKER)
    eventually(lambda: not node_is_ready(DEAD_WORKER), f"{DEAD_WORKER} is not Ready")
    return DEAD_WORKER


def ignore(*codes):
    return "-e", json.dumps({"cluster_kubeadm_ignore_preflight_errors": codes})


def test_disruption_budget_stops_the_removal_and_the_worker_stays_schedulable(inventory: Path) -> None:
    spec = {
        "nodeSelector": {"kubernetes.io/hostname": NEW},
        "terminationGracePeriodSeconds": 0,
        "containers": [{"name": "main", "image": IMAGE}],
    }
    kube, template = api(), {"metadata": {"labels": LABELS}, "spec": spec}
    group = {"replicas": 1, "selector": {"matchLabels": LABELS}, "template": template}
    kube.create(GROUP, {"metadata": {"name": "guarded"}, "spec": group})
    budget = {"minAvailable": 1, "selector": {"matchLabels": LABELS}}
    kube.create(RELEASE.budgets, {"metadata": {"name": "guarded"}, "spec": budget})
    eventually(lambda: guarded_pod() is not None, "the guarded pod runs")
    before = guarded_pod()
    assert before

    run = remove(
        NEW,
        inventory,
        "-e",
        "remove_node_drain_timeout_seconds=5",
        *ignore("PodDisruptionBudget", "WorkloadUnavailable"),
    )
    assert "Warning: cluster: PodDisruptionBudget default/guarded: found no eviction allowed" in run.output
    assert run.code != 0
    assert f'pods/"{before["metadata"]["name"]}"' in run.output.replace("\\", "")
    assert "[KubectlFailed]" in run.output
    assert "disruption budget" in flat(run)
    node = nodes()[NEW]
    assert "unschedulable" not in node["spec"]
    assert "kubeadm.ha/drain" not in node["metadata"]["annotations"]
    after = guarded_pod()
    assert after
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    assert host(NEW).file("/etc/kubernetes/kubelet.conf").exists


def test_drains_resets_and_removes_a_running_worker(inventory: Path) -> None:
    api().delete(f"{RELEASE.budgets}/guarded")
    checked = succeed(remove(NEW, inventory, "--check", "--diff", *ignore("WorkloadUnavailable")))
    assert "ReplicaSet default/guarded: found no other node" in checked.output
    assert nodes().keys() >= {NEW}
    run = succeed(remove(NEW, inventory, "--diff", *ignore("WorkloadUnavailable")))  # its pod fits on no other node
    assert "default/guarded: found 0 Ready pods" in flat(run)
    assert by_role(checked.changes) == by_role(run.changes)
    assert by_role(checked.subjects) == by_role(run.subjects)
    api().delete(f"{GROUP}/guarded")
    assert NEW not in nodes()
    assert not host(NEW).file("/etc/kubernetes/kubelet.conf").exists
    assert "Remove w3 from the inventory" in flat(run)


def test_removes_a_dead_worker_without_contacting_it(inventory: Path, dead_worker: str) -> None:
    refused = remove("w", inventory)  # a prefix is not a node name
    assert refused.code != 0
    assert "w1" in flat(refused).split("Did you mean")[1]
    run = succeed(remove(dead_worker.upper(), inventory))
    assert dead_worker not in run.contacted
    assert run.contacted.isdisjoint(BALANCERS)
    assert nodes().keys() == set(NODES) - {dead_worker}
    assert f"--limit {dead_worker}" in flat(run)


@pytest.fixture(scope="module")
def dead_first(first: str, dead: list[str]) -> str:
    """The first control plane, powered off and not Ready."""
    lab("power-off", first)
    dead.append(first)
    eventually(lambda: not node_is_ready(first), f"{first} is not Ready")
    return first


def test_removes_the_dead_first_control_plane(inventory: Path, dead_first: str) -> None:
    run = succeed(remove(dead_first, inventory))
    assert dead_first not in run.contacted
    assert nodes().keys() == set(NODES) - {DEAD_WORKER, dead_first}
    assert f"etcd voters: {', '.join(sorted(set(CONTROL_PLANES) - {dead_first}))}" in flat(run)
    for balancer in BALANCERS:
        assert back_ends(balancer) == set(CONTROL_PLANES) - {dead_first}
    if RELEASE.has_cluster_status:
        status = api().get("/api/v1/namespaces/kube-system/configmaps/kubeadm-config")["data"]["ClusterStatus"]
        assert re.findall(r"^  (\w+):$", status, re.MULTILINE) == sorted(set(CONTROL_PLANES) - {dead_first})


def test_second_removal_changes_nothing(inventory: Path, dead_first: str) -> None:
    run = succeed(remove(dead_first, inventory))
    assert set(run.changed.values()) == {0}
    assert dead_first not in run.contacted
    assert f"{dead_first}: nothing to remove." in flat(run)


def test_refuses_to_leave_only_one_etcd_voter(inventory: Path, dead_first: str) -> None:
    refused = remove(next(name for name in CONTROL_PLANES if name != dead_first), inventory)
    assert refused.code != 0
    assert "expected at least 2 [EtcdVoters]" in flat(refused)
    assert refused.changes == set()


def test_resets_returned_hosts_and_joins_them_again(inventory: Path, first: str, dead: list[str]) -> None:
    """A returned kubelet registers its node again, so the node is removed a second time.

    The kubelet of a control plane may use the local API server. It then cannot register, because its etcd has no
    quorum.
    """
    lab("power-on", *dead)
    for name in dead:
        if name == first and RELEASE.kubelet_uses_own_api_server:
            eventually(lambda name=name: host(name).service("kubelet").is_running, f"the kubelet of {name} runs")
            confirmed = ("-e", f"reset_confirm={cluster_id()}", "--limit", name)
            run = succeed(playbook(*confirmed, inventory=inventory, book="playbooks/reset.yml"))
        else:
            eventually(lambda name=name: name in nodes() and node_is_ready(name), f"{name} registers its node")
            run = succeed(remove(name, inventory))
        assert name in run.contacted
        assert not host(name).file("/etc/kubernetes/kubelet.conf").exists
        assert not host(name).file("/var/lib/etcd/member").exists
        assert name not in nodes()
    succeed(playbook("--limit", ",".join((*dead, "load_balancers"))))
    for name in dead:
        eventually(lambda name=name: node_is_ready(name), f"{name} is Ready")
    for balancer in BALANCERS:
        assert back_ends(balancer) == set(CONTROL_PLANES)
    assert set(succeed(playbook()).changed.values()) == {0}
