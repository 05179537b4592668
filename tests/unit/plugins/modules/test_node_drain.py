# SPDX-License-Identifier: GPL-3.0-or-later
"""A node is drained, or does not change. tests/kubeadm uses the real kubectl."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import describe_node
from ansible_collections.kubeadm.ha.plugins.modules import node_drain

PODS = {"shop/cart": "ReplicaSet", "shop/job": "", "kube-system/proxy": "DaemonSet", "kube-system/etcd-w1": "Node"}


class Cluster:
    """A node, and a kubectl that drains it or fails."""

    def __init__(self, *, cordoned: bool = False, ready: bool = True, drains: bool = True) -> None:
        self.node: dict[str, Any] | None = {
            "metadata": {"name": "w1", "annotations": {}},
            "spec": {"unschedulable": True} if cordoned else {},
        }
        self.pods, self.ready, self.drains = {**PODS}, ready, drains
        self.dies = False
        self.silent = 0
        self.commands: list[str] = []

    def run_command(self, argv: list[str], environ_update: dict[str, str]) -> tuple[int, str, str]:
        assert environ_update == {}  # the variables that a proxy would need, without a value
        if self.silent:
            self.silent -= 1
            return 1, "", "The connection to the server was refused"
        command = " ".join(argv[2:4])
        self.commands.append(command)
        return getattr(self, f"_{command.replace(' ', '_')}")(argv)

    def _get_nodes(self, _argv: list[str]) -> tuple[int, str, str]:
        status = {"conditions": [{"type": "Ready", "status": "True" if self.ready else "Unknown"}]}
        return 0, json.dumps({"items": [{**self.node, "status": status}] if self.node else []}), ""

    def _get_pods(self, _argv: list[str]) -> tuple[int, str, str]:
        items = []
        for title, owner in self.pods.items():
            namespace, name = title.split("/")
            owners = [{"kind": owner, "controller": True}] if owner else []
            items.append({"metadata": {"namespace": namespace, "name": name, "ownerReferences": owners}})
        return 0, json.dumps({"items": items}), ""

    def _patch_node(self, argv: list[str]) -> tuple[int, str, str]:
        assert self.node
        patch = json.loads(argv[-1].partition("=")[2])
        for target, change in (
            (self.node["metadata"]["annotations"], patch["metadata"]["annotations"]),
            (self.node["spec"], patch["spec"]),
        ):
            target.update(change)
            for key in [key for key, value in target.items() if value is None]:
                del target[key]
        return 0, "", ""

    def _drain_w1(self, _argv: list[str]) -> tuple[int, str, str]:
        assert self.cordoned
        self.ready = self.ready and not self.dies
        if not self.drains:
            return 1, "", "Warning: deleting Pods that declare no controller: shop/job\nerror: disruption budget\n"
        self.pods = {title: owner for title, owner in self.pods.items() if owner in ("DaemonSet", "Node")}
        return 0, "", ""

    @property
    def cordoned(self) -> bool:
        assert self.node
        return bool(self.node["spec"].get("unschedulable"))


@pytest.fixture(autouse=True)
def control_plane(monkeypatch: pytest.MonkeyPatch) -> None:
    """A host with a kubeconfig, and a clock that only advances during sleep."""
    now = [0.0]
    monkeypatch.setattr("time.sleep", lambda seconds: now.__setitem__(0, now[0] + seconds))
    monkeypatch.setattr("time.monotonic", lambda: now[0])
    monkeypatch.setattr(node_drain, "ADMIN_CONF", "/dev/null")


def real(cluster: Cluster) -> node_drain.Cluster:
    module: Any = SimpleNamespace(run_command=cluster.run_command, get_bin_path=lambda name, **_options: name)
    return node_drain.Cluster(module)


def drain(cluster: Cluster, *, check_mode: bool = False) -> dict[str, Any]:
    return node_drain.drain(real(cluster), "w1", 10, check_mode=check_mode, delete_pods=["shop/job"])


def test_drain_evicts_all_but_static_pods_and_daemon_sets() -> None:
    cluster = Cluster()
    checked = drain(cluster, check_mode=True)
    assert {*cluster.commands} == {"get nodes", "get pods"}
    done = drain(cluster)
    assert done == checked
    assert (done["changed"], done["evicted"], done["unmanaged"]) == (True, ["shop/cart", "shop/job"], ["shop/job"])
    assert cluster.cordoned
    assert not drain(cluster)["changed"]


def test_drain_needs_a_time_limit() -> None:
    with pytest.raises(Refusal, match="InvalidVariable"):
        node_drain.drain(real(Cluster()), "w1", 0, check_mode=True)


def test_drain_of_a_missing_node_changes_nothing() -> None:
    cluster = Cluster()
    cluster.node = None
    assert not drain(cluster)["changed"]


@pytest.mark.parametrize("cordoned", [True, False])
def test_failed_drain_does_not_change_the_node(cordoned: bool) -> None:
    cluster = Cluster(cordoned=cordoned, drains=False)
    with pytest.raises(Refusal) as refused:
        drain(cluster)
    (problem,) = refused.value.problems
    assert (problem.found, problem.code) == ("error: disruption budget", "KubectlFailed")
    assert cluster.cordoned == cordoned


def test_failed_drain_uncordons_a_node_that_an_interrupted_run_has_cordoned() -> None:
    cluster = Cluster(drains=False)
    real(cluster).cordon("w1", True)
    with pytest.raises(Refusal):
        drain(cluster)
    assert not cluster.cordoned


def test_drain_of_a_node_that_is_not_ready_only_cordons_it() -> None:
    cluster = Cluster(ready=False)
    assert drain(cluster)["left"] == ["shop/cart", "shop/job"]
    assert cluster.cordoned
    assert "drain w1" not in cluster.commands


def test_drain_succeeds_if_the_node_dies_meanwhile() -> None:
    cluster = Cluster(drains=False)
    cluster.dies = True
    done = drain(cluster)
    assert (done["evicted"], done["left"]) == ([], ["shop/cart", "shop/job"])


def test_kubectl_runs_again_while_the_api_server_restarts() -> None:
    cluster = Cluster()
    cluster.silent = 3
    assert drain(cluster)["changed"]
    cluster.silent = 10**6
    with pytest.raises(Refusal, match="connection to the server was refused"):
        drain(cluster)


def test_uncordon_opens_only_nodes_that_the_module_has_cordoned() -> None:
    theirs, ours = Cluster(cordoned=True), Cluster()
    drain(ours)
    for check_mode in (True, False):
        assert not node_drain.uncordon(real(theirs), "w1", check_mode=check_mode)["changed"]
        assert node_drain.uncordon(real(ours), "w1", check_mode=check_mode)["changed"]
        assert (theirs.cordoned, ours.cordoned) == (True, check_mode)
    assert not node_drain.uncordon(real(ours), "w1", check_mode=False)["changed"]


def test_host_without_a_kubeconfig_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node_drain, "ADMIN_CONF", "/nonexistent")
    with pytest.raises(Refusal, match="NoKubeconfig"):
        real(Cluster())


@pytest.mark.parametrize(
    ("first", "stays"), [("user", True), ("firmware", True), ("upgrade", False), ("cordoned", False)]
)
@pytest.mark.parametrize("drains", [True, False])
def test_playbook_uncordons_only_the_nodes_of_playbooks(first, stays, drains):
    cluster = Cluster()
    node_drain.drain(real(cluster), "w1", 10, first, check_mode=False, force=True)
    assert describe_node(cluster.node)["drained"] != stays
    cluster.drains = drains
    if drains:
        node_drain.drain(real(cluster), "w1", 10, "reboot", check_mode=False, force=True)
        assert node_drain.owner_of(cluster.node) == (first if stays else "reboot")
        node_drain.uncordon(real(cluster), "w1", "site", check_mode=False)
    else:
        with pytest.raises(Refusal):
            node_drain.drain(real(cluster), "w1", 10, "reboot", check_mode=False, force=True)
    assert cluster.cordoned == (stays or not drains)  # the node of an upgrade has not passed its probe
    node_drain.uncordon(real(cluster), "w1", check_mode=False)
    assert not cluster.cordoned


@pytest.mark.parametrize("check_mode", [True, False])
def test_drain_refuses_a_pod_without_a_controller_that_was_not_given_up(check_mode):
    cluster = Cluster()
    cluster.pods["shop/debug"] = ""
    with pytest.raises(Refusal, match=r"found shop/debug, expected none \[UnmanagedPods]"):
        drain(cluster, check_mode=check_mode)
    assert not cluster.cordoned
    assert "drain w1" not in cluster.commands


@pytest.mark.parametrize("first", ["upgrade", "reboot"])
def test_failed_removal_leaves_an_untested_node_cordoned(first):
    cluster = Cluster(drains=False)
    real(cluster).cordon("w1", True, first)
    with pytest.raises(Refusal):
        node_drain.drain(real(cluster), "w1", 10, "remove_node", check_mode=False, force=True)
    node_drain.uncordon(real(cluster), "w1", "remove_node", check_mode=False)
    assert (cluster.cordoned, node_drain.owner_of(cluster.node)) == (True, first)
