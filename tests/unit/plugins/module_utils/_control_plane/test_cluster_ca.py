# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a host when the cluster has one or two CAs. A control plane signs certificates with the first CA.

The module cluster_ca writes these files.
"""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import cluster_ca, signing
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._node import static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import authority
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

OLD, NEW = authority(), authority()
KEY, NEXT_KEY = (str(pair.private) for pair in (pki.CLUSTER_CA, pki.NEXT_CA))
MANIFEST = constants.POD_MANIFESTS[1]
SIGNERS = ("cluster-signing-cert-file", "cluster-signing-kubelet-client-cert-file")
FLAGS = pod_with(*(f"--{name}={constants.CLUSTER_CA}" for name in (*SIGNERS, "root-ca-file")))
CONFIG = kubeconfig.render(cluster="c", user="u", config=kubeconfig.Kubeconfig("https://192.0.2.1:6443", OLD.pem))
WORKER = {constants.CLUSTER_CA: OLD.pem, constants.KUBELET_CONF: CONFIG}
CONTROL_PLANE = {
    **WORKER,
    constants.ADMIN_CONF: CONFIG,
    MANIFEST: FLAGS,
    KEY: OLD.key_pem,
    NEXT_KEY: NEW.key_pem,
}


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    """The files of a host by path."""
    files: dict[str, str] = {}
    monkeypatch.setattr(cluster_ca, "read_text", files.get)
    return files


def test_worker_trusts_all_cas(host: dict[str, str]) -> None:
    host.update(WORKER)
    files = cluster_ca.wanted(OLD.pem + NEW.pem)
    assert files.keys() == WORKER.keys()
    assert files[constants.CLUSTER_CA] == OLD.pem + NEW.pem
    assert kubeconfig.parse(files[constants.KUBELET_CONF]).ca == OLD.pem + NEW.pem


@pytest.mark.parametrize(("ca", "signer"), [([OLD, NEW], OLD), ([NEW, OLD], NEW), ([NEW], NEW)])
def test_control_plane_signs_with_the_first_ca(host: dict[str, str], ca: list, signer: object) -> None:
    host.update(CONTROL_PLANE)
    files = cluster_ca.wanted("".join(one.pem for one in ca))
    flags = static_pods.flags_of(files[MANIFEST])
    assert files[KEY] == signer.key_pem
    assert {files[flags[name]] for name in SIGNERS} == {signer.pem}  # the controller manager accepts only one
    assert flags["root-ca-file"] == constants.CLUSTER_CA


def test_host_that_trusts_them_needs_no_change(host: dict[str, str]) -> None:
    host.update(CONTROL_PLANE)
    host.update(cluster_ca.wanted(NEW.pem + OLD.pem))
    assert {path for path, text in cluster_ca.wanted(NEW.pem + OLD.pem).items() if text != host[path]} == set()


def test_missing_key_of_the_first_ca_is_an_error(host: dict[str, str]) -> None:
    host.update({**CONTROL_PLANE, NEXT_KEY: ""})
    with pytest.raises(Refusal) as refusal:
        cluster_ca.wanted(NEW.pem + OLD.pem)
    assert [problem.code for problem in refusal.value.problems] == ["MissingCAKey"]


def test_next_ca_needs_its_key(host: dict[str, str]) -> None:
    assert cluster_ca.next_ca() == ""
    host[pki.NEXT_CA.public] = NEW.pem
    assert cluster_ca.next_ca() == ""
    host[NEXT_KEY] = NEW.key_pem
    assert cluster_ca.next_ca() == NEW.pem


def test_damaged_ca_and_empty_cluster_info_are_no_error(host: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    """Each run that lists certificates reads them."""
    host[constants.CLUSTER_CA] = OLD.pem[:-40]
    api = SimpleNamespace(get=lambda _path: {"items": [{"metadata": {"name": "cp1"}}]}, find=lambda _path: {})
    monkeypatch.setattr(cluster_ca.kube_api, "local_admin", lambda _timeout: api)
    look = cluster_ca.look()
    assert (look["ca"], look["published"], look["nodes"]) == ("", "", ["cp1"])


def test_other_files_with_cas_of_clients_are_found(host: dict[str, str]) -> None:
    """A new CA must not sign certificates of clients before these files have it."""
    host.update(WORKER)
    host[constants.POD_MANIFESTS[0]] = pod_with("--client-ca-file=/etc/clients.crt")
    host[constants.KUBELET_CONFIGURATION] = f"authentication:\n  x509:\n    clientCAFile: {constants.CLUSTER_CA}\n"
    host["/etc/clients.crt"] = NEW.pem + OLD.pem
    hashes = [x509.parse(one.pem).public_key_hash for one in (NEW, OLD)]
    assert cluster_ca.look()["trusted"] == {constants.KUBELET_CONF: hashes[1:], "/etc/clients.crt": hashes}


@pytest.mark.parametrize(("ca", "changes"), [(OLD.pem, False), (NEW.pem + OLD.pem, True)])
def test_kubeconfigs_get_both_cas_while_there_are_two(monkeypatch: pytest.MonkeyPatch, ca: str, changes: bool) -> None:
    written: dict[str, bytes] = {}
    monkeypatch.setattr(signing, "read_text", {constants.CLUSTER_CA: ca, constants.ADMIN_CONF: CONFIG}.get)
    monkeypatch.setattr(signing, "write_atomic", lambda path, content, _mode: written.update({path: content}))
    monkeypatch.setattr(signing.certificates, "find", list)
    monkeypatch.setattr(signing, "configuration", str)
    kubeadm = SimpleNamespace(version=str, run=lambda _argv, config: config)
    signing.renew(kubeadm, {constants.ADMIN_CONF: "admin.conf"})  # type: ignore[arg-type]
    assert bool(written) is changes
    assert all(kubeconfig.parse(content.decode()).ca == ca for content in written.values())
