# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults during a join: the run names the cause and leaves nothing behind, and the next run succeeds."""

from __future__ import annotations

import re
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from faults import (
    FIRST,
    NODE_NAMES,
    SECRETS,
    TWO_CONTROL_PLANES,
    UNSUITABLE,
    Cluster,
    authority,
    credentials,
    flat,
    install_faketime,
    module,
    run_with_hook,
    shift_clock,
    voters,
)
from kubelab.settings import HOSTS
from release import RELEASE
from secrecy import expect_all_kinds_of_secrets
from support import KUBECONFIG, STATE, api, host, listing, node_is_ready, playbook, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates

pytestmark = pytest.mark.state(TWO_CONTROL_PLANES)

KUBECTL = f"{STATE}/kubectl --kubeconfig {KUBECONFIG} --namespace kube-system"
ENDPOINT = f"{HOSTS['lb1'].address}:6443"
JOIN = "Join the node as a control plane or a worker"


@pytest.fixture(scope="module")
def unsuitable_hosts(boot: Callable[..., None]) -> None:
    boot(*UNSUITABLE)


@pytest.mark.usefixtures("unsuitable_hosts")
def test_reports_all_unsuitable_hosts_before_anything_changes(cluster: Cluster) -> None:
    taken, full, _stale, ahead, behind = UNSUITABLE
    server = "python3 -m http.server --bind 127.0.0.1 6443"
    host(taken).check_output(f"systemd-run --quiet --collect --unit=port-in-use {server}")
    host(full).check_output("mount -t tmpfs -o size=64m full /var/lib/etcd")
    install_faketime(ahead, behind)
    clocks = {ahead: shift_clock(ahead, 600), behind: shift_clock(behind, -86400)}
    names = (taken, full, ahead, behind)
    before = {name: listing(name) for name in names}
    inventory = cluster.inventory(*FIRST, *names, host_variables=clocks, control_plane=[taken, full])
    run = playbook(inventory=inventory)
    assert run.code != 0
    output = flat(run)
    assert "Nothing was changed." in output
    for text in (
        f"{taken}: port 6443: found in use by python3, process ",
        f"{full}: disk: found 67 MB free of 67 MB for /var/lib/etcd, expected at least 2000 MB free",
    ):
        assert text in output, run.output
    # The plan reads the hosts' clocks in different seconds.
    assert re.search(rf"{ahead}: clock: found (59|60)\d s ahead of the other hosts, expected", output)
    assert re.search(rf"{behind}: clock: found 86[34]\d\d s behind the other hosts, expected", output)
    assert run.changes == set()
    assert {name: listing(name) for name in names} == before


@pytest.mark.usefixtures("unsuitable_hosts")
def test_refuses_a_node_of_another_cluster(cluster: Cluster) -> None:
    """It looks like an interrupted join, which the collection would remove with kubeadm reset."""
    stale = UNSUITABLE[2]
    ca = certificates.authority("kubernetes")
    config = kubeconfig.Kubeconfig("https://192.0.2.1:6443", ca.pem)
    text = kubeconfig.render(cluster="other", user="system:node:w6", config=config)
    host(stale).check_output("mkdir -p /etc/kubernetes && printf %%s %s > /etc/kubernetes/kubelet.conf", text)
    run = playbook(inventory=cluster.inventory(*FIRST, stale))
    assert run.code != 0
    assert f"{stale}: /etc/kubernetes/kubelet.conf: found the CA sha256:" in flat(run), run.output
    assert "of another cluster" in flat(run)
    assert run.changes == set()
    assert host(stale).file("/etc/kubernetes/kubelet.conf").content_string == text


def test_reports_a_deleted_token_and_leaves_nothing_on_the_host(cluster: Cluster) -> None:
    delete_token = f"{KUBECTL} get secrets -o name | grep bootstrap-token- | xargs {KUBECTL} delete"
    run = run_with_hook(JOIN, delete_token, argv=("--limit", "cp3"), inventory=cluster.inventory(*FIRST, "cp3"))
    assert run.code != 0
    assert "node100: bootstrap token " in flat(run), run.output
    assert "[BootstrapToken]" in flat(run)
    assert not host("cp3").file("/etc/kubernetes").exists
    assert credentials() == set()


def test_join_refuses_invalid_credentials_before_it_starts(cluster: Cluster) -> None:
    inventory = cluster.inventory(*FIRST, "cp3")

    def refusal(created: dict[str, str], **changes: str) -> str:
        given = {name: created[name] for name in ("token", "ca_hash", "certificate_key")}
        options = {"endpoint": ENDPOINT, "version": RELEASE.version, "node_name": "node100", "control_plane": True}
        fine, result = module("kubeadm_join", "cp3", inventory, **options, **{**given, **changes})
        assert not fine
        return str(result["msg"])

    _fine, first = module("join_credentials", "cp1", inventory, control_plane=True)
    wrong = f"sha256:{'0' * 64}"
    assert f"discovery hash: found {first['ca_hash']} at {ENDPOINT}, expected {wrong}" in refusal(first, ca_hash=wrong)
    _fine, second = module("join_credentials", "cp1", inventory, control_plane=True)
    message = refusal(first)
    assert f"uploaded certificates: found those of another run, with token {second['token_id']}, " in message
    assert "[UploadedCertificates]" in message
    # Kubernetes deletes them in the same order: first the token that owns them.
    for owner in api().get(f"{SECRETS}/kubeadm-certs")["metadata"]["ownerReferences"]:
        api().delete(f"{SECRETS}/{owner['name']}")
    api().delete(f"{SECRETS}/kubeadm-certs")
    expected = "found none in the cluster, expected the certificates of this run [UploadedCertificates]"
    assert f"uploaded certificates: {expected}" in refusal(second)
    for created in (first, second):
        module("join_credentials", "cp1", inventory, state="absent", token_id=created["token_id"])
    assert credentials() == set()
    assert not host("cp3").file("/etc/kubernetes").exists


def test_two_parallel_runs_with_a_reversed_inventory_build_one_cluster(cluster: Cluster) -> None:
    """The new control plane is first in the inventory. The new worker's host name has upper case letters."""
    before = authority("cp1")
    hosts = ("w2", "w1", "cp3", "cp2", "cp1", "lb1")
    inventories = [cluster.inventory(*hosts) for _run in range(2)]
    with ThreadPoolExecutor(2) as pool:
        runs = list(
            pool.map(
                lambda number: playbook(inventory=inventories[number], log=STATE / "logs" / f"at-once-{number}.log"),
                range(2),
            )
        )
    (waited,) = [run for run in map(succeed, runs) if "[OperationRunning]" in flat(run)]
    assert waited.changes == set()
    assert {authority(name) for name in ("cp1", "cp2", "cp3", "w1", "w2")} == {before}
    assert voters("cp1") == {"node1", "node10", "node100"}
    assert node_is_ready("node-of-w2")
    assert credentials() == set()
    again = succeed(playbook(inventory=cluster.inventory(*hosts)))
    assert set(again.changed.values()) == {0}
    nodes = {node["metadata"]["name"] for node in api().get("/api/v1/nodes")["items"]}
    assert nodes == {*NODE_NAMES.values(), "node-of-w2"}


def test_search_for_secrets_covers_all_kinds() -> None:
    expect_all_kinds_of_secrets(control_planes=2, certificate_keys=True)
