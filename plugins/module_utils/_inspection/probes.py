# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send requests that show whether the network of a cluster works. They need no pod of their own."""

from __future__ import annotations

import re
import socket
import struct
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor

from .._common import constants, repeated, wait, yaml_text
from .._common.files import read_text
from .._common.https_json import Document, NoAnswer, RequestFailed, split_endpoint
from .._common.problems import Problem
from .._kubernetes import client as kube_api
from .._kubernetes import kubeconfig

SERVICE, DNS, POD, PROXY = "service", "dns", "pod", "proxy"
WRONG_ANSWER = "the answer"

_ATTEMPTS = 3  # a packet can get lost, or go to a pod that has just ended
_PODS = 3
_DNS_SERVICES = ("kube-dns", "coredns")  # of kubeadm, and of kubespray
_DNS_RESPONSE_CODES = {2: "SERVFAIL", 3: "NXDOMAIN", 5: "REFUSED"}


def as_kubelet(timeout: float) -> kube_api.KubeApi:
    """Return the API server that this node's kubelet uses, with its rights.

    Raises:
        RequestFailed, ValueError: its certificate or its kubeconfig cannot be read.
    """
    server = kubeconfig.parse(read_text(constants.KUBELET_CONF) or "").server
    return kube_api.kubelet_api(server.removeprefix("https://"), timeout)


def send(timeout: float) -> tuple[dict[str, dict[str, str]], str]:
    """Send requests from this node to the Service of the API, to cluster DNS and some of its pods, and to kube-proxy's
    API server.

    Returns:
        By kind and target, the error of the request, or empty. And why this node cannot read the targets, or empty.
    """
    if not read_text(constants.KUBELET_CONF) or not read_text(constants.KUBELET_CERTIFICATE):
        return {}, ""  # a missing certificate has its own finding
    try:
        api = as_kubelet(timeout)
        # After a short stall of etcd, a load balancer has no server until one has passed two health checks.
        service, endpoints = wait.result(
            lambda: _targets(api), timeout, repeats=lambda failure: isinstance(failure, NoAnswer)
        )
    except (RequestFailed, ValueError) as error:
        return {}, str(error)
    address, port = service["clusterIP"], service["ports"][0]["port"]
    server, name = cluster_dns(read_text(constants.KUBELET_CONFIGURATION) or "")
    pods = [endpoint for subset in endpoints.get("subsets") or () for endpoint in subset.get("addresses") or ()][:_PODS]
    with ThreadPoolExecutor(_PODS + 3) as pool:
        requests = {
            SERVICE: {address: pool.submit(connection, address, port, timeout)},
            DNS: {server: pool.submit(lookup, server, name, timeout)} if server and pods else {},
            PROXY: {
                proxy_server: pool.submit(connection, *split_endpoint(proxy_server), timeout)
                for proxy_server in _server_of_kube_proxy(api)
            },
            POD: {
                f"{pod['ip']} on {pod.get('nodeName')}": pool.submit(connection, pod["ip"], 53, timeout) for pod in pods
            },
        }
    return {
        kind: {target: future.result() for target, future in futures.items()} for kind, futures in requests.items()
    }, ""


def _targets(api: kube_api.KubeApi) -> tuple[Document, Document]:
    """Return the specification of the Service of the API, and the endpoints of cluster DNS."""
    service = api.get("/api/v1/namespaces/default/services/kubernetes")["spec"]
    candidates = (api.find(f"/api/v1/namespaces/kube-system/endpoints/{name}") for name in _DNS_SERVICES)
    return service, next(filter(None, candidates), {})


def _server_of_kube_proxy(api: kube_api.KubeApi) -> list[str]:
    """Return the API server in kube-proxy's kubeconfig, if the kubelet may read it: it reads only what its pods mount.

    If that server is gone, kube-proxy still runs and is Ready, and old Services answer.
    """
    try:
        server = kubeconfig.parse(api.get(f"{constants.CONFIG_MAPS}/kube-proxy")["data"]["kubeconfig.conf"]).server
    except (RequestFailed, KeyError, ValueError):
        return []
    return re.findall(r"^https://((?:[\w.-]+|\[[\w:.]+]):\d{1,5})$", server)


def problems(host: str, kind: str, errors: Mapping[str, str]) -> Iterator[Problem]:
    """Yield a problem for each failed request of one kind."""
    for target, error in errors.items():
        if error and kind == SERVICE:
            action = "See the log of kube-proxy on this node, and the host's firewall."
            yield Problem(host, f"Service address {target}", error, "a connection", action, "ServiceUnreachable")
        elif error and kind == PROXY:
            action = (
                "New Services get no rules. If this is the control plane endpoint, repair the endpoint. Otherwise, "
                "correct the ConfigMap kube-system/kube-proxy, and delete its pods."
            )
            yield Problem(host, f"kube-proxy's API server {target}", error, "a connection", action, "StaleEndpoint")
        elif error and kind == DNS:
            action = "See the logs of CoreDNS and of kube-proxy, and the ConfigMap kube-system/coredns."
            yield Problem(host, f"cluster DNS at {target}", error, "an address", action, "ClusterDNS")
        elif error:
            action = (
                "Check firewalls, network policies, and filters for foreign addresses between these hosts. With "
                "several network cards, the pod network has to use that of the node's address."
            )
            yield Problem(host, f"pod {target}", error, "a connection", action, "PodNetwork")


def connection(address: str, port: int, timeout: float) -> str:
    """Return why no TCP connection is possible; empty if it is."""
    errors: list[str] = []
    for _attempt in range(_ATTEMPTS):
        try:
            socket.create_connection((address, port), timeout / _ATTEMPTS).close()
            repeated.note(f"connection to port {port} of {address}", errors)
            return ""
        except (OSError, UnicodeError) as failure:
            errors.append(f"no answer ({failure})" if isinstance(failure, socket.timeout) else str(failure))
    return errors[-1]


def cluster_dns(configuration: str) -> tuple[str, str]:
    """Return the name server that the kubelet gives its pods, or empty, and the name of the Service ``kubernetes``."""
    fields = yaml_text.load_if_valid(configuration) or {}
    server, domain = yaml_text.value_at(fields, "clusterDNS", 0), fields.get("clusterDomain")
    return str(server or ""), f"kubernetes.default.svc.{domain or 'cluster.local'}"


def lookup(server: str, name: str, timeout: float, port: int = 53) -> str:
    """Return why this server does not resolve the name; empty if it does. The format is that of RFC 1035."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.rstrip(".").split("."))
    query = struct.pack("!6H", 1, 0x0100, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, 1, 1)
    target = f"cluster DNS at {server}"
    errors: list[str] = []
    for _attempt in range(_ATTEMPTS):
        try:
            with socket.socket(socket.AF_INET6 if ":" in server else socket.AF_INET, socket.SOCK_DGRAM) as client:
                client.settimeout(timeout / _ATTEMPTS)
                client.connect((server, port))
                client.send(query)
                code = client.recv(512)[3] & 0x0F
        except (OSError, IndexError) as failure:
            errors.append(f"no answer ({failure})")
            continue
        if not code:
            repeated.note(target, errors)
            return ""
        errors.append(f"{WRONG_ANSWER} {_DNS_RESPONSE_CODES.get(code, code)}")
    repeated.forget(target)  # a probe pod asks in several rounds
    return errors[-1]
