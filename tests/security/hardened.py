# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for the tests of the security profile. They read etcd and the hosts without the collection's code."""

from __future__ import annotations

import base64
import contextlib
import json
import re
import secrets
import time
from dataclasses import dataclass, field, replace
from pathlib import Path

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding
from kubelab import settings
from support import CONTROL_PLANES, INVENTORY, KUBECONFIG, api, host, playbook

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates, https_server

SECRETS = "/api/v1/namespaces/default/secrets"
KEYS = "/etc/kubernetes/kubeadm.ha/encryption/config.yaml"
MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml"
PKI = "/etc/kubernetes/pki/etcd"


@dataclass(frozen=True)
class Settings:
    """Variables for all runs. They are in a file, because arguments must have no secret."""

    folder: Path
    variables: dict
    inventory: Path = INVENTORY

    def run(self, book="site", *argv, env=None, **more):
        (self.folder / "variables.json").write_text(json.dumps({**self.variables, **more}))
        given = ("-vvvv", "--diff", "-e", f"@{self.folder / 'variables.json'}", *argv)
        return playbook(*given, book=f"playbooks/{book}.yml", env=env, inventory=self.inventory)

    def having(self, **more):
        return replace(self, variables={**self.variables, **more})


def own_server(name):
    """The API server of one control plane."""
    config = kubeconfig.parse(KUBECONFIG.read_text())
    return KubeApi(replace(config, server=f"https://{settings.HOSTS[name].address}:6443"), 10)


def plant(count):
    """Create Secrets, and return their values by name."""
    made = {f"planted-{secrets.token_hex(4)}": secrets.token_hex(12) for _number in range(count)}
    for name, value in made.items():
        api().create(SECRETS, {"metadata": {"name": name}, "stringData": {"value": value}})
    return made


def expect_readable(planted, servers=CONTROL_PLANES):
    """A request for one object reads etcd, and not the server's cache."""
    for name in servers:
        server = own_server(name)
        found = {one: base64.b64decode(server.get(f"{SECRETS}/{one}")["data"]["value"]).decode() for one in planted}
        assert found == planted, name


def stored(on="cp1"):
    """The raw values of all Secrets in etcd."""
    body = {"key": b64(b"/registry/secrets/"), "range_end": b64(b"/registry/secrets0")}
    files = f"--cacert {PKI}/ca.crt --cert {PKI}/healthcheck-client.crt --key {PKI}/healthcheck-client.key"
    answer = host(on).check_output(f"curl -sSf {files} -d '{json.dumps(body)}' https://127.0.0.1:2379/v3/kv/range")
    return [base64.b64decode(one["value"]) for one in json.loads(answer)["kvs"]]


def keys_in_etcd(on="cp1"):
    return {value.split(b":")[4].decode() if value.startswith(b"k8s:enc:") else "identity" for value in stored(on)}


def keys_of(name):
    return re.findall(r"- (?:name: )?(key\S+|identity)", host(name).check_output(f"grep -v 'secret:' {KEYS}"))


def expect_one_key(servers=CONTROL_PLANES):
    """Return the only key of etcd and of all API servers. It needs a Secret, and a new cluster has none."""
    (key,) = keys_in_etcd(servers[0])
    assert {name: keys_of(name) for name in servers} == {name: [key] for name in servers}
    return key


def flags(name, program="kube-apiserver"):
    words = host(name).check_output(f"ps -o args= -C {program}").split()
    return dict(word[2:].partition("=")[::2] for word in words if word.startswith("--"))


def expect_benchmark(control_plane, worker):
    """The scored checks of the CIS benchmark that a cluster of plain kubeadm fails."""
    server = flags(control_plane)
    assert {name: server.get(f"audit-log-{name}") for name in ("maxage", "maxbackup", "maxsize")} == {
        "maxage": "30",
        "maxbackup": "10",
        "maxsize": "100",
    }
    assert host(control_plane).file(server["audit-log-path"]).mode == 0o600
    assert server["kubelet-certificate-authority"] == "/etc/kubernetes/pki/ca.crt"
    assert server["service-account-extend-token-expiration"] == "false"
    for program in ("kube-apiserver", "kube-controller-manager", "kube-scheduler"):
        assert flags(control_plane, program)["profiling"] == "false"
    assert host(control_plane).check_output("stat -c '%a %U:%G' /var/lib/etcd") == "700 etcd:etcd"
    for name in (control_plane, worker):
        files = "/var/lib/kubelet/config.yaml /etc/systemd/system/kubelet.service.d/10-kubeadm.conf"
        assert host(name).check_output(f"stat -c %a {files}").split() == ["600", "600"]
        assert api().get(f"/api/v1/nodes/{name}/proxy/healthz") == {"text": "ok"}


def b64(data):
    return base64.b64encode(data).decode()


def _url_safe(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


@dataclass
class Issuer:
    """An issuer of OpenID Connect on this machine."""

    ca: certificates.Identity
    url: str = ""
    key: object = field(default_factory=certificates.rsa_key)

    def answer(self, request):
        if request.path == "/keys":
            modulus = _url_safe(self.key.public_key().public_numbers().n.to_bytes(256, "big"))
            return 200, {"keys": [{"kty": "RSA", "alg": "RS256", "use": "sig", "kid": "1", "n": modulus, "e": "AQAB"}]}
        algorithms = {"id_token_signing_alg_values_supported": ["RS256"]}
        return 200, {"issuer": self.url, "jwks_uri": f"{self.url}/keys", **algorithms}

    def token(self, **claims):
        claims = {"iss": self.url, "aud": "kubernetes", "exp": int(time.time()) + 600, **claims}
        signed = ".".join(_url_safe(json.dumps(one).encode()) for one in ({"alg": "RS256", "kid": "1"}, claims))
        return f"{signed}.{_url_safe(self.key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256()))}"


@contextlib.contextmanager
def with_issuer(folder):
    issuer = Issuer(certificates.authority("issuer"))
    with https_server.serve(issuer.answer, issuer.ca, folder, address=settings.CONTROLLER_ADDRESS) as server:
        issuer.url = server.url
        yield issuer
