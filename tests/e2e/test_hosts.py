# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the hosts after the build."""

from __future__ import annotations

import pytest
from kubelab.settings import HOSTS as LAB
from release import RELEASE, variables
from support import CONTROL_PLANES, NODES, WORKERS, api, host

pytestmark = pytest.mark.state("stacked", read_only=True)

KEYS = ("ca", "apiserver", "apiserver-kubelet-client", "front-proxy-ca", "front-proxy-client", "sa")
ETCD_KEYS = ("ca", "server", "peer", "healthcheck-client")
SYSCTLS = ("net.bridge.bridge-nf-call-iptables", "net.bridge.bridge-nf-call-ip6tables", "net.ipv4.ip_forward")
TABLES = ("iptables", "ip6tables", "arptables", "ebtables")
SERVICES = ("containerd", "kubelet", "bridge-network")


@pytest.mark.parametrize("name", NODES)
def test_node_has_its_settings_now_and_after_a_reboot(name: str) -> None:
    node = host(name)
    assert len(node.file("/proc/swaps").content_string.splitlines()) == 1
    assert node.check_output(f"sysctl --values {' '.join(SYSCTLS)}").split() == ["1"] * len(SYSCTLS)
    kept = node.file("/etc/sysctl.d/99-zz-kubeadm-ha.conf").content_string
    assert [setting for setting in SYSCTLS if f"{setting} = 1" not in kept] == []
    programs = node.check_output(f"readlink -f {' '.join(f'/etc/alternatives/{tool}' for tool in TABLES)}").split()
    assert len(programs) == len(TABLES)
    assert all(program.endswith((RELEASE.iptables, f"{RELEASE.iptables}-multi")) for program in programs)
    assert node.check_output(f"systemctl is-enabled {' '.join(SERVICES)}").split() == ["enabled"] * len(SERVICES)
    assert node.check_output(f"systemctl is-active {' '.join(SERVICES)}").split() == ["active"] * len(SERVICES)


@pytest.mark.parametrize("name", NODES)
def test_node_has_its_address_on_the_clusters_network(name: str) -> None:
    """Some lab hosts have a second network card. It has the default route, and the same address on all of them."""
    addresses = {entry["type"]: entry["address"] for entry in api().get(f"/api/v1/nodes/{name}")["status"]["addresses"]}
    assert addresses["InternalIP"] == LAB[name].address


@pytest.mark.parametrize("name", NODES)
def test_node_uses_the_configured_container_runtime(name: str) -> None:
    runtime = api().get(f"/api/v1/nodes/{name}")["status"]["nodeInfo"]["containerRuntimeVersion"]
    assert runtime.startswith("containerd://")
    assert RELEASE.socket("containerd") in host(name).file(RELEASE.socket_file).content_string
    if "cluster_crictl_version" in variables():
        assert host(name).run("crictl info").rc == 0


@pytest.mark.parametrize("name", CONTROL_PLANES)
def test_only_root_can_read_the_keys_of_a_control_plane(name: str) -> None:
    paths = [f"/etc/kubernetes/pki/{key}.key" for key in KEYS]
    paths += [f"/etc/kubernetes/pki/etcd/{key}.key" for key in ETCD_KEYS]
    paths += [f"/etc/kubernetes/{conf}.conf" for conf in ("admin", "controller-manager", "scheduler", "kubelet")]
    found = host(name).check_output(f"stat --format='%U %a %n' {' '.join(paths)}").splitlines()
    assert found == [f"root 600 {path}" for path in paths]


@pytest.mark.parametrize("name", CONTROL_PLANES)
def test_api_server_answers_on_each_control_plane(name: str) -> None:
    assert host(name).check_output("curl --silent --insecure https://127.0.0.1:6443/readyz") == "ok"


@pytest.mark.parametrize("name", WORKERS)
def test_worker_has_no_cluster_keys(name: str) -> None:
    assert host(name).run("find /etc/kubernetes -name '*.key'").stdout == ""
    assert not host(name).file("/etc/kubernetes/admin.conf").exists


@pytest.mark.parametrize("name", ["lb1", "lb2"])
def test_load_balancer_reports_every_control_plane_as_up(name: str) -> None:
    node = host(name)
    assert node.service("haproxy").is_enabled
    statistics = node.check_output(
        "python3 -c \"import socket; s = socket.socket(socket.AF_UNIX); s.connect('/run/haproxy/admin.sock'); "
        "s.sendall(b'show stat\\n'); print(s.makefile().read())\""
    )
    up = {
        line.split(",")[1] for line in statistics.splitlines() if line.startswith("kube_apiserver,") and ",UP," in line
    }
    assert set(CONTROL_PLANES) <= up
