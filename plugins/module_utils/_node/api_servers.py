# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connections from a control plane to the API servers and to etcd."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from .._common import constants, wait
from .._common.files import read_text
from .._common.https_json import JsonClient, RequestFailed, present_certificate, url, verified_context
from .._common.problems import Problem
from .._etcd import client as etcd
from .._etcd import endpoints as etcd_endpoints
from .._etcd.cluster import EtcdCluster
from .._kubernetes import client as kube_api
from .._kubernetes import kubeconfig
from . import own_node, static_pods

NODES = "/api/v1/nodes"
PORT = constants.API_PORT


def own_name() -> str:
    return own_node.identity() or "this host"


def answering_api() -> kube_api.KubeApi:
    """This host's API server, or if it does not answer, one at the control plane endpoint.

    Raises:
        RequestFailed: neither answers.
    """
    own = kube_api.local_admin()
    try:
        own.get("/version")
    except RequestFailed:
        return kube_api.KubeApi(kubeconfig.read(constants.ADMIN_CONF))
    return own


def etcd_of(api_server: Mapping[str, str]) -> EtcdCluster:
    """etcd, with the connection settings of this host's API server.

    Raises:
        OSError: a certificate or key cannot be read.
    """
    context = etcd.client_context(*(api_server[f"etcd-{kind}"] for kind in ("cafile", "certfile", "keyfile")))
    return EtcdCluster(api_server["etcd-servers"].split(","), context)


def own_etcd(endpoints: Sequence[str] = ()) -> EtcdCluster:
    """The same from the manifest, optionally with other client URLs."""
    flags = static_pods.flags_of(read_text(constants.POD_MANIFESTS[0]) or "")
    return etcd_of({**flags, "etcd-servers": ",".join(endpoints) or flags["etcd-servers"]})


def restart_problems(api: kube_api.KubeApi, patience: float = 60.0) -> list[Problem]:
    """Reasons not to restart this host's API server now.

    Args:
        api: one that answers.
        patience: seconds to wait until others are ready, for example after their own restart. There is no wait if this
            host's API server is not ready, because then it may always restart.
    """
    own, others = kube_api.local_is_ready(), _other_control_planes(api)
    alive = {name for name, node in others.items() if node["ready"]}

    def ask() -> set[str]:
        return {name for name, node in others.items() if ready(node["address"])}

    def are_back(answering: set[str]) -> bool:
        # A dead host would cost the whole patience at each restart.
        return answering >= alive and bool(answering or not others)

    answering = wait.result(ask, patience if own else 0, 1, done=are_back)
    return etcd_endpoints.restart_problems(own_name(), own=own, others=len(others), ready=len(answering))


def other_api_servers(api: kube_api.KubeApi) -> dict[str, str]:
    """Addresses of the other control planes, by node."""
    return {name: node["address"] for name, node in _other_control_planes(api).items()}


def _other_control_planes(api: kube_api.KubeApi) -> dict[str, dict[str, Any]]:
    own = own_name()
    described = (kube_api.describe_node(node) | {"name": node["metadata"]["name"]} for node in api.get(NODES)["items"])
    return {
        node["name"]: node for node in described if node["control_plane"] and node["name"] != own and node["address"]
    }


def ready(address: str) -> bool:
    """Whether the API server at this address answers and is ready."""
    return not why_not_ready(address)


def why_not_ready(address: str, timeout: float = 5.0) -> str:
    """The error of the API server at this address; empty if it is ready."""
    try:
        admin = kubeconfig.read(constants.ADMIN_CONF)
        context = verified_context(admin.ca)
        # Its certificate has the address that it advertises, which can differ from the node's address.
        context.check_hostname = False
        present_certificate(context, admin.certificate, admin.key)
        JsonClient(url(address, PORT), context, timeout).request("GET", "/readyz")
    except (RequestFailed, ValueError, OSError) as error:
        return str(error) or type(error).__name__
    return ""
