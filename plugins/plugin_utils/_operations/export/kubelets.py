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
from ..._subjects.control_plane import settings
from ..site.kubespray import OF_KUBEADM
from . import fields
from .result import LEFT_OUT, Export, Found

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


def effective(found: Found) -> str:
    """The configuration that the kubelet of a host reads."""
    return str(found["kubelet_unit"].get("kubespray", found["kubelet"]).get("configuration", ""))


def _fields(text: str) -> dict[str, Any]:
    document = {} if settings.damage(text) else settings.load(text)
    return fields.pruned({name: one for name, one in document.items() if name not in OF_KUBEADM})


def _is_within(part: Mapping[str, Any], whole: Mapping[str, Any]) -> bool:
    return not settings.changes(whole, part)


def describe(made: Export, recorded_text: str, nodes: Mapping[str, Found], added: list[Part]) -> None:
    """Set the configuration of all kubelets, and what each node has for itself."""
    recorded, own = _fields(recorded_text), {host: _fields(effective(found)) for host, found in nodes.items()}
    for host in [host for host, document in own.items() if not document]:
        made.note(LEFT_OUT, "A kubelet's configuration that is missing, is damaged, or can have a password", [host])
        del own[host]
    shared = dict(recorded)
    of_kubespray = [document for host, document in own.items() if "kubespray" in nodes[host]["kubelet_unit"]]
    for name in sorted({name for document in of_kubespray for name in document}):
        values = [document.get(name) for document in of_kubespray]  # kubespray tells kubeadm almost nothing
        if None not in values and not any(_is_of_one_host(name, one) for one in values):
            shared[name] = fields.most_common(values)
    made.variables["cluster_cgroup_driver"] = fields.most_common(
        one.get("cgroupDriver", "cgroupfs") for one in own.values() or [{"cgroupDriver": "systemd", **shared}]
    )
    defaults = {
        **_DEFAULTS,
        **_of_networks(made),
        **{name: one for part in added for name, one in part.kubelet.items()},
    }
    named = {
        name: one
        for name, one in shared.items()
        if name not in defaults or one != recorded.get(name) or not _is_within({name: one}, defaults)
    }
    named = fields.accepted(made, _SHARED, named)
    for host, document in own.items():
        found = nodes[host]
        differing = {
            name: one
            for name, one in document.items()
            if not _is_within({name: one}, shared) and not _is_set_elsewhere(name, one, shared, found)
        }
        kept = _of_node(made, host, {**_patch(found, document), **differing})
        is_patched = bool(made.hosts[host].get("cluster_patches"))
        for name in [*named]:
            after = settings.combined(settings.combined(document, {name: named[name]}), kept)
            if not _is_within(after, document) and not (is_patched and name in found["kubelet"].get("patched", ())):
                made.note(LEFT_OUT, f"kubelet {name} is not as in {settings.KUBELET_CONFIG}", [host])
                del named[name]
        made.set(host, **{kubeadm_input.OF_NODE: kept})
    made.variables[_SHARED] = named


def _is_of_one_host(name: str, value: Any) -> bool:
    """A new node could not start with such a value of another one."""
    return name == "providerID" or (name in ("address", "healthzBindAddress") and is_host_address(value))


def _of_networks(made: Export) -> dict[str, Any]:
    first = ipaddress.ip_network(made.variables["cluster_service_subnet"].split(",")[0], strict=False)
    return {"clusterDomain": made.variables["cluster_dns_domain"], "clusterDNS": [str(first.network_address + 10)]}


def _is_set_elsewhere(name: str, value: Any, shared: Mapping[str, Any], found: Found) -> bool:
    is_of_kubeadm = (name, value) == ("resolvConf", "/run/systemd/resolve/resolv.conf") and name not in shared
    is_patched = name in found["kubelet"].get("patched", ()) and name not in _patch(found, {name: value})
    return (is_of_kubeadm or is_patched) and "kubespray" not in found["kubelet_unit"]


def _patch(found: Found, document: Mapping[str, Any]) -> dict[str, Any]:
    """What a run has set for this node, as far as the kubelet still has it."""
    try:
        given = json.loads(found["kubelet"].get("patch", "{}"))
    except ValueError:
        return {}
    return {name: one for name, one in given.items() if name in document or _is_within({name: one}, document)}


def _of_node(made: Export, host: str, document: dict[str, Any]) -> dict[str, Any]:
    version = versions.parse(made.variables["cluster_kubernetes_version"])
    if document and version.minor < patches.TARGETS["kubeletconfiguration"]:
        made.note(LEFT_OUT, f"kubelet {', '.join(document)} of single nodes, which need Kubernetes 1.25", [host])
        return {}
    return fields.accepted(made, kubeadm_input.OF_NODE, document, [host])


def for_joins(made: Export, host: str, found: Found) -> None:
    """Set the patches and the kubelet's flags that a host needs if it joins again."""
    kept = {}
    for name, text in found["patches"].items():
        if text is None:
            fields.withhold(made, f"The patch {name}", [host])
        elif name != patches.OF_NODE and fields.is_valid(made, "cluster_patches", {name: text}, [host]):
            kept[name] = text
    flags = {}
    for name, value in found["kubelet_flags"].items():
        if name in _USUAL_FLAGS:
            continue
        if fields.is_secret(name, value):
            fields.withhold(made, f"kubelet --{name}", [host])
        elif not value:
            made.note(LEFT_OUT, f"kubelet --{name}, which has no value after an equals sign", [host])
        elif fields.is_valid(made, "cluster_join_configuration", _joining({name: value}), [host]):
            flags[name] = value
    made.set(host, cluster_patches=kept, cluster_join_configuration=flags and _joining(flags))


def _joining(flags: Mapping[str, str]) -> dict[str, Any]:
    return {"nodeRegistration": {"kubeletExtraArgs": dict(flags)}}


def kube_proxy(made: Export, text: str) -> None:
    document = {} if settings.damage(text) else settings.load(text)
    of_kubeadm = ("apiVersion", "kind", "clusterCIDR", "hostnameOverride")
    named = fields.pruned({name: one for name, one in document.items() if name not in of_kubeadm})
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
    made.variables[variable] = fields.accepted(made, variable, _without(named, usual))


def _without(document: Mapping[str, Any], usual: Mapping[str, Any]) -> dict[str, Any]:
    inner = {
        name: _without(one, usual.get(name, {})) if isinstance(one, Mapping) else one
        for name, one in document.items()
        if name not in usual or one != usual[name]
    }
    return {name: one for name, one in inner.items() if one != {}}
