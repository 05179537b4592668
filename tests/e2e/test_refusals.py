# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan reports all contradictions between hosts and inventory at once, before anything changes."""

from __future__ import annotations

import datetime
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID
from release import RELEASE
from support import Run, host, lab, listing, playbook, rewritten

pytestmark = pytest.mark.state("stacked")

PLANTED = ("w5", "w6")
Inventory = dict[str, Any]


def new_key() -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


def authority(days: int = 1) -> str:
    """A CA certificate of another cluster, which expires in this number of days."""
    key = new_key()
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "kubernetes")])
    now = datetime.datetime.now(datetime.timezone.utc)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(days=10))
        .not_valid_after(now + datetime.timedelta(days=days))
        .sign(key, hashes.SHA256())
    )
    return certificate.public_bytes(serialization.Encoding.PEM).decode()


def plant(name: str, path: str, content: str) -> None:
    """Write a file to a host, such as one of another cluster or one that a full disk truncated."""
    host(name).check_output(f"mkdir -p $(dirname {path}) && printf %%s %s > {path}", content)


@pytest.fixture(scope="module")
def planted() -> Iterator[None]:
    """Two more hosts. One has the CA of another cluster, and the other has unusable certificates.

    One of these is truncated, one does not match its key, and one has expired.
    """
    lab("up", *PLANTED)
    foreign, torn = PLANTED
    plant(foreign, "/etc/kubernetes/pki/ca.crt", authority())
    plant(torn, "/etc/kubernetes/pki/ca.crt", authority()[:200])
    plant(torn, "/etc/kubernetes/pki/front-proxy-ca.crt", authority())
    key = new_key().private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()
    )
    plant(torn, "/etc/kubernetes/pki/front-proxy-ca.key", key.decode())
    plant(torn, "/etc/kubernetes/pki/etcd/ca.crt", authority(days=-1))
    yield
    for name in PLANTED:
        host(name).check_output("rm -r /etc/kubernetes")


def plan(folder: Path, *argv: str, change: Callable[[Inventory], object]) -> Run:
    """Run the plan with a changed lab inventory."""
    return playbook(*argv, inventory=rewritten(folder, change), book="playbooks/plan.yml")


def flat(run: Run) -> str:
    """The output without the line breaks and doubled quotes that Ansible adds."""
    return " ".join(run.output.replace("''", "'").split())


def test_reports_all_contradictions_between_hosts_at_once(planted: None, tmp_path: Path) -> None:
    before = {name: listing(name) for name in PLANTED}

    def change(everything: Inventory) -> None:
        workers = everything["children"]["workers"]["hosts"]
        workers["w1"] = {"cluster_node_name": "renamed"}
        workers["w2"] = {"cluster_node_address": "10.210.0.21"}
        workers.update(dict.fromkeys(PLANTED))

    run = plan(tmp_path, change=change)
    output = flat(run)
    assert run.code != 0
    assert "Nothing was changed." in output
    for text in (
        "cluster: certificate authority: found sha256:",
        "expected the same CA on all hosts [ForeignCluster].",
        "w6: /etc/kubernetes/pki/ca.crt: found ",
        "expected a complete file",
        "w6: /etc/kubernetes/pki/front-proxy-ca.key: found another key, ",
        "w6: /etc/kubernetes/pki/etcd/ca.crt: found a CA that expired on ",
        "w5: /etc/kubernetes/pki/ca.crt: found the CA sha256:",
        "w1: node name: found w1, in the kubelet's certificate, expected renamed [FixedSetting].",
        "w2: address: found 10.210.0.21, also on cp1, expected a different one for each host [DuplicateHost].",
        "cp1: address: found 10.210.0.21, also on w2,",
    ):
        assert text in output, run.output
    assert run.changes == set()
    assert {name: listing(name) for name in PLANTED} == before


def test_reports_all_contradictions_with_the_cluster_at_once(tmp_path: Path) -> None:
    def change(everything: Inventory) -> None:
        groups = everything["children"]
        groups["workers"]["hosts"]["cp3"] = groups["control_plane"]["hosts"].pop("cp3")
        groups["control_plane"]["hosts"]["w2"] = groups["workers"]["hosts"].pop("w2")
        del groups["control_plane"]["hosts"]["cp2"]

    other = RELEASE.other_patch
    run = plan(tmp_path, f"--extra-vars=cluster_kubernetes_version={other}", change=change)
    output = flat(run)
    assert run.code != 0
    for text in (
        "cp3: role: found a control plane, expected the role of the group workers [FixedSetting].",
        "w2: role: found a worker, ",
        f"cluster: cluster_kubernetes_version: found v{other}, expected {RELEASE.tag}, as on the control planes",
        "Warning: cluster: control planes: found 2, ",
        "Warning: cluster: nodes: found cp2",
    ):
        assert text in output, run.output
    assert run.changes == set()


def test_running_programs_check_new_flags(tmp_path: Path) -> None:
    def change(everything: Inventory) -> None:
        everything["vars"]["cluster_configuration"] = {
            "apiServer": {"extraArgs": {"event-tttl": "2h"}},
            "scheduler": {"extraArgs": {"kube-api-qps": "many"}},
        }
        everything["vars"]["cluster_name"] = "another"

    run = plan(tmp_path, change=change)
    assert run.code != 0
    for text in (
        "cluster: cluster_configuration: apiServer.extraArgs: found unknown flag: --event-tttl, expected ",
        "cluster: cluster_configuration: scheduler.extraArgs: found invalid argument ",
        "Warning: cluster: cluster_configuration: clusterName: found another, expected ",
    ):
        assert text in flat(run), run.output
    assert run.changes == set()
