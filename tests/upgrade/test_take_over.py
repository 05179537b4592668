# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters that plain commands built are taken over. Then the ordinary playbooks upgrade them and renew certificates.

One cluster has stacked etcd, and packages as in kubeadm's installation guide. The other one has downloaded programs,
and etcd as a service of systemd with its own certificates, as kubespray installs it.
"""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from aging import age
from kubelab.settings import HOSTS
from plain_commands import commands_for
from release import older_release, upgrade_arguments, upgrade_target, variables
from support import STATE, Run, api, findings, host, lab, playbook, rewritten, succeed
from traffic import expect_service_across_nodes

pytestmark = pytest.mark.state("empty", older=True)

CONTROL_PLANE, *WORKERS = NODES = ("cp1", "w1", "w2")
ADDRESS = HOSTS[CONTROL_PLANE].address
ETCD_URL, ETCD_PKI = f"https://{ADDRESS}:2379", "/etc/ssl/etcd/ssl"

USE_PACKAGES = """
set -e
systemctl disable --quiet kubelet
rm -r /usr/local/bin/{kube*,crictl} /opt/cni/bin /etc/systemd/system/kubelet.service*
key=/etc/apt/keyrings/kubernetes-apt-keyring.asc list=/etc/apt/sources.list.d/kubernetes.list
curl -sSf --create-dirs -o $key ${REPOSITORY}Release.key
echo "deb [signed-by=$key] $REPOSITORY /" > $list
apt-get update -qq -o Dir::Etc::sourcelist=$list -o Dir::Etc::sourceparts=- --no-list-cleanup
apt-get install -qq -y -o Dpkg::Options::=--force-confold kubelet kubeadm kubectl </dev/null
apt-mark hold kubelet kubeadm kubectl
systemctl enable kubelet
"""

START_ETCD = f"""
set -e
mkdir -p {ETCD_PKI}
cd {ETCD_PKI}
openssl req -x509 -newkey rsa:2048 -noenc -days 3650 -subj /CN=etcd-ca -keyout ca-key.pem -out ca.pem
for name in member node; do
  openssl req -x509 -newkey rsa:2048 -noenc -days 3650 -subj /CN=etcd-$name -keyout $name-key.pem -out $name.pem \\
    -CA ca.pem -CAkey ca-key.pem -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:{ADDRESS}
