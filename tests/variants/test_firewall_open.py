# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster with ``cluster_firewall: open``: stock firewalld on its control plane, and ufw on its worker.

The module ``host_firewall`` opens and closes the ports.
The tests run in order, and each continues with the hosts as the last one left them.
"""

from __future__ import annotations

import json
import re
import socket
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from kubelab.settings import HOSTS
from release import has_coredns
from support import ROOT, Run, eventually, host, lab, playbook, succeed, two_nodes
from traffic import pod, service

pytestmark = pytest.mark.state("empty")

CONTROL_PLANE, WORKER = MACHINES = ("w6", "w7")
OPEN = ("-e", "cluster_firewall=open")
# The user has opened this NodePort before. Nobody needs the other port.
USERS_PORT, UNUSED_PORT = 30080, 9100
RUNTIME_PORT = "firewall-cmd --query-port=8080/tcp"
NEEDED = {CONTROL_PLANE: {6443, 2379, 2380, 10250, 32767}, WORKER: {10250, 32767}}
# The lab's package lists contain only the packages that clusters need.
INSTALL = "rm -r /var/lib/apt/lists/* && apt-get -qq update && apt-get -qq install --no-install-recommends"
SETUP = {
    CONTROL_PLANE: f"firewall-cmd --permanent --add-port={USERS_PORT}/tcp && firewall-cmd --add-port={USERS_PORT}/tcp"
    " && firewall-cmd --add-port=8080/tcp",
    WORKER: f"{INSTALL} ufw && ufw allow 22/tcp && ufw allow {USERS_PORT}/tcp && ufw --force enable",
}
RULES = {CONTROL_PLANE: "firewall-cmd --permanent --list-all-zones", WORKER: "ufw show added"}
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"

Play = Callable[..., Run]


@pytest.fixture(scope="module")
def stock(boot: Callable[..., None]) -> dict[str, str]:
    """The permanent rules of the hosts before the first run."""
    boot(*MACHINES)
    lab("imitate", "firewalld", CONTROL_PLANE)
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(lambda name: host(name).check_output(SETUP[name]), MACHINES))
    return rules()


@pytest.fixture(scope="module")
def play(stock: dict[str, str], tmp_path_factory: pytest.TempPathFactory) -> Play:
    folder = tmp_path_factory.mktemp("firewall")
    inventory = two_nodes(folder, CONTROL_PLANE, WORKER, inventory=ROOT / "inventories" / "lab")
    return lambda *argv, book="site.yml": playbook(*argv, inventory=inventory, book=book)


@pytest.fixture(scope="module")
def built(play: Play) -> Run:
    return succeed(play(*OPEN))


@pytest.fixture(scope="module")
def servers(built: Run) -> dict[str, tuple[str, str]]:
    """A pod with a web server on each node: its address, and that of its Service."""
    command = ["httpd", "-f", "-p", "8080", "-h", "/bin"]
    items = [one for name in MACHINES for one in (pod(name, name, command, "Always"), service(name))]
    objects = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    eventually(lambda: succeeds(CONTROL_PLANE, f"{KUBECTL} get serviceaccount default"), "pods can be created", 30)
    host(CONTROL_PLANE).check_output(f"echo %s | {KUBECTL} create --filename -", objects)
    kubectl("wait --for=condition=Ready pods --all --timeout=60s")
    return {
        name: (
            json.loads(kubectl(f"get pod {name} --output json"))["status"]["podIP"],
            json.loads(kubectl(f"get service {name} --output json"))["spec"]["clusterIP"],
        )
        for name in MACHINES
    }


def kubectl(arguments: str) -> str:
    return host(CONTROL_PLANE).check_output(f"{KUBECTL} {arguments}")


def succeeds(name: str, command: str) -> bool:
    return host(name).run(command).rc == 0


def rules() -> dict[str, str]:
    return {name: host(name).check_output(command) for name, command in RULES.items()}


def open_ports(name: str) -> set[int]:
    """The ports that accept or refuse connections from this machine."""

    def is_open(port: int) -> bool:
        try:
            socket.create_connection((HOSTS[name].address, port), timeout=2).close()
        except OSError as error:
            return isinstance(error, ConnectionRefusedError)
        return True

    ports = [*NEEDED[CONTROL_PLANE], USERS_PORT, UNUSED_PORT]
    with ThreadPoolExecutor(len(ports)) as pool:
        return {port for port, found in zip(ports, pool.map(is_open, ports)) if found}


def expect_traffic(servers: dict[str, tuple[str, str]]) -> None:
    # Without a rule, packets for a Service would leave the lab.
    marks = ["-s 10.244.0.0/16 ! -d 10.244.0.0/16 -j MASQUERADE", *(f"{one}:8080" for one, _rest in servers.values())]

    def has_rules(name: str) -> bool:
        saved = host(name).check_output("iptables-legacy-save -t nat; iptables-nft-save -t nat")
        return all(mark in saved for mark in marks)

    eventually(lambda: all(map(has_rules, MACHINES)), "both nodes have the rules for Services and pods", 75)
    for client, server in (MACHINES, MACHINES[::-1]):
        address, of_service = servers[server]
        in_pod = f"exec {client} -- /bin/busybox"
        for target in (f"{address}:8080", of_service):
            kubectl(f"{in_pod} wget -T 10 -q -O /dev/null http://{target}/busybox")
        from_node = f"import socket; socket.create_connection(('{address}', 8080), 10)"
        host(client).check_output("python3 -c %s", from_node)
        if has_coredns():
            assert re.search(
                r"\b10\.96\.0\.1\b", kubectl(f"{in_pod} nslookup -type=a kubernetes.default.svc.cluster.local")
            )


def test_new_hosts_are_refused_without_the_variable(play: Play, stock: dict[str, str]) -> None:
    run = play()
    assert run.code != 0
    for name, firewall, port in ((CONTROL_PLANE, "firewalld", 6443), (WORKER, "ufw", 10250)):
        assert re.search(rf"Error: {name}: {firewall}: found {port}/tcp.* \[Firewalld]", run.output), run.output
    assert not run.changes
    assert rules() == stock


def test_check_mode_shows_the_rules_and_adds_none(play: Play, stock: dict[str, str]) -> None:
    run = succeed(play(*OPEN, "--check", "--diff"))
    assert {(CONTROL_PLANE, "rules of firewalld"), (WORKER, "rules of ufw")} <= run.subjects
    assert rules() == stock
    assert [open_ports(name) for name in MACHINES] == [{USERS_PORT}] * 2


def test_build_opens_only_the_needed_ports(built: Run) -> None:
    assert "[Firewalld]" not in built.output
    assert {name: open_ports(name) for name in MACHINES} == {name: {*NEEDED[name], USERS_PORT} for name in MACHINES}
    assert succeeds(CONTROL_PLANE, RUNTIME_PORT)


def test_pods_services_and_dns_answer(servers: dict[str, tuple[str, str]]) -> None:
    expect_traffic(servers)


def test_rules_survive_a_reload(servers: dict[str, tuple[str, str]]) -> None:
    """The reload of firewalld 1.3 also empties iptables. kube-proxy and the service bridge-network fill it again."""
    host(CONTROL_PLANE).check_output("firewall-cmd --reload && firewall-cmd --add-port=8080/tcp")
    host(WORKER).check_output("ufw reload")
    assert {name: open_ports(name) for name in MACHINES} == {name: {*NEEDED[name], USERS_PORT} for name in MACHINES}
    expect_traffic(servers)


def test_second_run_has_no_task_for_firewalls(built: Run, play: Play) -> None:
    def tasks(run: Run) -> set[str]:
        return {line["on"] for line in run.tasks if "Open the ports that the host needs" in line["task"]}

    again = succeed(play(*OPEN))
    assert not again.changes
    assert (tasks(built), tasks(again)) == ({*MACHINES}, set())
    assert "[Firewalld]" not in again.output


def test_reset_closes_what_the_run_has_opened(built: Run, play: Play, stock: dict[str, str]) -> None:
    plan = succeed(play(book="playbooks/plan.yml")).output
    cluster_id = re.findall(r", cluster ([0-9a-f]{12})", plan)[0]
    succeed(play("-e", json.dumps({"reset_confirm": cluster_id}), book="playbooks/reset.yml"))
    assert rules() == stock
    assert [open_ports(name) for name in MACHINES] == [{USERS_PORT}] * 2
    assert succeeds(CONTROL_PLANE, RUNTIME_PORT)
