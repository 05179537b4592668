# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts get new certificates from the one with the key of etcd's CA, through a real etcd."""

import datetime
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.cluster import EtcdCluster
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._renewal import etcd_ca
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates

NOW = datetime.datetime.now(datetime.UTC)


class Hosts:
    """Two folders stand for the host with the CA's key, and for another one."""

    def __init__(self, local_etcd, authority, folder):
        self.etcd, self.authority, self.folder = local_etcd, authority, folder
        (folder / "signer").mkdir()
        authority.write(folder / "signer", "ca")

    def certificate(self, name, days, issuer=None):
        ends = NOW + datetime.timedelta(days=days)
        (issuer or self.authority).issue(name, address="127.0.0.1", not_after=ends).write(self.folder, name)
        return f"{self.folder}/{name}.crt"

    def sign(self):
        return etcd_ca.exchange(self.etcd.cluster().ask, [], pki.authority("ca", f"{self.folder}/signer"))

    def request(self, *paths):
        return etcd_ca.exchange(self.etcd.cluster().ask, paths, pki.authority("ca", str(self.folder)))


@pytest.fixture
def hosts(local_etcd, authority, tmp_path, monkeypatch):
    monkeypatch.setattr(etcd_ca, "SIGNING_SECONDS", 0.0)
    monkeypatch.setattr(etcd_ca, "WAITING_SECONDS", 0.0)
    local_etcd.begin(1)
    return Hosts(local_etcd, authority, tmp_path)


def test_etcd_accepts_the_new_certificate_with_the_present_key(hosts, monkeypatch):
    monkeypatch.setattr(etcd_ca, "SIGNING_SECONDS", 5.0)
    monkeypatch.setattr(etcd_ca, "WAITING_SECONDS", 30.0)
    path = hosts.certificate("client", 20)
    with ThreadPoolExecutor() as pool:
        pool.submit(hosts.sign)
        renewed = hosts.request(path)[path]
    assert (x509.parse(renewed).not_after - NOW).days >= 364
    (hosts.folder / "client.crt").write_text(renewed)
    context = etcd.client_context(f"{hosts.folder}/signer/ca.crt", path, f"{hosts.folder}/client.key")
    assert EtcdCluster([member.client_url for member in hosts.etcd.processes.values()], context).members()[0].healthy


def test_timers_that_do_not_meet_finish_in_their_next_run(hosts):
    path = hosts.certificate("client", 40)
    assert hosts.request(path) == {}
    hosts.sign()
    assert [*hosts.request(path)] == [path]


def test_only_a_valid_certificate_of_this_ca_is_signed_again(hosts):
    (hosts.folder / "damaged.crt").write_text("no certificate")
    paths = [
        hosts.certificate("valid", 20),
        hosts.certificate("expired", -1),
        hosts.certificate("foreign", 20, certificates.authority("etcd-ca")),
        f"{hosts.folder}/damaged.crt",
    ]
    hosts.request(*paths)
    hosts.sign()
    assert [*hosts.request(*paths)] == paths[:1]
