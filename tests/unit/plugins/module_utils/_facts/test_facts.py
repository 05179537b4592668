# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a host: its files, its node, the endpoint and etcd."""

from __future__ import annotations

import contextlib
import datetime
import os
import socket
import threading
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, https_json, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import cluster_facts, facts, network_facts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node, pod_logs
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import pod_network
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import https_server
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import VALID_FROM, Identity, authority
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.observations import observation

VERSION = versions.parse("1.20.2")


@pytest.mark.parametrize(
    ("endpoint", "parts"),
    [
        ("192.0.2.10:6443", ("192.0.2.10", 6443)),
        ("lb.example.com:443", ("lb.example.com", 443)),
        ("[2001:db8::1]:6443", ("2001:db8::1", 6443)),
    ],
)
def test_endpoint_has_a_host_and_a_port(endpoint: str, parts: tuple[str, int]) -> None:
    assert https_json.split_endpoint(endpoint) == parts


@pytest.mark.parametrize(
    "endpoint", ["", "lb", "lb:", ":6443", "lb:0", "lb:65536", "lb:-1", "lb:x", "::1:6443", "[]:1"]
)
def test_endpoint_in_another_format_is_an_error(endpoint: str) -> None:
    with pytest.raises(ValueError, match="host:port|brackets"):
        https_json.split_endpoint(endpoint)


@given(st.text())
def test_any_endpoint_is_read_or_an_error(text: str) -> None:
    try:
        host, port = https_json.split_endpoint(text)
    except ValueError:
        return
    assert host
    assert 0 < port < 65536


def node(labels: dict[str, str] | None = None, ready: str | None = "True", **status: Any) -> dict[str, Any]:
    """A Node object of the API server."""
    conditions = [{"type": "MemoryPressure", "status": "False"}]
    conditions += [{"type": "Ready", "status": ready}] if ready else []
    return {
        "metadata": {"name": "cp1", "labels": labels or {}},
        "spec": {"podCIDR": "10.244.0.0/24"},
        "status": {
            "addresses": [{"type": "Hostname", "address": "cp1"}, {"type": "InternalIP", "address": "192.0.2.11"}],
            "conditions": conditions,
            "nodeInfo": {"kubeletVersion": "v1.20.2"},
            **status,
        },
    }


@pytest.mark.parametrize(("ready", "expected"), [("True", True), ("False", False), ("Unknown", False), (None, False)])
def test_node_is_ready_only_if_its_condition_is_true(ready: str | None, expected: bool) -> None:
    assert kube_api.describe_node(node(ready=ready))["ready"] is expected


@pytest.mark.parametrize(
    ("label", "expected"),
    [
        ("node-role.kubernetes.io/control-plane", True),
        ("node-role.kubernetes.io/master", True),
        ("node-role.kubernetes.io/worker", False),
    ],
)
def test_control_plane_has_one_of_two_labels(label: str, expected: bool) -> None:
    assert kube_api.describe_node(node({label: ""}))["control_plane"] is expected


def test_node_has_address_version_and_pod_subnet() -> None:
    found = kube_api.describe_node(node())
    assert (found["address"], found["kubelet"], found["pod_cidr"]) == ("192.0.2.11", "v1.20.2", "10.244.0.0/24")


def test_new_node_without_a_status_is_not_ready() -> None:
    assert kube_api.describe_node({"metadata": {"name": "cp1"}}) == {
        "ready": False,
        "control_plane": False,
        "address": None,
        "kubelet": None,
        "runtime": None,
        "pod_cidr": None,
        "drained": False,
    }


class Api:
    """An API server with these objects."""

    def __init__(self, *paths: str) -> None:
        self._paths = paths

    def find(self, path: str) -> dict[str, Any] | None:
        return {"kind": "ConfigMap"} if path in self._paths else None


