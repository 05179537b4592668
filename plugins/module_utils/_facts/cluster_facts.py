# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the state of the cluster from this host's own API server. No function returns a secret."""

from __future__ import annotations

from typing import Any

from .._common import constants, https_json, versions, yaml_text
from .._common.files import read_text
from .._common.https_json import RequestFailed
from .._etcd import client as etcd
from .._etcd import endpoints as etcd_endpoints
from .._kubeadm import phases
from .._kubernetes import (
    bridge,
    components,
    disruptions,
    node_labels,
    proxy_mode,
    published_endpoint,
    records,
    replacement,
    users,
)
from .._kubernetes import client as kube_api
from .._kubernetes import dns as cluster_dns
from .._load_balancer import local_proxy
from .._node import own_node, static_pods
from . import network_facts, pool_facts

_OBJECTS_OF_PHASES = (
    "/api/v1/namespaces/kube-public/configmaps/cluster-info",
    "/apis/apps/v1/namespaces/kube-system/deployments/coredns",
    "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy",
)


def api_state(version: versions.Version | None, timeout: float = 5.0, *, budgets: bool = False) -> dict[str, Any]:
    """Read the cluster from this host's own API server.

    Returns:
        Without an answer: ``answers`` (False), ``error``, and ``forbids``: the server is ready, but the user of
        admin.conf has no permissions. In both cases ``emptied``: see ``has_lost_data``.

        Otherwise ``answers`` (True), and:

        - ``nodes``: by name; see ``client.describe_node``.
        - ``labels``: see ``node_labels.describe``.
        - ``finished_phases``: see ``finished_phases``; empty without a version.
        - ``subnets``, ``etcd``, ``network``: see ``cluster_subnets``, ``cluster_etcd`` and ``network_facts``.
        - ``dns``: see ``dns.describe``.
        - ``versions``: see ``components.describe``; empty without a version.
        - ``settings``: see ``cluster_settings`` and ``pool_facts.if_used``; empty without a version.
        - ``servers``: see ``published_servers``; empty without a version.
        - ``permits_proxies``: this host has a proxy, and the proxies may read the control planes.
        - ``user_bindings``: see ``users.Bound``; empty without a version.
        - ``user_groups``: see ``users.RECORD``; empty without a version.
        - ``budgets``: see ``disruptions.blocked``; empty unless they were asked for.
    """
    try:
        api = kube_api.local_admin(timeout)
        nodes = api.nodes()
        done_phases = finished_phases(api, version) if version else []
        configuration, network = own_node.cluster_configuration(api), network_facts.cluster_network(api)
        dns = cluster_dns.describe(api.get(cluster_dns.PODS)["items"], nodes)
        kube_proxy = api.find(components.KUBE_PROXY) if version else None
        running_versions = version and components.describe(configuration, api.get(components.PODS)["items"], kube_proxy)
        settings = cluster_settings(api, version, kube_proxy) | pool_facts.if_used(api, nodes) if version else {}
        servers = published_servers(api, kube_proxy=bool(kube_proxy)) if version else {}
        permits_proxies = bool(local_proxy.installed()) and bridge.is_applied(api, bridge.OF_PROXIES)
        user_bindings = [binding.as_dict() for binding in users.bound(api)] if version else []
        user_groups = records.read(api, users.RECORD) if version else {}
        blocked = disruptions.blocked(api) if budgets else {}
    except RequestFailed as error:
        # A new server forbids all requests until it is ready. The request for its readiness needs no permissions.
        forbids = error.status == 403 and kube_api.local_is_ready(timeout)
        return {
            "answers": False,
            "forbids": forbids,
            "emptied": forbids and has_lost_data(timeout),
            "error": str(error),
        }
    return {
        "answers": True,
        "nodes": {node["metadata"]["name"]: kube_api.describe_node(node) for node in nodes},
        "labels": node_labels.describe(nodes),
        "finished_phases": done_phases,
        "emptied": bool(version) and not done_phases and has_lost_data(timeout),
        "subnets": cluster_subnets(configuration),
        "etcd": cluster_etcd(configuration),
        "network": network,
        "dns": dns,
        "versions": running_versions or {},
        "settings": {"cluster": configuration, **settings} if version else {},
        "servers": servers,
        "permits_proxies": permits_proxies,
        "user_bindings": user_bindings,
        "user_groups": user_groups,
        "budgets": blocked,
    }


