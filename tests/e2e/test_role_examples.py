# SPDX-License-Identifier: GPL-3.0-or-later
"""The examples in the READMEs of the roles that work on a running cluster. The last test destroys its quorum."""

import subprocess

import examples
import pytest
from release import RELEASE
from support import answers, api, cluster_id, destroy_member, eventually, host, playbook, rewritten, succeed

pytestmark = pytest.mark.state("stacked")

PUBLIC_KEY = "age1wp53e5kn2efmfdz4eyffshcna9f2vgq7avcgwxzlg0qfjny2pulqq7k3xa"
SNAPSHOT = "/srv/snapshots/kubernetes-0123456789ab-20261120T200000Z.tar.age"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """It has the inventory, and what the examples store on the controller."""
    folder = rewritten(tmp_path_factory.mktemp("examples"), lambda everything: None)
    subprocess.run(["age-keygen", "--output", folder / "key.txt"], check=True)
    return folder


def run_example(role, folder):
    replacements = {
        SNAPSHOT: max(folder.glob(".snapshots/*.tar.age"), default=""),
        "/srv/snapshots": folder / ".snapshots",
        PUBLIC_KEY: subprocess.check_output(["age-keygen", "-y", folder / "key.txt"], text=True).strip(),
        "~/": f"{folder}/",
        "192.0.2.": "10.210.0.",
        "1.36.6": RELEASE.version,
        "0123456789ab": f'"{cluster_id()}"',
        "3f8a6c01d2e4": f'"{cluster_id()}"',
    }
    book = folder / f"{role}.yml"
    book.write_text(examples.blocks(f"roles/{role}/README.md", replacements)[-1])
    # No search for secrets, because it is the purpose of open_snapshot to write them.
    return succeed(playbook(inventory=folder / "hosts.yml", book=str(book), searched=False))


@pytest.fixture(scope="module")
def snapshot(folder):
    run_example("snapshot", folder)
    assert len([*folder.glob(".snapshots/*.tar.age")]) == 1


def test_certificates_are_listed(folder):
    run = run_example("certificates", folder)
    assert "apiserver" in run.output
    assert run.changes == set()


def test_verification_writes_a_kubeconfig(folder):
    run_example("cluster_verify", folder)
    assert "client-key-data" in (folder / ".kube/ha-cluster").read_text()


def test_maintenance_of_etcd_reaches_it(folder):
    run = run_example("etcd_maintenance", folder)
    assert "kubeadm.ha.etcd_maintenance" in {task["module"] for task in run.tasks}


def test_snapshot_opens(folder, snapshot):
    run_example("open_snapshot", folder)
    key = "/etc/kubernetes/pki/ca.key"
    assert host("cp1").run(f"cmp {key} /root/opened{key}").rc == 0


def test_restore_of_the_snapshot_is_rehearsed(folder, snapshot):
    run = run_example("rehearse_restore", folder)
    assert "kubeadm.ha.rehearse_restore" in {task["module"] for task in run.tasks}


def test_key_for_secrets_is_rotated(folder):
    configuration = "cat /etc/kubernetes/kubeadm.ha/encryption/config.yaml | sha256sum"
    before = host("cp1").check_output(configuration)
    run_example("encryption", folder)
    assert host("cp1").check_output(configuration) != before


def test_reset_and_restore_of_etcd(folder):
    api().create("/api/v1/namespaces/default/configmaps", {"metadata": {"name": "kept"}})
    run_example("reset", folder)
    assert not host("cp3").file("/etc/kubernetes/manifests/etcd.yaml").exists
    destroy_member("cp2")
    run_example("etcd_restore", folder)
    eventually(answers, "the API answers")
    assert api().get("/api/v1/namespaces/default/configmaps/kept")