@pytest.mark.parametrize(("version", "name"), [("1.20.2", "kubelet-config-1.20"), ("1.33.4", "kubelet-config")])
def test_finished_phases_of_kubeadm_init_are_found_by_their_objects(version: str, name: str) -> None:
    maps = "/api/v1/namespaces/kube-system/configmaps"
    api = Api(f"{maps}/kubeadm-config", f"{maps}/{name}", "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy")
    assert cluster_facts.finished_phases(api, versions.parse(version)) == [  # type: ignore[arg-type]
        "upload-config/kubeadm",
        "upload-config/kubelet",
        "addon/kube-proxy",
    ]


@pytest.fixture
def empty_host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A host without files of kubeadm. Their paths are in a folder of the test."""
    moved = {name: str(tmp_path / name.strip("/").replace("/", "_")) for name in own_node._KUBEADM_FILES}
    monkeypatch.setattr(own_node, "_KUBEADM_FILES", tuple(moved.values()))
    monkeypatch.setattr(facts.time, "sleep", lambda _seconds: None)
    monkeypatch.setattr(facts.static_pods, "processes", lambda _name: [])  # because this machine may run a lab
    monkeypatch.setattr(constants, "CLUSTER_CA", moved[constants.CLUSTER_CA])
    pairs = [pki.Pair(moved[pair.public], moved[str(pair.private)], pair.authority) for pair in pki.ALL]
    monkeypatch.setattr(pki, "ALL", pairs)
    monkeypatch.setattr(constants, "KUBELET_CONF", moved[constants.KUBELET_CONF])
    return tmp_path


def collect(endpoint: str) -> dict[str, Any]:
    return facts.collect(endpoint=endpoint, version=VERSION, timeout=2)


def unused_endpoint() -> str:
    return https_server.unused_url().removeprefix("https://")


@pytest.mark.usefixtures("empty_host")
def test_empty_host_has_an_empty_state() -> None:
    found = collect(unused_endpoint())
    look = observation({"node_name": "cp1", **found})
    assert look == build.Observation("cp1", "127.0.0.1", found["package_manager"], endpoint_addresses=("127.0.0.1",))


def test_ca_is_identified_by_its_discovery_hash(empty_host: Path, ca: Identity) -> None:
    Path(constants.CLUSTER_CA).write_text(ca.pem, encoding="ascii")
    found = collect(unused_endpoint())
    assert found["ca"].startswith("sha256:")
    assert found["kubeadm_files"] == [constants.CLUSTER_CA]
    assert found["problems"] == []


@pytest.mark.parametrize("content", ["", "-----BEGIN CERTIFICATE-----\nMIIB"])
@pytest.mark.usefixtures("empty_host")
def test_damaged_ca_is_a_problem(content: str) -> None:
    Path(constants.CLUSTER_CA).write_text(content, encoding="ascii")
    found = collect(unused_endpoint())
    assert found["ca"] is None
    assert [problem[0] for problem in found["problems"]] == [constants.CLUSTER_CA]
    assert found["kubeadm_files"] == [constants.CLUSTER_CA]


def moved(empty_host: Path, path: str) -> Path:
    return empty_host / path.strip("/").replace("/", "_")


def write_pair(empty_host: Path, pair: pki.Pair, identity: Identity, key: Identity | None = None) -> None:
    moved(empty_host, pair.public).write_text(identity.pem, encoding="ascii")
    moved(empty_host, str(pair.private)).write_text((key or identity).key_pem, encoding="ascii")


def test_valid_certificates_are_identified_by_their_public_keys(empty_host: Path, ca: Identity) -> None:
    write_pair(empty_host, pki.CLUSTER_CA, ca)
    write_pair(empty_host, pki.LEAVES[0], ca.issue("kube-apiserver"))
    found = collect(unused_endpoint())
    assert found["problems"] == []
    assert len(found["public_keys"]) == 4
    assert len(set(found["public_keys"].values())) == 2
    assert "PRIVATE" not in str(found)


def test_each_invalid_file_is_a_problem(empty_host: Path, ca: Identity) -> None:
    ended = authority(not_after=VALID_FROM + datetime.timedelta(days=1))
    write_pair(empty_host, pki.CLUSTER_CA, ca, key=authority())
    write_pair(empty_host, pki.FRONT_PROXY_CA, ended)
    moved(empty_host, pki.LEAVES[0].public).write_text(ca.pem[:200], encoding="ascii")
    moved(empty_host, str(pki.LEAVES[0].private)).mkdir()
    os.symlink("/nowhere", moved(empty_host, pki.SERVICE_ACCOUNTS.public))
    found = {
        subject: (code, action) for subject, _found, _expected, action, code in collect(unused_endpoint())["problems"]
    }
    expected = {
        str(pki.CLUSTER_CA.private): "KeyMismatch",
        pki.FRONT_PROXY_CA.public: "CertificateExpired",
        pki.LEAVES[0].public: "DamagedFile",
        str(pki.LEAVES[0].private): "UnreadableFile",
        pki.SERVICE_ACCOUNTS.public: "UnreadableFile",
    }
    assert {path: code for path, (code, _action) in found.items()} == {
        str(moved(empty_host, path)): code for path, code in expected.items()
    }
    assert all(action.endswith(".") for _code, action in found.values())


def test_file_that_is_just_being_written_is_read_again(
    empty_host: Path, monkeypatch: pytest.MonkeyPatch, ca: Identity
) -> None:
    Path(constants.CLUSTER_CA).write_text("", encoding="ascii")
    monkeypatch.setattr(
        facts.time, "sleep", lambda _seconds: Path(constants.CLUSTER_CA).write_text(ca.pem, encoding="ascii")
    )
    found = collect(unused_endpoint())
    assert found["problems"] == []
    assert found["ca"]


def test_kubelet_certificate_with_the_key_of_another_is_a_problem(
    empty_host: Path, monkeypatch: pytest.MonkeyPatch, ca: Identity
) -> None:
    path = empty_host / "kubelet.pem"
    monkeypatch.setattr(constants, "KUBELET_CERTIFICATE", str(path))
    leaf = ca.issue("system:node:cp1")
    path.write_text(leaf.pem + leaf.key_pem, encoding="ascii")
    assert collect(unused_endpoint())["problems"] == []
    path.write_text(leaf.pem + ca.key_pem, encoding="ascii")
    ((subject, *_rest),) = collect(unused_endpoint())["problems"]
    assert subject == str(path)


@pytest.mark.usefixtures("empty_host")
def test_kubelet_with_a_signed_certificate_has_run() -> None:
    Path(constants.KUBELET_CONF).write_text("client-certificate-data: x\n", encoding="ascii")
    assert not collect(unused_endpoint())["has_run"]
    text = "users:\n- user:\n    client-certificate: /var/lib/kubelet/pki/kubelet-client-current.pem\n"
    Path(constants.KUBELET_CONF).write_text(text, encoding="ascii")
    assert collect(unused_endpoint())["has_run"]


@pytest.mark.usefixtures("empty_host")
def test_cluster_of_a_kubelet_is_known_from_its_kubeconfig(ca: Identity) -> None:
    config = kubeconfig.Kubeconfig("https://192.0.2.1:6443", ca.pem)
    text = kubeconfig.render(cluster="other", user="system:node:w1", config=config)
    Path(constants.KUBELET_CONF).write_text(text, encoding="ascii")
    assert collect(unused_endpoint())["ca"] == x509.parse(ca.pem).public_key_hash
    Path(constants.KUBELET_CONF).write_text(text[:40], encoding="ascii")
    assert collect(unused_endpoint())["ca"] is None


def test_flags_that_an_interrupted_upgrade_has_removed_from_the_file_are_not_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(constants, "KUBELET", str(tmp_path))
    running = [(os.getpid(), {"pod-infra-container-image": "pause:3.10"})]
    monkeypatch.setattr(facts.static_pods, "processes", lambda _name: running)
    file = tmp_path / "kubeadm-flags.env"
    file.write_text('KUBELET_KUBEADM_ARGS=""\n')
    os.utime(file, (0, 0))
    assert facts.kubelet()["names"] == ["pod-infra-container-image"]
    os.utime(file, (2**32, 2**32))
    assert "names" not in facts.kubelet()


@pytest.mark.parametrize(
    ("name", "node"), [("system:node:cp1", "cp1"), ("kubernetes-admin", None), (None, None)], ids=str
)
def test_name_of_the_node_is_read_from_the_kubelet_certificate(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, ca: Identity, name: str | None, node: str | None
) -> None:
    monkeypatch.setattr(constants, "KUBELET_CERTIFICATE", str(tmp_path / "kubelet.pem"))
    assert own_node.identity() is None
    (tmp_path / "kubelet.pem").write_text(ca.issue(name).pem, encoding="ascii")
    assert own_node.identity() == node


@pytest.mark.usefixtures("empty_host")
def test_broken_link_counts_as_a_file() -> None:
    os.symlink("/nowhere", constants.KUBELET_CONF)
    assert collect(unused_endpoint())["kubeadm_files"] == [constants.KUBELET_CONF]


@pytest.mark.usefixtures("empty_host")
def test_endpoint_with_an_api_server_answers(ca: Identity, tmp_path: Path) -> None:
    with https_server.serve(lambda _request: (403, {"kind": "Status"}), ca, tmp_path) as running:
        found = collect(running.url.removeprefix("https://"))
    assert found["endpoint"] == {"answers": True, "ca": None, "error": None}


@pytest.mark.parametrize("endpoint", ["no-such-host.invalid:6443", "lb..example.com:6443"])
@pytest.mark.usefixtures("empty_host")
def test_endpoint_with_an_unknown_name_has_an_error(endpoint: str) -> None:
    found = collect(endpoint)["endpoint"]
    assert (found["answers"], found["ca"]) == (False, None)
    assert found["error"]


@pytest.mark.usefixtures("empty_host")
def test_endpoint_that_refuses_connections_has_no_error() -> None:
    assert collect(unused_endpoint())["endpoint"] == {"answers": False, "ca": None, "error": None}


@pytest.mark.usefixtures("empty_host")
def test_endpoint_that_closes_connections_has_no_error() -> None:
    """A load balancer without servers does this."""
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def close_all() -> None:
            with contextlib.suppress(OSError):
                while True:
                    listener.accept()[0].close()

        threading.Thread(target=close_all, daemon=True).start()
        found = collect(f"127.0.0.1:{listener.getsockname()[1]}")
        listener.shutdown(socket.SHUT_RDWR)
    assert found["endpoint"] == {"answers": False, "ca": None, "error": None}


@pytest.mark.usefixtures("empty_host")
def test_endpoint_without_an_answer_has_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    def never(*_arguments: object, **_options: object) -> None:
        raise socket.timeout("timed out")

    monkeypatch.setattr(socket, "create_connection", never)
    assert collect("192.0.2.10:6443")["endpoint"]["error"] == "no answer within 2 s"


def test_etcd_without_client_certificates_does_not_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_arguments: object) -> None:
        raise RequestFailed("connection refused")

    monkeypatch.setattr(cluster_facts.etcd, "local_context", lambda: None)
    monkeypatch.setattr(cluster_facts.etcd, "call", refuse)
    silent = {"answers": False, "members": [], "cluster_id": "", "leader": False, "keys": None}
    assert own_node.etcd_state(1) == {**silent, "error": "connection refused"}


MANIFEST = """\
apiVersion: v1
kind: Pod
spec:
  containers:
  - command:
    - etcd
    - --data-dir=/srv/etcd
    - --initial-cluster=etcd1=https://10.0.0.1:2380,etcd2=https://10.0.0.2:2380
    - --initial-cluster-state=new
