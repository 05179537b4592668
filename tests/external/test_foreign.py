# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with an etcd that the collection does not manage.

The tests start two members on one host with their own certificates. The client files are at custom paths. When the user
adds a member, the module api_server_etcd adds it to the API server's endpoints.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from kubelab.settings import HOSTS
from release import RELEASE
from support import INVENTORY, STATE, Run, host, lab, playbook, succeed, variables

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import endpoints as etcd_endpoints
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates

pytestmark = pytest.mark.state("empty")

CONTROL_PLANE, ETCD = MACHINES = ("w8", "w9")
KUBECONFIG = STATE / "foreign.kubeconfig"
FILES = {
    "cluster_etcd_ca_file": "/etc/etcd-client/ca.crt",
    "cluster_etcd_certificate_file": "/etc/etcd-client/client.crt",
    "cluster_etcd_key_file": "/etc/etcd-client/client.key",
}
PORTS = {"a": (2379, 2380), "b": (12379, 12380)}
ADDRESS = HOSTS[ETCD].address
FIRST, SECOND = (f"https://{ADDRESS}:{client}" for client, _peer in PORTS.values())


def put(name: str, path: str, content: str, mode: str = "644") -> None:
    host(name).check_output(f"install -D -m {mode} /dev/null {path} && printf %%s %s > {path}", content)


@pytest.fixture(scope="module")
def etcd() -> None:
    """Start an etcd cluster with two members on one host."""
    lab("up", *MACHINES)
    ca = certificates.authority("etcd CA")
    server, client = ca.issue("etcd", address=ADDRESS), ca.issue("kube-apiserver-etcd-client")
    for name, content in (("ca.crt", ca.pem), ("server.crt", server.pem), ("server.key", server.key_pem)):
        put(ETCD, f"/etc/etcd/{name}", content, "600")
    for path, content in zip(FILES.values(), (ca.pem, client.pem, client.key_pem)):
        put(CONTROL_PLANE, path, content, "600")
    # etcd from the release's image, because kubeadm refuses old versions.
    image, mounted = RELEASE.image("etcd"), "/run/etcd-image"
    host(ETCD).check_output(
        f"mkdir {mounted} && ctr --namespace k8s.io images mount {image} {mounted}"
        f" && cp {mounted}/usr/local/bin/etcd /usr/local/bin/ && ctr --namespace k8s.io images unmount --rm {mounted}"
    )
    cluster = ",".join(f"{name}=https://{ADDRESS}:{peer}" for name, (_client, peer) in PORTS.items())
    tls = "".join(
        f" --{prefix}cert-file=/etc/etcd/server.crt --{prefix}key-file=/etc/etcd/server.key"
        f" --{prefix}trusted-ca-file=/etc/etcd/ca.crt --{prefix}client-cert-auth"
        for prefix in ("", "peer-")
    )
    # The first member becomes ready only with the second. So only the second command waits.
    for name, wait in (("a", "--no-block"), ("b", "")):
        client_port, peer_port = PORTS[name]
        urls = {
            "listen-client": client_port,
            "advertise-client": client_port,
            "listen-peer": peer_port,
            "initial-advertise-peer": peer_port,
        }
        addresses = "".join(f" --{what}-urls=https://{ADDRESS}:{port}" for what, port in urls.items())
        host(ETCD).check_output(
            f"systemd-run {wait} --unit=etcd-{name} --service-type=notify --property=Restart=always"
            f" etcd --name={name} --data-dir=/var/lib/etcd/{name}"
            f" --initial-cluster={cluster}{addresses}{tls}"
        )


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("foreign")


def run(folder: Path, *argv: str, book: str = "site.yml", **changes: Any) -> Run:
    """Run a playbook for this cluster with changed variables."""
    merged = variables(INVENTORY) | {
        "ansible_user": "root",
        "ansible_ssh_common_args": f"-F {STATE / 'ssh_config'}",
        "cluster_kubeconfig_path": str(KUBECONFIG),
        "cluster_control_plane_endpoint": f"{HOSTS[CONTROL_PLANE].address}:6443",
        "cluster_virtual_ip": "",
        "cluster_etcd_topology": "external",
        "cluster_etcd_endpoints": [FIRST],
        **FILES,
        **changes,
    }
    inventory = {"all": {"vars": merged, "children": {"control_plane": {"hosts": {CONTROL_PLANE: {}}}}}}
    path = folder / "hosts.yml"
    path.write_text(yaml.safe_dump(inventory))
    return playbook(*argv, inventory=path, book=book)


@pytest.fixture(scope="module")
def built(etcd: None, folder: Path) -> Run:
    return succeed(run(folder, "--diff"))


def manifest() -> str:
    return host(CONTROL_PLANE).check_output("cat /etc/kubernetes/manifests/kube-apiserver.yaml")


def api() -> KubeApi:
    return KubeApi(kubeconfig.parse(KUBECONFIG.read_text()))


def test_refuses_unusable_endpoints_before_anything_changes(etcd: None, folder: Path) -> None:
    by_name, nowhere = f"https://{ETCD}:2379", f"https://{ADDRESS}:2390"
    wrong = run(folder, book="playbooks/plan.yml", cluster_etcd_endpoints=[FIRST, by_name, nowhere])
    output = " ".join(wrong.output.split())
    assert wrong.code != 0
    for text in (
        f"{CONTROL_PLANE}: etcd endpoint {by_name}: found a server certificate for {ADDRESS}, ",
        f"{CONTROL_PLANE}: etcd endpoint {nowhere}: found Connection refused, ",
        "[EtcdServerCertificate]",
        "[EtcdUnreachable]",
    ):
        assert text in output, wrong.output
    assert wrong.changes == set()


def test_cluster_uses_the_external_etcd(built: Run) -> None:
    assert "PRIVATE KEY" not in built.output
    conditions = api().get(f"/api/v1/nodes/{CONTROL_PLANE}")["status"]["conditions"]
    assert [entry["status"] for entry in conditions if entry["type"] == "Ready"] == ["True"]
    assert etcd_endpoints.of_manifest(manifest()) == [FIRST]
    assert not host(CONTROL_PLANE).file("/etc/kubernetes/manifests/etcd.yaml").exists
    assert not host(CONTROL_PLANE).file("/etc/kubernetes/pki/etcd").exists


def test_api_server_uses_an_added_member_and_nothing_else_changes(built: Run, folder: Path) -> None:
    before = manifest()
    updated = succeed(run(folder, "--diff", cluster_etcd_endpoints=[SECOND, FIRST]))
    assert updated.changes == {(CONTROL_PLANE, "Give the API server the current etcd endpoints")}
    assert manifest() == before.replace(f"--etcd-servers={FIRST}", f"--etcd-servers={SECOND},{FIRST}")
    running = host(CONTROL_PLANE).check_output("pgrep -a kube-apiserver").splitlines()
    assert len(running) == 1
    assert f"--etcd-servers={SECOND},{FIRST} " in running[0]
    kept = api().get("/api/v1/namespaces/kube-system/configmaps/kubeadm-config")["data"]["ClusterConfiguration"]
    assert etcd_endpoints.of_configuration(kept) == [SECOND, FIRST]
    # The order of endpoints does not matter.
    again = succeed(run(folder, book="playbooks/plan.yml", cluster_etcd_endpoints=[FIRST, SECOND]))
    assert "already joined" in again.output
    assert "update the etcd endpoints" not in again.output


@pytest.fixture(scope="module", autouse=True)
def delete_kubeconfig() -> Iterator[None]:
    yield
    KUBECONFIG.unlink(missing_ok=True)
