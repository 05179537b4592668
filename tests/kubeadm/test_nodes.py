# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes are drained and deleted on a real API server, with disruption budgets but without kubelets."""

from __future__ import annotations

import shutil
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from kubelab.artifacts.parts import parts
from kubelab.cache import Cache
from kubelab.settings import STATE, cache_directory
from release import RELEASE

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import disruptions, kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.plugins.modules import cluster_dns, drain_plan, node_drain
from ansible_collections.kubeadm.ha.plugins.modules.cluster_node import CLUSTER_STATUS, Removal
from ansible_collections.kubeadm.ha.plugins.modules.node_drain import drain
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates

NODES, PODS = "/api/v1/nodes", "/api/v1/namespaces/default/pods"
BUDGETS = RELEASE.budgets
MERGE = "application/merge-patch+json"
PATIENCE = 3


@pytest.fixture(scope="module")
def admin_conf() -> Iterator[Path]:
    """The administrator's kubeconfig. The files of the API server are in the same folder."""
    folder = Path(tempfile.mkdtemp(dir="/dev/shm"))
    yield folder / "admin.conf"
    shutil.rmtree(folder)


@pytest.fixture(scope="module")
def api(program: Path, admin_conf: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[KubeApi]:
    """An API server with its own etcd, and the controller for disruption budgets."""
    folder = admin_conf.parent
    log = tmp_path_factory.mktemp("build") / "build.log"
    etcd = Cache(cache_directory(), STATE / "logs").get(parts(log)) / "root/usr/bin/etcd"
    ca = certificates.authority("ca")
    (folder / "ca.crt").write_text(ca.pem)
    ca.issue("kube-apiserver", address="127.0.0.1").write(folder, "server")
    ca.issue("service accounts", key=certificates.rsa_key()).write(folder, "sa")
    admin = ca.issue("admin", organizations=("system:masters",))
    client, peer, secure = (f"127.0.0.1:{port}" for port in free_ports(3))
    config = kubeconfig.Kubeconfig(f"https://{secure}", ca.pem, admin.pem, admin.key_pem)
    admin_conf.write_text(kubeconfig.render(cluster="test", user="admin", config=config))
    servers: list[list[str | Path]] = [
        [
            etcd,
            f"--data-dir={folder}/etcd",
            *(f"--{kind}-client-urls=http://{client}" for kind in ("listen", "advertise")),
            *(f"--{kind}-peer-urls=http://{peer}" for kind in ("listen", "initial-advertise")),
            f"--initial-cluster=default=http://{peer}",
        ],
        [
            program.with_name("kube-apiserver"),
            f"--etcd-servers=http://{client}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            f"--secure-port={secure.rpartition(':')[2]}",
            f"--tls-cert-file={folder}/server.crt",
            f"--tls-private-key-file={folder}/server.key",
            f"--client-ca-file={folder}/ca.crt",
            *(f"--service-account-{kind}key-file={folder}/sa.key" for kind in ("", "signing-")),
            "--service-account-issuer=https://test",
            "--service-cluster-ip-range=10.96.0.0/16",
            # No controller creates service accounts, or removes the taint of a new node.
            "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition",
        ],
    ]
    controller: list[str | Path] = [
        program.with_name("kube-controller-manager"),
        f"--kubeconfig={admin_conf}",
        "--controllers=disruption",
        *RELEASE.without_insecure_port,
        "--secure-port=0",
        "--leader-elect=false",
    ]
    output = (folder / "log").open("wb")
    processes = [subprocess.Popen(command, stdout=output, stderr=output) for command in servers]
    try:
        found = KubeApi(config)
        eventually(lambda: bool(found.get("/readyz")))
        # The controller manager waits only 10 s for an API server, and then ends.
        processes.append(subprocess.Popen(controller, stdout=output, stderr=output))
        yield found
    finally:
        for process in processes:
            process.kill()
            process.wait()


def free_ports(count: int) -> list[int]:
    sockets = [socket.socket() for _number in range(count)]
    try:
        for one in sockets:
            one.bind(("127.0.0.1", 0))
        return [one.getsockname()[1] for one in sockets]
    finally:
        for one in sockets:
            one.close()


def eventually(condition: Any, seconds: float = 120) -> None:
    deadline = time.monotonic() + seconds
    while True:
        try:
            if condition():
                return
        except RequestFailed:
            if time.monotonic() > deadline:
                raise
        assert time.monotonic() < deadline
        time.sleep(0.2)


@pytest.fixture
def node(api: KubeApi) -> Iterator[str]:
    """A Ready node. It is deleted with its pods after the test."""
    name = f"w{time.time_ns()}"
    api.create(NODES, {"metadata": {"name": name}})
    set_ready(api, name, "True")
    yield name
    for pod in api.get(PODS)["items"]:
        path = f"{PODS}/{pod['metadata']['name']}"
        api.request("PATCH", path, {"metadata": {"finalizers": None}}, MERGE)
        api.delete(path)
    for budget in api.get(BUDGETS)["items"]:
        api.delete(f"{BUDGETS}/{budget['metadata']['name']}")
    api.delete(f"{NODES}/{name}")


def set_ready(api: KubeApi, name: str, status: str) -> None:
    condition = {"type": "Ready", "status": status}
    api.request("PATCH", f"{NODES}/{name}/status", {"status": {"conditions": [condition]}}, MERGE)


def run_pod(api: KubeApi, name: str, node: str, **metadata: Any) -> None:
    """Create a pod that is Running and Ready."""
    about = {"name": name, "labels": {"app": name}, **metadata}
    spec = {"nodeName": node, "terminationGracePeriodSeconds": 0, "containers": [{"name": "main", "image": "none"}]}
    api.create(PODS, {"metadata": about, "spec": spec})
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    api.request("PATCH", f"{PODS}/{name}/status", {"status": status}, MERGE)


def forbid_eviction(api: KubeApi, app: str, name: str) -> None:
    """Create a disruption budget that allows no eviction, and wait until its controller has read it."""
    spec = {"minAvailable": 1, "selector": {"matchLabels": {"app": app}}}
    api.create(BUDGETS, {"metadata": {"name": name}, "spec": spec})
    eventually(lambda: api.get(f"{BUDGETS}/{name}")["status"].get("currentHealthy") == 1)


def pods(api: KubeApi) -> set[str]:
    return {pod["metadata"]["name"] for pod in api.get(PODS)["items"]}


@pytest.fixture
def cluster(program: Path, admin_conf: Path, api: KubeApi, monkeypatch: pytest.MonkeyPatch) -> node_drain.Cluster:
    """The cluster object that the module uses, with the real kubectl."""

    def run_command(argv: list[str], **_options: Any) -> tuple[int, str, str]:
        done = subprocess.run(argv, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout, done.stderr

    monkeypatch.setattr(node_drain, "ADMIN_CONF", admin_conf)
    module: Any = SimpleNamespace(
        run_command=run_command, get_bin_path=lambda name, **_options: program.with_name(name)
    )
    return node_drain.Cluster(module)


def test_drain_respects_disruption_budgets_and_a_failed_one_uncordons_the_node(
    api: KubeApi, node: str, cluster: node_drain.Cluster
) -> None:
    run_pod(api, "free", node)
    run_pod(api, "kept", node)
    forbid_eviction(api, "kept", "kept")
    with pytest.raises(Refusal, match=r"pods/\"kept\".* disruption budget"):
        drain(cluster, node, PATIENCE, check_mode=False, force=True)
    assert pods(api) == {"kept"}
    found = api.get(f"{NODES}/{node}")
    assert "unschedulable" not in found["spec"]
    assert not node_drain.is_marked(found)

    api.delete(f"{BUDGETS}/kept")
    checked = drain(cluster, node, 60, check_mode=True, force=True)
    assert pods(api) == {"kept"}
    assert drain(cluster, node, 60, check_mode=False, force=True) == checked
    assert checked["evicted"] == checked["unmanaged"] == ["default/kept"]
    assert pods(api) == set()
    assert api.get(f"{NODES}/{node}")["spec"]["unschedulable"]
    assert not drain(cluster, node, 60, check_mode=False, force=True)["changed"]

    assert node_drain.uncordon(cluster, node, check_mode=False)["changed"]
    assert "unschedulable" not in api.get(f"{NODES}/{node}")["spec"]


def test_drain_deletes_a_running_pod_without_a_controller_only_if_it_is_named(api, node, cluster):
    for name in ("bare", "ended"):
        run_pod(api, name, node)
    api.request("PATCH", f"{PODS}/ended/status", {"status": {"phase": "Failed"}}, MERGE)
    with pytest.raises(Refusal, match=r"found default/bare, expected none \[UnmanagedPods]"):
        drain(cluster, node, 60, check_mode=False, delete_pods=["default/other"])
    assert pods(api) == {"bare", "ended"}
    assert "unschedulable" not in api.get(f"{NODES}/{node}")["spec"]
    drain(cluster, node, 60, check_mode=False, delete_pods=["default/bare"])
    assert pods(api) == set()


def test_budgets_that_allow_no_eviction_are_found_before_a_drain(api: KubeApi, node: str) -> None:
    for name in ("kept", "spare-1", "spare-2"):
        run_pod(api, name, node, labels={"app": name.partition("-")[0]})
    forbid_eviction(api, "kept", "kept")
    spare = {"minAvailable": 1, "selector": {"matchLabels": {"app": "spare"}}}
    api.create(BUDGETS, {"metadata": {"name": "spare"}, "spec": spare})
    eventually(lambda: api.get(f"{BUDGETS}/spare")["status"].get("currentHealthy") == 2)
    # Kubernetes 1.20 does not have the API that the function reads.
    assert disruptions.blocked(api) == ({"default/kept": [node]} if RELEASE.minor >= 21 else {})


def test_new_pod_with_the_same_name_is_not_evicted(api: KubeApi, node: str) -> None:
    run_pod(api, "again", node)
    earlier = {"name": "again", "namespace": "default", "uid": "11111111-1111-1111-1111-111111111111"}
    spread = cluster_dns.Spread(api, [])
    spread._evict(earlier)
    assert spread.moved == []
    assert pods(api) == {"again"}
    spread._evict({**earlier, "uid": api.get(f"{PODS}/again")["metadata"]["uid"]})
    assert spread.moved == ["again"]


def test_pod_that_does_not_end_fails_the_drain_unless_the_node_is_dead(
    api: KubeApi, node: str, cluster: node_drain.Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(node_drain, "OVERDUE_SECONDS", 3600)  # on a busy machine, two drains outlast the real limit
    run_pod(api, "stuck", node, finalizers=["example.com/never"])
    with pytest.raises(Refusal, match="stuck"):
        drain(cluster, node, PATIENCE, check_mode=False, force=True)
    dies = threading.Timer(1, set_ready, (api, node, "Unknown"))
    dies.start()
    assert drain(cluster, node, PATIENCE, check_mode=False, force=True)["left"] == ["default/stuck"]
    dies.join()

    set_ready(api, node, "True")
    monkeypatch.setattr(node_drain, "OVERDUE_SECONDS", 1)
    assert drain(cluster, node, 60, check_mode=False, force=True)["left"] == []
    assert pods(api) == {"stuck"}


def test_deleted_node_is_also_removed_from_the_configuration_of_kubeadm(api: KubeApi, node: str) -> None:
    other = f"{node}0"
    kept = "".join(f"  {name}:\n    advertiseAddress: 192.0.2.1\n    bindPort: 6443\n" for name in (node, other))
    data = {CLUSTER_STATUS: f"apiEndpoints:\n{kept}kind: ClusterStatus\n"}
    folder = constants.KUBEADM_CONFIG.rpartition("/")[0]
    api.create(folder, {"metadata": {"name": "kubeadm-config"}, "data": data})
    checked, removal, again = (Removal(node) for _time in range(3))
    checked.attempt(api, check_mode=True)
    removal.attempt(api, check_mode=False)
    again.attempt(api, check_mode=False)
    assert checked.diffs == removal.diffs
    assert len(removal.diffs) == 2
    assert again.diffs == {}
    assert api.find(f"{NODES}/{node}") is None
    after = api.get(constants.KUBEADM_CONFIG)["data"][CLUSTER_STATUS]
    assert f"  {other}:\n" in after
    assert f"  {node}:\n" not in after


@pytest.mark.parametrize(("operation", "lost"), [("remove_node", ["default/bare"]), ("reboot", [])])
def test_only_a_removal_loses_the_bare_pods_of_a_node_that_is_not_ready(api, node, monkeypatch, operation, lost):
    run_pod(api, "bare", node)
    set_ready(api, node, "Unknown")
    result = {}
    options = {
        "batches": [[node]],
        "operation": operation,
        "timeout_seconds": 300,
        "reservations": [],
        "with_spare": {},
        "merge": None,
    }
    module = SimpleNamespace(params=options, exit_json=result.update)
    monkeypatch.setattr(drain_plan, "AnsibleModule", lambda **_specification: module)
    monkeypatch.setattr(drain_plan.kube_api, "local_admin", lambda _seconds: api)
    drain_plan.main()
    assert result["unmanaged"] == lost