"""


def test_files_of_etcd_are_read_while_it_does_not_answer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("ETCD_MANIFEST", "SERVICE_MANAGER"):
        monkeypatch.setattr(constants, name, str(tmp_path / name))
    monkeypatch.setattr(constants, "KUBERNETES", str(tmp_path))
    monkeypatch.setattr(facts.pki, "ETCD_IN_THE_MAKING", str(tmp_path / "making"))
    searched = ("began_alone", "without_log", "log_cut", "damaged", "process", "service_manager", "ca_in_the_making")
    assert facts.etcd_files(str(tmp_path)) == {
        "flags": {},
        "restore": {},
        "snapshots": [],
        "folder": "",
        "patched": [],
        "kubernetes": "",
        "data": None,
        "unprotected": False,
        **dict.fromkeys(searched, False),
    }
    (tmp_path / "ETCD_MANIFEST").write_text(MANIFEST.replace("/srv/etcd", str(tmp_path)), encoding="utf-8")
    (tmp_path / "SERVICE_MANAGER").touch()
    (tmp_path / "making").mkdir()
    (tmp_path / "member" / "wal").mkdir(parents=True)
    found = facts.etcd_files("/elsewhere")  # the manifest has another data folder
    assert found["flags"] == {
        "data-dir": str(tmp_path),
        "initial-cluster": "etcd1=https://10.0.0.1:2380,etcd2=https://10.0.0.2:2380",
        "initial-cluster-state": "new",
    }
    assert found["data"] == {"cluster_id": "", "member_id": "", "formed": False, "initial_cluster": ""}
    assert (found["service_manager"], found["ca_in_the_making"]) == (True, True)


def test_data_is_searched_only_if_etcd_does_not_answer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(facts.etcd_data, "began_alone", lambda folder: folder == str(tmp_path))
    assert facts.etcd_files(str(tmp_path), silent=True)["began_alone"]
    assert not facts.etcd_files(str(tmp_path))["began_alone"]


def test_database_without_a_log_is_recognized(tmp_path: Path) -> None:
    """etcd leaves this state if its data is lost and it cannot join the other members."""
    (tmp_path / "member" / "snap").mkdir(parents=True)
    assert facts.etcd_files(str(tmp_path), silent=True)["without_log"]
    assert not facts.etcd_files(str(tmp_path))["without_log"]
    (tmp_path / "member" / "wal").mkdir()
    assert facts.etcd_files(str(tmp_path), silent=True)["without_log"]
    (tmp_path / "member" / "wal" / "0000000000000000-0000000000000000.wal").touch()
    assert not facts.etcd_files(str(tmp_path), silent=True)["without_log"]


def test_lost_log_entries_are_recognized_by_the_last_message_of_etcd(tmp_path: Path) -> None:
    panic = "panic: tocommit(851) is out of range [lastIndex(12)]. Was the raft log corrupted, truncated, or lost?"
    folder = tmp_path / "kube-system_etcd-cp3_7044" / "etcd"
    folder.mkdir(parents=True)
    assert not facts.log_is_cut(str(tmp_path))
    for number, said in enumerate((f"{panic}\n", "a start\n")):
        (folder / f"{number}.log").write_text(f"{'x' * 100_000}\n{said}", encoding="utf-8")
        os.utime(folder / f"{number}.log", (number, number))
    assert facts.log_is_cut(str(tmp_path))
    (folder / "2.log").write_text("one more start\n", encoding="utf-8")
    assert not facts.log_is_cut(str(tmp_path))


def test_message_of_a_pod_that_has_just_restarted_is_from_its_last_attempt(tmp_path: Path) -> None:
    folder = tmp_path / "kube-system_etcd-cp3_7044" / "etcd"
    folder.mkdir(parents=True)
    for number, text in enumerate(("unknown flag\n", "")):
        (folder / f"{number}.log").write_text(text, encoding="utf-8")
        os.utime(folder / f"{number}.log", (number, number))
    assert pod_logs.last_message("etcd", str(tmp_path)) == "unknown flag"


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        (["flag provided but not defined: -x", "Usage:", "  etcd [flags]", ""], "flag provided but not defined: -x"),
        (['invalid value "x" for flag -y: parse error', "Usage:", ""], 'invalid value "x" for flag -y: parse error'),
        (["started", "ended", " "], "ended"),
        (["started", "panic: no map", "", "goroutine 9 [running]:", *["\tserver.go:19 +0x8c"] * 80], "panic: no map"),
    ],
)
def test_message_of_a_pod_is_not_its_usage_or_an_empty_line(tmp_path, lines, message):
    folder = tmp_path / "kube-system_etcd-cp3_7044" / "etcd"
    folder.mkdir(parents=True)
    (folder / "0.log").write_text("".join(f"2020-01-01T00:00:00Z stderr F {line}\n" for line in lines))
    assert pod_logs.last_message("etcd", str(tmp_path)) == message


def test_addresses_of_servers_are_read_from_haproxys_configuration() -> None:
    configuration = """