done
cat > /etc/systemd/system/etcd.service <<UNIT
[Service]
Type=notify
Environment=ETCD_DATA_DIR=/var/lib/etcd ETCD_LISTEN_CLIENT_URLS={ETCD_URL} ETCD_ADVERTISE_CLIENT_URLS={ETCD_URL}
Environment=ETCD_CERT_FILE=$PWD/member.pem ETCD_KEY_FILE=$PWD/member-key.pem
Environment=ETCD_TRUSTED_CA_FILE=$PWD/ca.pem ETCD_CLIENT_CERT_AUTH=true
ExecStart=/usr/local/bin/etcd
UNIT
systemctl start etcd
"""

USE_ETCD = f"""
etcd:
  external:
    endpoints: [{ETCD_URL}]
    caFile: {ETCD_PKI}/ca.pem
    certFile: {ETCD_PKI}/node.pem
    keyFile: {ETCD_PKI}/node-key.pem"""

KINDS = {
    "packages": {"cluster_install_method": "packages"},
    "etcd_service": {
        "cluster_etcd_topology": "external",
        "cluster_etcd_endpoints": [ETCD_URL],
        "cluster_etcd_ca_file": f"{ETCD_PKI}/ca.pem",
        "cluster_etcd_certificate_file": f"{ETCD_PKI}/node.pem",
        "cluster_etcd_key_file": f"{ETCD_PKI}/node-key.pem",
    },
}
"""By kind of cluster, its variables."""


@dataclass(frozen=True)
class Cluster:
    """A cluster of plain commands, and the process ID of its service etcd: 0 if it has none."""

    inventory: Path
    etcd: str

    def run(self, book: str, *argv: str) -> Run:
        """Run a playbook twice. The second run changes nothing, and neither restarts the service etcd."""
        first, second = (
            succeed(playbook(*argv, inventory=self.inventory, book=book, seconds=2400)) for _run in range(2)
        )
        assert second.changes == set()
        assert etcd_process() == self.etcd
        return first


def etcd_process() -> str:
    return str(host(CONTROL_PLANE).check_output("systemctl show --property=MainPID --value etcd"))


def build(kind: str) -> None:
    bare = commands_for(older_release())
    bare.in_parallel(lambda name: bare.prepare(name, "stacked"), NODES)
    if kind == "packages":
        repository = variables()["cluster_package_repository"]
        bare.in_parallel(lambda name: bare.ssh(name, USE_PACKAGES, REPOSITORY=repository), NODES)
    else:
        copy = ["scp", "-F", STATE / "ssh_config", older_release().programs / "etcd", f"{CONTROL_PLANE}:/usr/local/bin"]
        subprocess.run(copy, check=True)
        bare.ssh(CONTROL_PLANE, START_ETCD)
    bare.start_nodes(NODES, ADDRESS, bare.STACKED if kind == "packages" else USE_ETCD)
    bare.ssh(CONTROL_PLANE, f"{bare.KUBECTL} wait --for=condition=Ready --timeout=3m --all pods -n kube-system")


@pytest.fixture(scope="module", params=KINDS)
def cluster(
    request: pytest.FixtureRequest, boot: Callable[..., None], tmp_path_factory: pytest.TempPathFactory
) -> Cluster:
    lab("down")  # each kind of cluster needs new hosts
    boot(*NODES)
    upgrade_target()
    build(request.param)
    stacked = request.param == "packages"
    etcd = older_release().etcd

    def describe(everything: dict[str, Any]) -> None:
        everything["vars"] |= KINDS[request.param] | {
            "cluster_control_plane_endpoint": f"{ADDRESS}:6443",
            "cluster_virtual_ip": "",
            "cluster_network": "none",
            "cluster_name": "kubernetes",
            "cluster_configuration": {"etcd": {"local": etcd}} if stacked and etcd else {},
        }
        everything["children"]["control_plane"]["hosts"] = {CONTROL_PLANE: None}
        del everything["children"]["load_balancers"]

    return Cluster(rewritten(tmp_path_factory.mktemp("inventory"), describe), etcd_process())


def test_takes_over_without_a_change_of_certificates_and_manifests(cluster: Cluster) -> None:
    # The kubelet ignores files that begin with a dot. The watch on etcd's data keeps two of them beside the manifest.
    checksums = "find /etc/kubernetes/pki /etc/kubernetes/manifests -type f ! -name '.etcd.*' | sort | xargs sha256sum"
    before = host(CONTROL_PLANE).check_output(checksums)
    assert f"did not create: {', '.join(NODES)}" in cluster.run("site.yml").output
    assert host(CONTROL_PLANE).check_output(checksums) == before
    health = succeed(playbook(inventory=cluster.inventory, book="playbooks/health.yml"))
    assert findings(health) == {"EncryptionIncomplete"}, health.output  # a takeover restarts nothing


def test_upgrades_with_both_workers_in_one_batch(cluster: Cluster) -> None:
    # An etcd outside of the inventory has backups of its own, so the user has to choose.
    choice = ["-e", "cluster_encryption=secretbox"] if cluster.etcd != "0" else []
    cluster.run("playbooks/upgrade.yml", *upgrade_arguments(), *choice, "-e", "upgrade_batch=100%")
    nodes = api().get("/api/v1/nodes")["items"]
    found = {node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes} | {api().get("/version")["gitVersion"]}
    assert found == {f"v{upgrade_target()}"}
    assert not any(node["spec"].get("unschedulable") for node in nodes)


def test_renews_certificates(cluster: Cluster) -> None:
    age(5, [CONTROL_PLANE], WORKERS)
    assert cluster.run("playbooks/certificates.yml", *upgrade_arguments(), "-e", "certificates_renew=true").changes
    site = succeed(playbook(*upgrade_arguments(), inventory=cluster.inventory))
    assert "[CertificateExpires]" not in site.output
    assert site.changes == set()
    expect_service_across_nodes(*WORKERS)