def published_servers(api: kube_api.KubeApi, *, kube_proxy: bool) -> dict[str, str]:
    """Return the API server that joining hosts and kube-proxy use, by the ConfigMap that names it.

    Raises:
        RequestFailed: the API server does not answer.
    """
    paths = {"kube-public/cluster-info": kube_api.CLUSTER_INFO}
    if kube_proxy:
        paths["kube-system/kube-proxy"] = f"{constants.CONFIG_MAPS}/kube-proxy"
    servers = {name: published_endpoint.server(api.find(path) or {}) for name, path in paths.items()}
    return {name: server for name, server in servers.items() if server}


def has_lost_data(timeout: float) -> bool:
    """Return whether this host's etcd runs without the objects of kubeadm, although kubeadm has finished here.

    The API server does not show it: it lists objects from its cache. After a restart, it denies all requests.
    """
    # kubeadm init writes this path after it has created the objects (phase kubelet-finalize).
    if not own_node.has_run():
        return False
    flags = static_pods.flags_of(read_text(constants.POD_MANIFESTS[0]) or "")
    try:
        context = etcd.client_context(flags["etcd-cafile"], flags["etcd-certfile"], flags["etcd-keyfile"])
        endpoint, prefix = flags["etcd-servers"].split(",")[0], flags.get("etcd-prefix", "/registry")
        return not etcd.has_kubeadm_objects(endpoint, context, prefix, timeout)
    except (KeyError, OSError, RequestFailed):
        return False


def cluster_settings(
    api: kube_api.KubeApi, version: versions.Version, kube_proxy: https_json.Document | None
) -> dict[str, Any]:
    """Return the configurations that kubeadm keeps in the cluster for all nodes, as YAML. Missing ones are empty.

    Args:
        api: the API server.
        version: of Kubernetes.
        kube_proxy: its DaemonSet; None without one. Then its ConfigMap has no effect, and counts as missing.

    Returns:
        ``kubelet``, ``kube_proxy``, and whether the pods of kube-proxy have to restart to read it (``restarts``).
        ``proxy_waiting`` has the nodes that a change of its mode has not reached. ``record`` has the settings that
        runs have made, and ``replacement`` how far replace.yml has come.

    Raises:
        RequestFailed: the API server does not answer.
    """
    kubelet_map = api.find(f"{constants.CONFIG_MAPS}/{versions.kubelet_config_map(version)}") or {}
    proxy_map = (api.find(f"{constants.CONFIG_MAPS}/kube-proxy") if kube_proxy else None) or {}
    return {
        "kubelet": own_node.without_headers((kubelet_map.get("data") or {}).get("kubelet")),
        "kube_proxy": (proxy_map.get("data") or {}).get("config.conf", ""),
        "record": records.read(api, constants.SETTINGS_RECORD),
        "replacement": replacement.observe(api),
        "proxy_waiting": proxy_mode.waiting(api) if proxy_map else [],
        "restarts": components.settings_digest(proxy_map)
        != components.settings_digest((kube_proxy or {}).get("spec", {}).get("template", {})),
    }


def cluster_etcd(configuration: str) -> dict[str, Any]:
    """Return the settings of etcd in a ClusterConfiguration.

    Returns:
        ``topology`` (``stacked`` or ``external``), ``endpoints``, and ``files`` by kubeadm's names. The last two are
        empty with stacked etcd. Empty if the configuration has no settings of etcd.
    """
    etcd = yaml_text.value_at(yaml_text.load_if_valid(configuration), "etcd")
    if external := yaml_text.value_at(etcd, "external"):
        files = {
            name: path for name in ("caFile", "certFile", "keyFile") if (path := yaml_text.value_at(external, name))
        }
        return {"topology": "external", "endpoints": etcd_endpoints.of_configuration(configuration), "files": files}
    return {} if yaml_text.value_at(etcd, "local") is None else {"topology": "stacked", "endpoints": [], "files": {}}


def cluster_subnets(configuration: str) -> dict[str, str]:
    """Return the subnets in a ClusterConfiguration, by ``cluster_*`` variable. Missing ones are left out."""
    networking = yaml_text.value_at(yaml_text.load_if_valid(configuration), "networking")
    names = {"podSubnet": constants.POD_SUBNET, "serviceSubnet": constants.SERVICE_SUBNET}
    return {name: str(subnet) for field, name in names.items() if (subnet := yaml_text.value_at(networking, field))}


def finished_phases(api: kube_api.KubeApi, version: versions.Version) -> list[str]:
    """Return the phases of ``INIT_PHASES`` whose objects exist in the cluster.

    Raises:
        RequestFailed: the API server does not answer.
    """
    objects = (
        constants.KUBEADM_CONFIG,
        f"{constants.CONFIG_MAPS}/{versions.kubelet_config_map(version)}",
        *_OBJECTS_OF_PHASES,
    )
    return [phase for phase, path in dict(zip(phases.INIT_PHASES, objects)).items() if api.find(path)]