backend api_servers
    default-server check check-ssl verify none
    server cp1 10.0.0.1:6443
    server cp2 [fd00::2]:6443 disabled
    # server cp9 10.0.0.9:6443
"""
    assert facts.back_ends(configuration) == ["10.0.0.1", "fd00::2"]
    assert facts.back_ends("") == []


def test_files_of_etcd_can_be_in_another_folder(tmp_path: Path) -> None:
    (tmp_path / "member").mkdir()
    assert f"{tmp_path}/member" in own_node.kubeadm_files(str(tmp_path))
    assert f"{tmp_path}/member" not in own_node.kubeadm_files()


class FakeApi:
    """An API server with these ConfigMaps."""

    def __init__(self, **data: Any) -> None:
        self._objects = {
            constants.KUBEADM_CONFIG: data.get("kubeadm"),
            constants.NETWORK_RECORD: data.get("record"),
            f"{constants.CONFIG_MAPS}/kubeadm-ha-network-change": None,
            f"{constants.CONFIG_MAPS}/kubeadm-ha-cilium-values": None,
        }

    def find(self, path: str) -> dict[str, Any] | None:
        if path.endswith("/daemonsets/calico-node"):
            return {
                "metadata": {},
                "spec": {"template": {"spec": {"containers": [{"image": "example.com:5000/calico/node:v3.31.7"}]}}},
            }
        if path.endswith(("adminnetworkpolicies", "/clusterroles/calico-node")):
            return None
        found = self._objects[path]
        return None if found is None else {"data": found}

    def each(self, path):
        assert "/daemonsets?" in path
        return iter(())

    def get(self, path: str) -> dict[str, Any]:
        if path.endswith("/ippools"):
            of_pods = {"cidr": "10.244.0.0/16", "ipipMode": "Never", "vxlanMode": "CrossSubnet"}
            pools = {"pods": of_pods, "services": {"cidr": "192.0.2.0/24", "allowedUses": ["LoadBalancer"]}}
            return {"items": [{"metadata": {"name": name}, "spec": spec} for name, spec in pools.items()]}
        assert path == "/apis/networking.k8s.io/v1/networkpolicies"
        return {"items": [{"metadata": {"namespace": "shop", "name": "deny-all"}}]}


CONFIGURATION = """\
apiServer:
  extraArgs:
    podSubnet: a value that is none
