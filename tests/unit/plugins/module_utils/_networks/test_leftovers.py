# SPDX-License-Identifier: GPL-3.0-or-later
"""What remains of a cluster on a host is distinguished from everything else."""

from __future__ import annotations

import base64
import json
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import leftovers
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import cluster_id
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import authority
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

OURS, THEIRS = authority().pem, authority().pem


def id_of(pem: str) -> str:
    return cluster_id(x509.parse(pem).public_key_hash)


def rendered(ca: str) -> str:
    config = kubeconfig.Kubeconfig("https://192.0.2.10:6443", ca, "certificate", "key")
    return kubeconfig.render(cluster="lab", user="admin", config=config)


def test_network_interfaces_of_pod_networks_and_kube_proxy() -> None:
    others = ["lo", "eth0", "docker0", "cni-podman0", "br-0123", "wg0", "tunl0", "veth1"]
    ours = ["cali0123456789a", "cilium_host", "cni0", "flannel.1", "kube-bridge", "kube-ipvs0", "vxlan.calico"]
    assert leftovers.links([*others, *ours]) == ours


def test_cni_configurations_of_the_cluster() -> None:
    podman = json.dumps({"name": "podman", "plugins": [{"type": "bridge", "bridge": "cni-podman0"}]})
    files = {
        "10-bridge.conflist": "{}",
        "10-calico.conflist": "{}",
        "10-kuberouter.conflist": "{}",
        "calico-kubeconfig": "",
        "00-mesh.conf": json.dumps({"name": "mesh", "kubeconfig": "/etc/cni/net.d/mesh.d/mesh"}),
        "87-podman-bridge.conflist": podman,
        "100-crio-bridge.conflist": json.dumps({"name": "crio", "plugins": [{"type": "bridge", "bridge": "cni0"}]}),
        "README": "",
    }
    ours = ["00-mesh.conf", "10-bridge.conflist", "10-calico.conflist", "10-kuberouter.conflist", "calico-kubeconfig"]
    assert leftovers.cni_configurations(files) == ours
    assert leftovers.cni_networks([podman, "not JSON", "[]", "{}"]) == {"podman"}


def test_kubeconfig_has_the_ids_of_all_its_clusters() -> None:
    assert leftovers.ids_in(rendered(OURS)) == [id_of(OURS)]
    assert {*leftovers.ids_in(rendered(OURS) + rendered(THEIRS))} == {id_of(OURS), id_of(THEIRS)}
    assert leftovers.ids_in("") == []


def test_cluster_without_a_readable_ca_has_no_id() -> None:
    by_file = "clusters:\n- cluster:\n    certificate-authority: /ca.crt\n    server: https://192.0.2.1\n"
    assert leftovers.ids_in(rendered(OURS) + by_file) == [id_of(OURS), None]
    for broken in ("!", base64.b64encode(b"no certificate").decode(), base64.b64encode(b"\xff").decode(), "AAA"):
        text = f"clusters:\n- cluster:\n    certificate-authority-data: {broken}\n    server: https://192.0.2.1\n"
        assert leftovers.ids_in(text) == [None]


def test_kubeconfig_can_be_json() -> None:
    data = base64.b64encode(OURS.encode()).decode()
    text = json.dumps({"clusters": [{"cluster": {"certificate-authority-data": data, "server": "https://a"}}]})
    assert leftovers.ids_in(text) == [id_of(OURS)]


def test_pod_subnet_is_read_from_the_unit_of_the_bridge_network() -> None:
    unit = "[Service]\nExecStart=/usr/bin/python3 /opt/x.py --node a --endpoint b:1 --pod-subnet 10.244.0.0/16\n"
    assert leftovers.pod_subnets([unit]) == ["10.244.0.0/16"]
    assert leftovers.pod_subnets([""]) == []


def test_pod_subnets_are_read_from_all_components() -> None:
    unit = "[Service]\nExecStart=/opt/bridge.py --node-name w1 --pod-subnet 10.244.0.0/16 --interface eth0\n"
    manifest = "apiVersion: v1\n" + pod_with("--allocate-node-cidrs=true", "--cluster-cidr=10.200.0.0/16,fd00:10::/48")
    proxy = "apiVersion: kubeproxy.config.k8s.io/v1alpha1\nclusterCIDR: 10.200.0.0/16\n"
    assert leftovers.pod_subnets([unit, manifest, proxy]) == ["10.200.0.0/16", "10.244.0.0/16", "fd00:10::/48"]
    assert leftovers.pod_subnets(['clusterCIDR: ""\n', "kind: Pod\n"]) == []


def test_protocols_of_routes_to_pods() -> None:
    shown = """\
10.200.0.0/24 via 192.0.2.11 dev eth0
10.200.1.0/26 via 192.0.2.12 dev tunl0 proto bird onlink
blackhole 10.200.2.0/26 proto 80
10.200.3.0/24 proto bird
\tnexthop via 192.0.2.13 dev eth0 weight 1
10.200.4.0/24 dev cni0 proto kernel scope link src 10.200.4.1
"""
    assert leftovers.route_protocols(shown) == ["80", "bird", "boot"]
    assert leftovers.route_protocols("") == []


@pytest.mark.parametrize(("pod", "address"), [("three", "192.0.2.10/32"), ("ipv6", "2001:db8::10/128")])
def test_address_and_interface_of_kube_vip_are_read_from_its_manifest(pod: str, address: str) -> None:
    fixtures = Path(__file__).parents[3] / "fixtures" / "kube_vip"
    assert leftovers.kube_vip((fixtures / f"{pod}.pod").read_text()) == (address, "eth0")
    assert leftovers.kube_vip("") is None


def test_virtual_servers_of_ipvs() -> None:
    # The format of ip_vs_info_seq_show in net/netfilter/ipvs/ip_vs_ctl.c.
    shown = """\
IP Virtual Server version 1.2.1 (size=4096)
Prot LocalAddress:Port Scheduler Flags
  -> RemoteAddress:Port Forward Weight ActiveConn InActConn
TCP  0A600001:01BB rr
  -> C000020B:192B      Masq    1      0          0
UDP  0A60000A:0035 rr persistent 10800
TCP  [fd00:0000:0000:0000:0000:0000:0000:0001]:01BB rr
FWM  00000001 wlc
"""
    six = "TCP [fd00:0000:0000:0000:0000:0000:0000:0001]:443"
    assert leftovers.virtual_servers(shown) == ["TCP 10.96.0.1:443", "UDP 10.96.0.10:53", six]
    assert leftovers.virtual_servers("") == []


def test_file_of_another_program_stays_after_cilium_has_renamed_it():
    files = dict.fromkeys(
        ("05-cilium.conflist", "10-calico.conflist.cilium_bak", "87-podman.conflist.cilium_bak"), "{}"
    )
    assert leftovers.cni_configurations(files) == ["05-cilium.conflist", "10-calico.conflist.cilium_bak"]


def test_interfaces_of_other_programs_stay():
    assert leftovers.links(["calibre0", "cali0123456789a"]) == ["cali0123456789a"]
    theirs, calico, flannel = ('{"type": "bridge", "bridge": "cni0"}', '{"type": "calico"}', '{"type": "flannel"}')
    assert leftovers.foreign_bridges([calico], [theirs]) == {"cni0"}
    assert leftovers.foreign_bridges([flannel], [theirs]) == set()
