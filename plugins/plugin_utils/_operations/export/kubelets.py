# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of the kubelets and of kube-proxy. Pure."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import is_host_address

from ..._input import kubeadm_input
from ..._input.profile_parts import Part
from ..._state.observation import Observation
from ..._subjects.control_plane import kubelet_defaults, settings
from ..site.kubespray import OF_KUBEADM
from . import fields
from .result import LEFT_OUT, Export, HostState

_SHARED = "cluster_kubelet_configuration"
_LOGGING = {
    "flushFrequency": 0,
    "verbosity": 0,
    "options": {"json": {"infoBufferSize": "0"}, "text": {"infoBufferSize": "0"}},
}
_DEFAULTS = {
    "authentication": {
        "anonymous": {"enabled": False},
        "webhook": {"enabled": True},
        "x509": {"clientCAFile": constants.CLUSTER_CA},
    },
    "authorization": {"mode": "Webhook"},
    "cgroupDriver": "systemd",
    "healthzBindAddress": "127.0.0.1",
    "healthzPort": 10248,
    "logging": _LOGGING,
    "staticPodPath": constants.MANIFESTS,
}
_USUAL_FLAGS = (
    *("bootstrap-kubeconfig", "kubeconfig", "config", "node-ip", "hostname-override", "container-runtime"),
    *("container-runtime-endpoint", "pod-infra-container-image", "network-plugin"),
)


def effective(state: HostState) -> str:
    """Return the configuration that the kubelet of a host reads."""
    return str(state["kubelet_unit"].get("kubespray", state["kubelet"]).get("configuration", ""))


def _fields(text: str) -> dict[str, Any]:
    document = {} if settings.damage(text) else settings.load(text)
    return fields.pruned({name: value for name, value in document.items() if name not in OF_KUBEADM})


def _is_within(part: Mapping[str, Any], whole: Mapping[str, Any]) -> bool:
    return not settings.changes(whole, part)


def describe(export: Export, recorded_text: str, nodes: Mapping[str, HostState], parts: list[Part]) -> None:
    """Set the configuration of all kubelets, and what each node has for itself."""
    recorded = _fields(recorded_text)
    by_host = {}
    for host, state in nodes.items():
        if document := _fields(effective(state)):
            by_host[host] = document
        else:
            export.note(
                LEFT_OUT, "A kubelet's configuration that is missing, is damaged, or can have a password", [host]
            )
    # kubespray tells kubeadm almost nothing, so the files on its nodes count.
    of_kubespray = [document for host, document in by_host.items() if "kubespray" in nodes[host]["kubelet_unit"]]
    shared = recorded | _common_fields(of_kubespray)
    documents = list(by_host.values()) or [{"cgroupDriver": "systemd", **shared}]
    export.variables["cluster_cgroup_driver"] = fields.most_common(
        document.get("cgroupDriver", "cgroupfs") for document in documents
    )
    defaults = {**_DEFAULTS, **_network_defaults(export)}
    for part in parts:
        defaults.update(part.kubelet)
    not_default = {
        name: value
        for name, value in shared.items()
        if name not in defaults or value != recorded.get(name) or not _is_within({name: value}, defaults)
    }
    exported = fields.accepted(export, _SHARED, not_default)
    for host, document in by_host.items():
        state = nodes[host]
        differing = {
            name: value
            for name, value in _without_defaults(document, state).items()
            if not _is_within({name: value}, shared) and not _is_set_elsewhere(name, value, shared, state)
        }
        node_fields = _accepted_for_node(export, host, {**_patch(state, document), **differing})
        is_patched = bool(export.hosts[host].get("cluster_patches"))
        # Leave out each shared field with which a run would change this kubelet.
        for name in list(exported):
            after = settings.combined(settings.combined(document, {name: exported[name]}), node_fields)
            if not _is_within(after, document) and not (is_patched and name in state["kubelet"].get("patched", ())):
                export.note(LEFT_OUT, f"kubelet {name} is not as in {settings.KUBELET_CONFIG}", [host])
                del exported[name]
        export.set(host, **{kubeadm_input.OF_NODE: node_fields})
    if _has_turned_shutdown_off(nodes, by_host):
        exported[kubelet_defaults.PERIOD] = "0s"
    export.variables[_SHARED] = exported


def _without_defaults(document: Mapping[str, Any], state: HostState) -> dict[str, Any]:
    return kubelet_defaults.without_recorded(document, Observation("", "", kubelet=state["kubelet"]))


def _has_turned_shutdown_off(nodes: Mapping[str, HostState], by_host: Mapping[str, Mapping[str, Any]]) -> bool:
    """kubeadm writes this value also if nobody has set it. But then, a node with defaults has another one."""
    with_defaults = [document for host, document in by_host.items() if "defaults" in nodes[host]["kubelet"]]
    lacks_times = (not kubelet_defaults.Own(document).sets_shutdown for document in by_host.values())
    return bool(with_defaults) and all(lacks_times)


