# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host reads from logs, manifests and name servers."""

from __future__ import annotations

import json
import socket
import threading
import time
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._facts import facts
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import components, logs, network, probes
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client, kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._node import static_pods
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import https_server
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

MANIFEST = """\
metadata:
  labels:
    component: etcd
  name: etcd
spec:
  containers:
  - name: etcd
    volumeMounts:
    - mountPath: /var/lib/etcd
      name: etcd-data
  volumes:
  - hostPath:
      path: /disk2/etcd
      type: DirectoryOrCreate
    name: etcd-data
"""


@pytest.mark.parametrize(
    ("log", "line"),
    [
        ("Error: unknown flag: --address\nUsage:\n  kube-scheduler [flags]\n", "Error: unknown flag: --address"),
        ("E0102 03:04:05.6  1 a.go:7] early\npanic: invalid database\n\ngoroutine 1", "panic: invalid database"),
        ("E0102 03:04:05.6  1 a.go:7] no such host\nI0102 03:04:06.6  1 a.go:9] stopping", "no such host"),
        ("one\ntwo\n\n", "two"),
        ("", ""),
    ],
)
def test_decisive_line_of_a_log(log, line):
    assert logs.decisive(log) == line


@pytest.mark.parametrize(
    ("line", "damaged"),
    [
        ('{"level":"panic","msg":"failed to open database","error":"invalid database"}', True),
        ('{"level":"fatal","msg":"cannot read WAL","error":"walpb: crc mismatch"}', True),
        ('{"level":"panic","msg":"failed to open database","error":"permission denied"}', False),
        ('{"level":"warn","msg":"slow request","key":"invalid database"}', False),
    ],
)
def test_only_unreadable_data_count_as_damaged(tmp_path, line, damaged):
    (tmp_path / "kube-system_etcd-cp1_a/etcd").mkdir(parents=True)
    (tmp_path / "kube-system_etcd-cp1_a/etcd/3.log").write_text(line)
    assert facts.is_damaged(str(tmp_path)) is damaged


@pytest.mark.parametrize(
    ("path", "on_host"),
    [("/var/lib/etcd", "/disk2/etcd"), ("/var/lib/etcd/a", "/disk2/etcd/a"), ("/var/lib/etcd2", "/var/lib/etcd2")],
)
def test_folder_of_a_volume_on_the_host(path, on_host):
    assert static_pods.host_path_of(MANIFEST, path) == on_host


def test_only_copies_that_the_kubelet_reads_are_strays(tmp_path):
    for name in ("etcd.yaml", "etcd.yaml.bak", ".etcd.yaml.swp"):
        (tmp_path / name).write_text(MANIFEST)
    (tmp_path / "own.yaml").write_text(MANIFEST.replace("  name: etcd\n", "  name: etcd-of-the-shop\n", 1))
    (tmp_path / "backups").mkdir()
    (tmp_path / "all.tar").write_bytes(bytes(range(256)))
    assert static_pods.strays(str(tmp_path)) == {f"{tmp_path}/etcd.yaml.bak": "etcd"}


@pytest.mark.parametrize(("code", "error"), [(0, ""), (2, "the answer SERVFAIL"), (3, "the answer NXDOMAIN")])
def test_only_a_good_answer_of_dns_counts(code, error):
    def serve():
        for _attempt in range(3 if code else 1):
            query, client = server.recvfrom(512)
            server.sendto(query[:2] + bytes([0x81, 0x80 | code]) + query[4:], client)

    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        threading.Thread(target=serve, daemon=True).start()
        assert probes.lookup("127.0.0.1", "kubernetes.default", 30, server.getsockname()[1]) == error


@pytest.mark.parametrize(("outage", "timeout", "is_probed"), [(1, 30, True), (600, 1, False)])
def test_probes_outlast_a_short_time_without_a_ready_api_server(ca, tmp_path, monkeypatch, outage, timeout, is_probed):
    def answer(request):
        service = {"spec": {"clusterIP": "127.0.0.1", "ports": [{"port": int(server.url.rpartition(":")[2])}]}}
        return (200, service) if request.path.endswith("/services/kubernetes") else (404, {})

    node, end = ca.issue("system:node:w1"), time.monotonic() + outage
    with https_server.serve(answer, ca, tmp_path, cuts=lambda: time.monotonic() < end) as server:
        api = client.KubeApi(kubeconfig.Kubeconfig(server.url, ca.pem, node.pem, node.key_pem), timeout)
        monkeypatch.setattr(probes, "read_text", lambda _path: "a file")
        monkeypatch.setattr(probes, "as_kubelet", lambda _timeout: api)
        sent, unprobed = probes.send(timeout)
    assert (sent.get(probes.SERVICE) == {"127.0.0.1": ""}, not unprobed) == (is_probed, is_probed), unprobed


def test_name_server_and_domain_of_the_kubelet():
    configuration = "clusterDNS:\n- 10.98.0.10\nclusterDomain: shop.internal\n"
    assert probes.cluster_dns(configuration) == ("10.98.0.10", "kubernetes.default.svc.shop.internal")


def test_old_lease_of_a_component_without_an_election_is_no_fault(tmp_path, monkeypatch):
    (tmp_path / "scheduler").write_text(pod_with("--leader-elect=false"))
    monkeypatch.setattr(components.constants, "POD_MANIFESTS", [str(tmp_path / n) for n in ("a", "b", "scheduler")])
    monkeypatch.setattr(components, "_RENEWAL_SECONDS", 0)
    lease = {"spec": {"holderIdentity": "cp1", "renewTime": "2020-01-01T00:00:00Z", "leaseDurationSeconds": 15}}
    assert components.without_leader(SimpleNamespace(find=lambda _path: lease)) == ["kube-controller-manager"]


@pytest.mark.parametrize(
    ("plugins", "maps"),
    [
        ([{"type": "bridge"}], False),
        ([{"type": "flannel"}, {"type": "portmap"}], False),
        ([{"type": "flannel"}, {"type": "portmap", "capabilities": {"portMappings": True}}], True),
        ([{"type": "cilium-cni"}], True),
        ("damaged", True),
    ],
)
def test_host_ports_need_the_capability_in_the_first_configuration(tmp_path, plugins, maps):
    (tmp_path / "10-first.conflist").write_text(json.dumps({"plugins": plugins}))
    (tmp_path / "99-loopback.conf").write_text('{"type": "loopback"}')
    assert network.maps_ports(str(tmp_path)) == maps


def test_mounts_are_read_as_people_write_them_and_patches_name_theirs(tmp_path, monkeypatch):
    manifest = tmp_path / "manifest"
    mounts = "    - mountPath: /a\n      name: a\n    - name: b\n      mountPath: '/b' # ours\n# - mountPath: /c\n"
    manifest.write_text(f"{pod_with()}    volumeMounts:\n{mounts}")
    monkeypatch.setattr(facts.constants, "POD_MANIFESTS", [str(manifest)])
    monkeypatch.setattr(facts.patches, "_documents", lambda *_: [{"volumeMounts": [{"mountPath": "/b"}]}])
    found = facts.control_plane()
    assert (found["mounts"], found["patched"]) == ({"kube-apiserver": ["/a", "/b"]}, {"kube-apiserver": ["/b"]})
