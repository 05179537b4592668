# SPDX-License-Identifier: GPL-3.0-or-later
"""Pod networks from upstream's manifests: traffic between nodes, policies, loss of a node, second run, reset."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest
from support import Run, api, cluster_id, eventually, host, lab, node_is_ready, playbook, succeed
from traffic import PODS, SERVICES, pod, service

pytestmark = pytest.mark.state("empty")

POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
ENFORCES = {"flannel": False, "kube-router": True}
CLIENT = "w3"


@pytest.fixture(scope="module")
def servers(build: Run) -> Iterator[dict[str, str]]:
    """The address of a Service by the node of its only pod."""
    kube = api()
    for name in ("cp1", "w1"):
        kube.create(PODS, pod(name, name, ["httpd", "-f", "-p", "8080", "-h", "/bin"], restart="Always"))
    kube.create(PODS, pod("client", CLIENT, ["sleep", "infinity"], restart="Always"))
    yield {name: kube.create(SERVICES, service(name))["spec"]["clusterIP"] for name in ("cp1", "w1")}


def reads(address: str) -> bool:
    """Whether the client reads from a Service."""
    fetch = f"wget -q -T 3 -O /dev/null http://{address}/busybox"
    command = f"kubectl --kubeconfig /etc/kubernetes/admin.conf exec client -- /bin/busybox {fetch}"
    return bool(host("cp1").run(command).rc == 0)


def test_pods_on_other_nodes_answer(servers: dict[str, str]) -> None:
    for name, address in servers.items():
        eventually(lambda address=address: reads(address), f"a pod on {CLIENT} reads from a pod on {name}")
        assert api().get(f"{PODS}/{name}")["status"]["podIP"].startswith("10.244.")


def test_policy_blocks_unless_the_network_ignores_it(
    network: str, build: Run, servers: dict[str, str], inventory: Path
) -> None:
    spec = {"podSelector": {"matchLabels": {"app": "w1"}}, "policyTypes": ["Ingress"]}
    api().create(POLICIES, {"metadata": {"name": "closed"}, "spec": spec})
    if ENFORCES[network]:
        eventually(lambda: not reads(servers["w1"]), "the policy blocks")
        assert reads(servers["cp1"])
    again = succeed(playbook(inventory=inventory))
    # The plan and the final health check both warn.
    assert again.output.partition("PLAY RECAP")[0].count("default/closed") == (0 if ENFORCES[network] else 2)
    assert ("ignores NetworkPolicy objects" in build.output) is not ENFORCES[network]
    assert reads(servers["w1"]) is not ENFORCES[network]
    api().delete(f"{POLICIES}/closed")
    eventually(lambda: reads(servers["w1"]), "without the policy, the pod answers again")


def test_pods_answer_after_their_node_lost_its_power(servers: dict[str, str]) -> None:
    lab("power-off", "w1")
    eventually(lambda: not node_is_ready("w1"), "w1 is not Ready")
    assert reads(servers["cp1"])
    lab("power-on", "w1")
    eventually(lambda: node_is_ready("w1") and reads(servers["w1"]), "the pod on w1 answers again")


def test_second_run_changes_nothing(servers: dict[str, str], inventory: Path) -> None:
    again = succeed(playbook(inventory=inventory))
    assert set(again.changed.values()) == {0}, again.changes


def test_reset_removes_the_network(network: str, servers: dict[str, str], inventory: Path) -> None:
    """The next network is built on these hosts."""
    succeed(playbook("-e", f"reset_confirm={cluster_id()}", inventory=inventory, book="playbooks/reset.yml"))
    look = "ls /etc/cni/net.d; ls /sys/class/net; ip route; iptables-save; iptables-legacy-save"
    for name in ("cp1", "w1", CLIENT):
        found = host(name).check_output(f"sh -c {shlex.quote(look)}")
        for trace in ("10.244.", "KUBE-", "FLANNEL", "cni0", "flannel", "kube-", "kuberouter"):
            assert trace not in found, (name, found)
