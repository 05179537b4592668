# SPDX-License-Identifier: GPL-3.0-or-later
"""A real API server with its etcd on the loopback address, without nodes and controllers."""

import contextlib
import socket
import subprocess

from kubelab.artifacts.parts import parts
from kubelab.cache import Cache
from kubelab.settings import STATE, cache_directory
from release import RELEASE

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.kubeconfig import Kubeconfig


@contextlib.contextmanager
def running(folder):
    """Yield the client of an administrator."""
    certificate, key = _identity(folder)
    client_port, peer_port, api_port = _free_ports(3)
    etcd_url = f"http://127.0.0.1:{client_port}"
    etcd = RELEASE.programs / "etcd"
    if not etcd.exists():
        etcd = Cache(cache_directory(), STATE / "logs").get(parts(folder / "build.log")) / "root/usr/bin/etcd"
    of_etcd = {
        "data-dir": folder / "etcd",
        "listen-client-urls": etcd_url,
        "advertise-client-urls": etcd_url,
        "listen-peer-urls": f"http://127.0.0.1:{peer_port}",
    }
    of_api_server = {
        "etcd-servers": etcd_url,
        "bind-address": "127.0.0.1",
        "advertise-address": "192.0.2.1",
        "secure-port": api_port,
        "service-account-issuer": "https://example.com",
        **dict.fromkeys(("tls-cert-file", "client-ca-file", "service-account-key-file"), certificate),
        **dict.fromkeys(("tls-private-key-file", "service-account-signing-key-file"), key),
    }
    with (
        _process(etcd, of_etcd),
        _process(RELEASE.programs / "kube-apiserver", of_api_server, *RELEASE.without_insecure_port),
    ):
        pem = certificate.read_text()
        api = KubeApi(Kubeconfig(f"https://127.0.0.1:{api_port}", pem, pem, key.read_text()), 35)
        assert wait.until(lambda: api.get("/readyz") and api.get("/api/v1/namespaces/default"), 120)
        yield api


def _identity(folder):
    """One certificate serves as that of the CA, the server and the client."""
    certificate, key = folder / "all.crt", folder / "all.key"
    command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /O=system:masters/CN=admin"
    names = ["-addext", "subjectAltName=IP:127.0.0.1"]
    subprocess.run([*command.split(), *names, "-out", certificate, "-keyout", key], check=True, capture_output=True)
    return certificate, key


def _free_ports(count):
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _number in range(count)]
        return [server.getsockname()[1] for server in servers]


@contextlib.contextmanager
def _process(program, flags, *more):
    with subprocess.Popen([program, *(f"--{name}={value}" for name, value in flags.items()), *more]) as process:
        try:
            yield
        finally:
            process.kill()
