# SPDX-License-Identifier: GPL-3.0-or-later
"""The health report names the faults of the real Calico, Cilium and kube-vip, and its advice repairs them."""

import re

import pytest
from kubelab import stack
from support import CONTROL_PLANES, NODES, api, eventually, findings, host, playbook, succeed, wait_until_ready
from traffic import PODS, expect_service_across_nodes, pod

PARTS = set(stack.chosen())
CALICO = "/apis/crd.projectcalico.org/v1"
VIRTUAL_IP = "10.210.0.10"

pytestmark = [
    pytest.mark.state("stacked", older=True),
    pytest.mark.skipif(not PARTS & {"calico", "cilium"}, reason="needs STACK with calico or cilium"),
]
with_calico = pytest.mark.skipif("calico" not in PARTS, reason="needs STACK with calico")


def health(*argv):
    return playbook(*argv, book="playbooks/health.yml")


def printed(run, label):
    return re.findall(rf"(?m)^ *{label}: (.*)", run.output)


def kubectl(arguments):
    return host("cp1").check_output(f"kubectl --kubeconfig /etc/kubernetes/admin.conf {arguments}")


def create_stuck_pod(name, node):
    api().create(PODS, pod(name, node, ["sleep", "86400"]))
    events = f"/api/v1/events?fieldSelector=involvedObject.name%3D{name},reason%3DFailedCreatePodSandBox"
    eventually(lambda: api().get(events)["items"], f"{name} gets no network")


def expect_running(name):
    eventually(lambda: api().get(f"{PODS}/{name}")["status"]["phase"] == "Running", f"{name} runs")


def test_working_cluster_has_no_finding():
    expect_service_across_nodes("w1", "w2")
    report = succeed(health("-e", "health_probe_pods=true"))
    assert findings(report) == set(), printed(report, "Warning")


def test_closed_tunnel_port_is_the_only_error():
    port = 4789 if "calico" in PARTS else 8472
    # The report does not read this table. So it knows as little as of a security group.
    rule = f"PREROUTING --table raw --protocol udp --dport {port} --jump DROP"
    host("w1").check_output(f"iptables --wait --insert {rule}")
    try:
        report = health()
    finally:
        host("w1").check_output(f"iptables --wait --delete {rule}")
    (error,) = printed(report, "Error")
    assert re.match(rf"w1: tunnel .* {port}/udp .*\[NetworkTunnel]", error)
    assert any("[PodNetwork]" in line for line in printed(report, "Effect"))
    assert report.code != 0


@with_calico
def test_refused_token_and_missing_node_name_are_named_and_the_advice_repairs_them():
    kubeconfig, node_name = "/etc/cni/net.d/calico-kubeconfig", "/var/lib/calico/nodename"
    host("w1").check_output(f"sed -i 's/token: .*/token: a-revoked-token/' {kubeconfig}")
    host("w2").check_output(f"rm {node_name}")
    create_stuck_pod("refused", "w1")
    create_stuck_pod("nameless", "w2")
    report = health()
    for arguments in re.findall(r"`kubectl (.* delete pod .*)`", "\n".join(printed(report, "Error"))):
        kubectl(arguments)
    token, name = printed(report, "Error")
    assert token.startswith(f"w1: {kubeconfig}: found a token that the API refuses")
    assert name.startswith(f"w2: {node_name}: found no such file")
    assert len(printed(report, "Effect")) == 2
    assert "a-revoked-token" not in report.output + str(report.tasks)
    expect_running("refused")
    expect_running("nameless")
    wait_until_ready()


@with_calico
def test_pool_without_a_free_address_is_not_the_fault_of_the_node():
    reservation = {"apiVersion": "crd.projectcalico.org/v1", "kind": "IPReservation", "metadata": {"name": "all"}}
    api().create(f"{CALICO}/ipreservations", {**reservation, "spec": {"reservedCIDRs": ["10.244.0.0/16"]}})
    try:
        create_stuck_pod("late", "w1")
        report = health()
    finally:
        api().delete(f"{CALICO}/ipreservations/all")
    (error,) = printed(report, "Error")
    assert "[NetworkPoolFull]. Add an IPPool" in error
    expect_running("late")


@with_calico
def test_disabled_pool_is_not_called_a_closed_port():
    patch = """patch ippool default-ipv4-ippool --type merge --patch '{"spec": {"disabled": %s}}'"""

    def has_routes(name):
        return "via" in host(name).check_output("ip route show dev vxlan.calico; true")

    kubectl(patch % "true")
    try:
        eventually(lambda: not any(map(has_routes, NODES)), "the tunnels have no routes")
        report = health()
    finally:
        kubectl(patch % "false")
    assert "each IPPool for pods is disabled (default-ipv4-ippool)" in printed(report, "Error")[0], report.output
    assert "4789" not in report.output
    eventually(lambda: all(map(has_routes, NODES)), "the tunnels have their routes")


@with_calico
def test_mode_of_a_running_cluster_does_not_change():
    refused = playbook("-e", "cluster_calico_mode=bgp")
    assert (refused.code, refused.changes) == (2, set())
    assert "[FixedSetting]. Set it to vxlan." in "".join(refused.failures)


@with_calico
def test_address_of_the_wrong_network_card_is_the_only_error():
    def publish(address):
        kubectl(f"annotate --overwrite node w2 projectcalico.org/IPv4Address={address}/24")
        show = f"(bridge fdb show dev vxlan.calico; ip -details link show vxlan.calico) | grep -w {address}"
        eventually(lambda: all(host(name).run(show).rc == 0 for name in NODES), f"all tunnels use {address}")

    # calico-node would correct the annotation within a minute.
    host("w2").check_output("pkill -STOP -f '^calico-node -monitor-addresses'")
    try:
        publish("10.0.2.15")
        report = health()
    finally:
        publish("10.210.0.32")
        host("w2").check_output("pkill -CONT -f '^calico-node -monitor-addresses'")
    (error,) = printed(report, "Error")
    assert re.match(r"w2: .* found 10.0.2.15, .* expected 10.210.0.32, .*\[NetworkAddress]", error)


@pytest.mark.skipif(stack.KUBE_VIP not in PARTS, reason="needs STACK with kube-vip")
def test_stale_holder_of_the_virtual_ip_is_named_and_the_advice_repairs_it():
    def holders():
        return {name for name in CONTROL_PLANES if host(name).check_output(f"ip address show to {VIRTUAL_IP}")}

    before = holders()
    stale = min({"cp1", "cp3"} - before)
    host(stale).check_output(f"ip address add {VIRTUAL_IP}/32 dev host0")
    (error,) = printed(health(), "Error")
    assert error.startswith(f"{stale}: virtual IP {VIRTUAL_IP}: ")
    host(stale).check_output(re.search("`(.*)`", error)[1])
    assert holders() == before