etcd:
  local: {}
networking:
  dnsDomain: cluster.local
  podSubnet: 10.244.0.0/16,fd00:1::/48
  serviceSubnet: "10.96.0.0/12"
"""


EXTERNAL = """\
apiServer:
  extraArgs:
    endpoints: none
etcd:
  external:
    caFile: /etc/kubernetes/pki/etcd/ca.crt
    certFile: /etc/kubernetes/pki/apiserver-etcd-client.crt
    endpoints:
    - https://10.0.0.1:2379
    - "https://[fd00::2]:2379"
    keyFile: /etc/kubernetes/pki/apiserver-etcd-client.key
networking:
  dnsDomain: cluster.local
"""


def test_cluster_configuration_is_read_from_kubeadms_config_map() -> None:
    for kubeadm, kept in ((None, ""), ({}, ""), ({"ClusterConfiguration": CONFIGURATION}, CONFIGURATION)):
        assert own_node.cluster_configuration(FakeApi(kubeadm=kubeadm)) == kept  # type: ignore[arg-type]


@pytest.mark.parametrize("ready", [True, False])
def test_missing_permissions_are_reported_only_by_a_ready_api_server(
    tmp_path: Path, ca: Identity, monkeypatch: pytest.MonkeyPatch, ready: bool
) -> None:
    """While it starts, an API server denies all requests that need a role binding."""
    answers = {"/readyz": (200 if ready else 500, "ok")}
    with https_server.serve(lambda request: answers.get(request.path, (403, {})), ca, tmp_path) as server:
        admin = ca.issue("kubernetes-admin")
        config = kubeconfig.Kubeconfig(server.url, ca.pem, admin.pem, admin.key_pem)
        monkeypatch.setattr(kube_api, "local_admin", lambda timeout: kube_api.KubeApi(config, timeout))
        found = cluster_facts.api_state(VERSION)
    assert (found["answers"], found["forbids"]) == (False, ready)


def test_subnets_are_read_from_the_cluster_configuration() -> None:
    assert cluster_facts.cluster_subnets(CONFIGURATION) == {
        constants.POD_SUBNET: "10.244.0.0/16,fd00:1::/48",
        constants.SERVICE_SUBNET: "10.96.0.0/12",
    }
    assert cluster_facts.cluster_subnets("networking: {}\n") == cluster_facts.cluster_subnets("") == {}


def test_etcd_endpoints_are_read_from_the_cluster_configuration() -> None:
    assert cluster_facts.cluster_etcd(CONFIGURATION.replace("local: {}", "local:\n    dataDir: /var/lib/etcd")) == {
        "topology": "stacked",
        "endpoints": [],
        "files": {},
    }
    assert cluster_facts.cluster_etcd(EXTERNAL) == {
        "topology": "external",
        "endpoints": ["https://10.0.0.1:2379", "https://[fd00::2]:2379"],
        "files": {
            "caFile": "/etc/kubernetes/pki/etcd/ca.crt",
            "certFile": "/etc/kubernetes/pki/apiserver-etcd-client.crt",
            "keyFile": "/etc/kubernetes/pki/apiserver-etcd-client.key",
        },
    }
    assert cluster_facts.cluster_etcd("networking: {}\n") == cluster_facts.cluster_etcd("") == {}


def test_pod_network_is_read_from_its_record() -> None:
    kept = pod_network.record("flannel", [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "net"}}])
    found = network_facts.cluster_network(FakeApi(record=kept["data"]))  # type: ignore[arg-type]
    assert found == {"network": "flannel", "objects": ["Namespace net"], "ignored_policies": ["shop/deny-all"]}
    assert pod_network.check_record("flannel", ["Namespace net"], found) == ([], [])
    for record in (None, {}):
        assert network_facts.cluster_network(FakeApi(record=record)) == {}  # type: ignore[arg-type]
    found = network_facts.cluster_network(FakeApi(record={"network": "calico"}))  # type: ignore[arg-type]
    assert found == {
        "network": "calico",
        "objects": [],
        "release": "v3.31.7",
        "paused": False,
        "admin_policies": [],
        "rules": [],
        "calico_mode": "",
        "pool_modes": ["vxlan"],
    }
