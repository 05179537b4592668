# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configurations that users write. They must match the APIs' fields and the cluster's other variables."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import check as config_check
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find, show
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_labels

OF_NODE = "cluster_node_kubelet_configuration"
KINDS = {
    "cluster_configuration": "ClusterConfiguration",
    "cluster_init_configuration": "InitConfiguration",
    "cluster_join_configuration": "JoinConfiguration",
    "cluster_kubelet_configuration": "KubeletConfiguration",
    OF_NODE: "KubeletConfiguration",
    "cluster_kube_proxy_configuration": "KubeProxyConfiguration",
}
# These can differ by group or host.
OF_HOSTS = (*KINDS, "cluster_patches")

_EACH_RUN = "Remove it. Each run creates its own."
_SET = "Set {} instead."
_NODE_NAME = _SET.format("the host's cluster_node_name")
# Fields that other variables have, or that each run creates, and what to do instead.
_OWNED: dict[str, dict[str, str]] = {
    "cluster_configuration": {
        "kubernetesVersion": _SET.format("cluster_kubernetes_version"),
        "clusterName": _SET.format("cluster_name"),
        "controlPlaneEndpoint": _SET.format("cluster_control_plane_endpoint"),
        "imageRepository": _SET.format("cluster_image_repository"),
        "networking.podSubnet": _SET.format("cluster_pod_subnet"),
        "networking.serviceSubnet": _SET.format("cluster_service_subnet"),
        "networking.dnsDomain": _SET.format("cluster_dns_domain"),
        "etcd.external": "Set cluster_etcd_topology to external. Add hosts to the group etcd, or set "
        "cluster_etcd_endpoints.",
    },
    "cluster_init_configuration": {
        "nodeRegistration.name": _NODE_NAME,
        "localAPIEndpoint.advertiseAddress": _SET.format("the host's cluster_node_address"),
        "skipPhases": _SET.format("cluster_kubeadm_skip_phases"),
        "bootstrapTokens": _EACH_RUN,
        "certificateKey": _EACH_RUN,
        "patches": _SET.format("cluster_patches"),
        "dryRun": "Run with --check instead.",
    },
    "cluster_join_configuration": {
        "nodeRegistration.name": _NODE_NAME,
        "discovery": _EACH_RUN,
        "controlPlane": _EACH_RUN,
        "patches": _SET.format("cluster_patches"),
        "dryRun": "Run with --check instead.",
    },
    OF_NODE: {
        "containerRuntimeEndpoint": _SET.format("cluster_cri_socket"),
        "rotateCertificates": "Remove it. kubeadm sets it.",
        "staticPodURLHeader": "It can have a password. Set it in cluster_patches.",
    },
}
# The collection relies on these values.
_FIXED: dict[str, dict[str, Any]] = {
    "cluster_configuration": {"certificatesDir": "/etc/kubernetes/pki"},
    "cluster_init_configuration": {"localAPIEndpoint.bindPort": 6443},
    "cluster_join_configuration": {"caCertPath": "/etc/kubernetes/pki/ca.crt"},
    "cluster_kubelet_configuration": {"staticPodPath": "/etc/kubernetes/manifests"},
    OF_NODE: {"staticPodPath": "/etc/kubernetes/manifests"},
}

# Labels of Kubernetes' own domains that a kubelet can set.
_KUBELET_LABELS = frozenset(
    (
        *(f"{prefix}kubernetes.io/{name}" for prefix in ("", "beta.") for name in ("arch", "os")),
        *(
            f"{prefix}.kubernetes.io/{name}"
            for prefix in ("topology", "failure-domain.beta")
            for name in ("region", "zone")
        ),
        "kubernetes.io/hostname",
        "beta.kubernetes.io/instance-type",
    )
)

# The last minor version that has the code of each cloud provider.
_BUILT_IN_PROVIDERS = {"aws": 26, "azure": 29, "gce": 30, "openstack": 25, "vsphere": 29}

# The run merges these fields with its own.
_LAID_OVER = {
    "cluster_init_configuration": ("nodeRegistration", "localAPIEndpoint"),
    "cluster_join_configuration": ("nodeRegistration",),
}