def _common_fields(documents: list[dict[str, Any]]) -> dict[str, Any]:
    """Return the fields that all of these configurations have, each with its most common value."""
    common = {}
    for name in sorted({name for document in documents for name in document}):
        values = [document.get(name) for document in documents]
        if None not in values and not any(_is_of_one_host(name, value) for value in values):
            common[name] = fields.most_common(values)
    return common


def _is_of_one_host(name: str, value: Any) -> bool:
    """Return whether a new node could not start with this value of another node."""
    return name == "providerID" or (name in ("address", "healthzBindAddress") and is_host_address(value))


def _network_defaults(export: Export) -> dict[str, Any]:
    first = ipaddress.ip_network(export.variables["cluster_service_subnet"].split(",")[0], strict=False)
    return {"clusterDomain": export.variables["cluster_dns_domain"], "clusterDNS": [str(first.network_address + 10)]}


def _is_set_elsewhere(name: str, value: Any, shared: Mapping[str, Any], state: HostState) -> bool:
    is_of_kubeadm = (name, value) == ("resolvConf", "/run/systemd/resolve/resolv.conf") and name not in shared
    is_patched = name in state["kubelet"].get("patched", ()) and name not in _patch(state, {name: value})
    return (is_of_kubeadm or is_patched) and "kubespray" not in state["kubelet_unit"]


def _patch(state: HostState, document: Mapping[str, Any]) -> dict[str, Any]:
    """Return what a run has set for this node, as far as the kubelet still has it."""
    try:
        patch = json.loads(state["kubelet"].get("patch", "{}"))
    except ValueError:
        return {}
    document = {kubelet_defaults.PERIOD: "0s", **document}
    return {name: value for name, value in patch.items() if name in document or _is_within({name: value}, document)}


def _accepted_for_node(export: Export, host: str, document: dict[str, Any]) -> dict[str, Any]:
    version = versions.parse(export.variables["cluster_kubernetes_version"])
    if document and version.minor < patches.TARGETS["kubeletconfiguration"]:
        export.note(LEFT_OUT, f"kubelet {', '.join(document)} of single nodes, which need Kubernetes 1.25", [host])
        return {}
    return fields.accepted(export, kubeadm_input.OF_NODE, document, [host])


def for_joins(export: Export, host: str, state: HostState) -> None:
    """Set the patches and the kubelet's flags that a host needs if it joins again."""
    kept = {}
    for name, text in state["patches"].items():
        if text is None:
            fields.withhold(export, f"The patch {name}", [host])
        elif name not in (patches.OF_NODE, patches.DEFAULTS) and fields.is_valid(
            export, "cluster_patches", {name: text}, [host]
        ):
            kept[name] = text
    flags = {}
    for name, value in state["kubelet_flags"].items():
        if name in _USUAL_FLAGS:
            continue
        if fields.is_secret(name, value):
            fields.withhold(export, f"kubelet --{name}", [host])
        elif not value:
            export.note(LEFT_OUT, f"kubelet --{name}, which has no value after an equals sign", [host])
        elif fields.is_valid(export, "cluster_join_configuration", _join_configuration({name: value}), [host]):
            flags[name] = value
    export.set(host, cluster_patches=kept, cluster_join_configuration=flags and _join_configuration(flags))


def _join_configuration(flags: Mapping[str, str]) -> dict[str, Any]:
    return {"nodeRegistration": {"kubeletExtraArgs": dict(flags)}}


def kube_proxy(export: Export, text: str) -> None:
    document = {} if settings.damage(text) else settings.load(text)
    of_kubeadm = ("apiVersion", "kind", "clusterCIDR", "hostnameOverride")
    set_fields = fields.pruned({name: value for name, value in document.items() if name not in of_kubeadm})
    usual = {
        "bindAddress": "0.0.0.0",
        "bindAddressHardFail": False,
        "clientConnection": {"burst": 0, "qps": 0, "kubeconfig": "/var/lib/kube-proxy/kubeconfig.conf"},
        "enableProfiling": False,
        "conntrack": {"tcpBeLiberal": False},
        **{mode: {"masqueradeAll": False} for mode in ("iptables", "nftables")},
        "ipvs": {"strictARP": False},
        "logging": _LOGGING,
        "winkernel": {"enableDSR": False, "forwardHealthCheckVip": False},
    }
    variable = "cluster_kube_proxy_configuration"
    export.variables[variable] = fields.accepted(export, variable, _without(set_fields, usual))


def _without(document: Mapping[str, Any], usual: Mapping[str, Any]) -> dict[str, Any]:
    cleaned = {
        name: _without(value, usual.get(name, {})) if isinstance(value, Mapping) else value
        for name, value in document.items()
        if name not in usual or value != usual[name]
    }
    return {name: value for name, value in cleaned.items() if value != {}}