def check_all(variables: Mapping[str, Any], of_hosts: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    """Everything that is wrong with the configurations of a cluster, those of single hosts included.

    Args:
        variables: the cluster's variables, by name.
        of_hosts: by inventory name, the variables ``OF_HOSTS`` that this host has of its own.
    """
    values: dict[tuple[str, str], tuple[Any, set[str]]] = {}
    for host, own in of_hosts.items():
        for name in own.keys() & {*OF_HOSTS}:
            values.setdefault((name, repr(own[name])), (own[name], set()))[1].add(host)
    problems = []
    for name in OF_HOSTS:
        shared = variables.get(name)
        if shared is not None:
            values.pop((name, repr(shared)), None)
            problems += check(name, shared, variables)
    for (name, _text), (value, hosts) in values.items():
        problems += check(name, value, variables, min(hosts) if len(hosts) == 1 else CLUSTER)
    return problems


def check(name: str, body: Any, variables: Mapping[str, Any], host: str = CLUSTER) -> list[Problem]:
    """Everything that is wrong with one of the variables ``OF_HOSTS``.

    Args:
        name: the variable.
        body: its value.
        variables: the cluster's other variables, by name; those that are missing are not compared.
        host: who has this value.
    """
    version = versions.find(variables.get("cluster_kubernetes_version"))
    if name not in KINDS:
        return patches.check(name, body, version, host)
    problems = config_check.check(KINDS[name], body, version, name, host)
    if not isinstance(body, Mapping):
        return problems
    if name == OF_NODE and body and version and version.minor < patches.TARGETS["kubeletconfiguration"]:
        expected = f"none with {version}, whose kubeadm cannot keep the settings of one kubelet"
        problems.append(Problem(host, name, "a value", expected, "Upgrade to 1.25 first.", "UnsupportedSetting"))
    for path, action in _OWNED.get(name, {}).items():
        if find(body, path) is not None:
            problems.append(Problem(host, f"{name}.{path}", "a value", "none", action, "InvalidVariable"))
    for path, fixed in _FIXED.get(name, {}).items():
        value = find(body, path)
        if value is not None and value != fixed:
            problems.append(Problem(host, f"{name}.{path}", show(value), show(fixed), "Remove it.", "InvalidVariable"))
    for field in _LAID_OVER.get(name, ()):
        if field in body and body[field] is None:
            action = "Add fields, or remove it."
            problems.append(Problem(host, f"{name}.{field}", "nothing", "a mapping", action, "InvalidVariable"))
    problems += _cloud_providers(host, name, body, version)
    contradictions = {
        "cluster_kubelet_configuration": _kubelet,
        OF_NODE: _kubelet,
        "cluster_kube_proxy_configuration": _kube_proxy,
        "cluster_init_configuration": _node,
        "cluster_join_configuration": _node,
    }.get(name, _nothing)
    for path, found, wanted, action in contradictions(body, variables):
        problems.append(Problem(host, f"{name}.{path}", found, wanted, action, "ConflictingVariables"))
    return problems


def _cloud_providers(
    host: str, name: str, body: Mapping[str, Any], version: versions.Version | None
) -> Iterator[Problem]:
    """Refuse a provider with which a program does not start."""
    built_in = [provider for provider, last in _BUILT_IN_PROVIDERS.items() if not version or version.minor <= last]
    for path in ("nodeRegistration.kubeletExtraArgs", "controllerManager.extraArgs", "apiServer.extraArgs"):
        provider = dict(arguments(find(body, path))).get("cloud-provider")
        if provider and provider not in ("external", *built_in):
            action = "Write external, and install the controller manager of your cloud. See docs/cloud.md."
            expected = " or ".join(("external", *built_in))
            yield Problem(host, f"{name}.{path}.cloud-provider", show(provider), expected, action, "InvalidVariable")


def warnings(variables: Mapping[str, Any]) -> list[Problem]:
    """What a later version of Kubernetes removes."""
    version = versions.find(variables.get("cluster_kubernetes_version"))
    proxy = variables.get("cluster_kube_proxy_configuration")
    if version is None or version.minor < 35 or not isinstance(proxy, Mapping) or proxy.get("mode") != "ipvs":
        return []
    name, wanted = "cluster_kube_proxy_configuration.mode", "nftables"
    action = (
        "Kubernetes 1.35 deprecates it. Set nftables, or iptables with a kernel before 5.13. "
        "plan.yml shows what differs, and site.yml changes one node at a time."
    )
    return [Problem(CLUSTER, name, "'ipvs'", wanted, action, "Deprecated")]


_Contradictions = Iterator[tuple[str, str, str, str]]


def _nothing(_body: Mapping[str, Any], _variables: Mapping[str, Any]) -> _Contradictions:
    yield from ()


def _kubelet(kubelet: Mapping[str, Any], variables: Mapping[str, Any]) -> _Contradictions:
    for field, variable in (("cgroupDriver", "cluster_cgroup_driver"), ("clusterDomain", "cluster_dns_domain")):
        value, wanted = kubelet.get(field), variables.get(variable)
        if isinstance(value, str) and wanted is not None and value != wanted:
            yield field, show(value), f"{show(wanted)}, as in {variable}", f"Remove it, and set {variable}."
    services = _networks(variables.get("cluster_service_subnet"))
    cluster = variables.get("cluster_configuration")
    skipped = kubeadm_config.skipped_phases(
        cluster if isinstance(cluster, Mapping) else {}, variables.get("cluster_kubeadm_skip_phases") or ()
    )
    if not services or "addon" in skipped or "addon/coredns" in skipped:
        return
    # kubeadm gives cluster DNS the tenth address of each service subnet (constants.GetDNSIP). Addresses outside can be
    # those of a DNS cache on each node.
    tenths = [network[10] for network in services if network.num_addresses > 10]
    dns = kubelet.get("clusterDNS")
    for index, text in enumerate(dns if isinstance(dns, (list, tuple)) else ()):
        address = find_address(text)
        if address and any(address in network for network in services) and address not in tenths:
            wanted = f"{' or '.join(map(str, tenths))}, the address of cluster DNS, or one outside the service subnet"
            yield f"clusterDNS[{index}]", show(text), wanted, "Remove it. kubeadm sets it."


def _kube_proxy(proxy: Mapping[str, Any], variables: Mapping[str, Any]) -> _Contradictions:
    value, wanted = proxy.get("clusterCIDR"), variables.get("cluster_pod_subnet")
    if isinstance(value, str) and wanted is not None and value and _networks(value) != _networks(wanted):
        yield "clusterCIDR", show(value), f"{show(wanted)}, as in cluster_pod_subnet", "Remove it. kubeadm sets it."


def _node(node: Mapping[str, Any], variables: Mapping[str, Any]) -> _Contradictions:
    given = find(node, "nodeRegistration.kubeletExtraArgs")
    for name, value in arguments(given):
        here = "nodeRegistration.kubeletExtraArgs"
        if name == "hostname-override":
            yield here, f"the flag {name}", "none", _NODE_NAME
        refused = [label for label in str(value).split(",") if label and not _kubelet_can_set(label)]
        if name == "node-labels" and refused:
            action = "Set cluster_node_labels instead."
            yield here, f"the flag node-labels with {', '.join(refused)}", "labels that a kubelet can set", action
        for flag, variable in (("cgroup-driver", "cluster_cgroup_driver"), ("cluster-domain", "cluster_dns_domain")):
            wanted = variables.get(variable)
            if name == flag and wanted is not None and value != wanted:
                found = f"the flag {name} with {show(value)}"
                yield here, found, f"{show(wanted)}, as in {variable}", f"Remove it, and set {variable}."


def _kubelet_can_set(label: str) -> bool:
    """Whether a kubelet starts with this label, such as ``example.com/rack=7``.

    Sources: ValidateKubeletFlags in cmd/kubelet/app/options/options.go, and IsKubeletLabel in
    k8s.io/kubelet/pkg/apis/well_known_labels.go.
    """
    key, _equals, value = (part.strip() for part in label.partition("="))
    domain, slash, _name = key.rpartition("/")
    if not node_labels.is_valid(key, value):
        return False
    if not slash or not re.search(r"(^|\.)(kubernetes|k8s)\.io$", domain):
        return True
    return key in _KUBELET_LABELS or bool(re.search(r"(^|\.)(kubelet|node)\.kubernetes\.io$", domain))


def _networks(text: Any) -> list[ipaddress.IPv4Network | ipaddress.IPv6Network]:
    """The networks of a list with commas. Empty if it is malformed, which subnets.py reports."""
    try:
        return [ipaddress.ip_network(part.strip()) for part in str(text or "").split(",") if part]
    except ValueError:
        return []


def kubelet_flags(configuration: Any) -> list[tuple[str, str]]:
    return arguments(find(configuration, "nodeRegistration.kubeletExtraArgs"))


def gets_addresses_from_cloud(configuration: Any) -> bool:
    """Whether a node with this InitConfiguration or JoinConfiguration registers no address itself."""
    flags = dict(kubelet_flags(configuration))
    return flags.get("cloud-provider") == "external" and "node-ip" not in flags
