# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory that describes a running cluster as it is. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    Refusal,
    by_value,
    some,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import settings as coredns_settings
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.external import FILE_VARIABLES
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import DNS_CACHE
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input import pod_network
from ..._subjects.control_plane import ownership, settings
from . import control_plane, hosts, kubelets, machines, proxies
from .result import SUPPLY, UNMANAGED, Export, HostState

_ADDONS = {"addon/coredns": "Deployment coredns", "addon/kube-proxy": "DaemonSet kube-proxy"}
_OF_ONE_HOST = ("ansible_host", "ansible_ssh_host", "cluster_node_name", "cluster_node_address")
# A host that is added later should not get these by accident.
_OF_SOME_HOSTS = ("cluster_node_labels", "cluster_node_taints", "cluster_node_kubelet_configuration")


def make(sources: Mapping[str, hosts.Source]) -> Export:
    """Describe the cluster of these hosts.

    Raises:
        Refusal: they have no working cluster, or several.
    """
    states = {host: source.found for host, source in sources.items() if source.found is not None}
    api_host = _api_host(sources, states)
    api, export = states[api_host]["api"], Export()
    recorded = settings.load(api["settings"]["cluster"])
    _cluster(export, recorded, states[api_host])
    hosts.place(export, sources, api)
    _etcd(export, api["etcd"], states)
    in_control_plane_group = _states_in_group(export, "control_plane", states)
    nodes = in_control_plane_group | _states_in_group(export, "workers", states)
    control_planes = {host: state for host, state in in_control_plane_group.items() if state["control_plane"]}
    parts = control_plane.profile(export, control_planes)
    control_plane.configuration(export, recorded, control_planes, parts)
    control_plane.files(export, recorded, control_planes)
    for host, state in states.items():
        if host in nodes:
            kubelets.for_joins(export, host, state)
        if host in export.groups.get("etcd", ()):
            machines.etcd_host(export, host, state)
        if host in nodes or host in export.groups.get("etcd", ()):
            export.set(host, **state.get("additions", {}))
            machines.programs(export, host, state)
            machines.runtime(export, host, state, api["nodes"].get(state["identity"], {}).get("runtime") or "")
        if host in export.hosts:
            machines.load_balancer(export, host, state)
        machines.services(export, host, state)
    proxies.describe(export, recorded, api, states)
    kubelets.describe(export, api["settings"]["kubelet"], nodes, parts)
    kubelets.kube_proxy(export, api["settings"]["kube_proxy"])
    _objects(export, recorded, api)
    for name in sorted(
        ownership.decide(export.variables, export.variables, api["settings"], (), is_complete=True).removed
    ):
        export.note(SUPPLY, f"Add the setting {name}, which a run has made. Otherwise site.yml can remove it")
    _move_shared_variables(export, states)
    _charts_and_manifests(export, api)
    version = export.variables["cluster_kubernetes_version"]
    export.title = f"Export of cluster {pki.cluster_id(states[api_host]['ca'])}, Kubernetes {version}"
    export.variables = {name: value for name, value in export.variables.items() if value not in ("", [], {})}
    return export


def _states_in_group(export: Export, group: str, states: Mapping[str, HostState]) -> dict[str, HostState]:
    return {host: states[host] for host in export.groups.get(group, ()) if host in states}


def _api_host(sources: Mapping[str, hosts.Source], states: Mapping[str, HostState]) -> str:
    """Return the first host whose API server answers. Refuse several clusters, and a damaged kubeadm-config."""
    clusters = by_value({host: pki.cluster_id(state["ca"]) for host, state in states.items() if state["ca"]})
    if len(clusters) > 1:
        found = " and ".join(f"{cluster_id} ({some(names)})" for cluster_id, names in clusters.items())
        action = "Choose the hosts of one cluster with --limit."
        raise Refusal([Problem(CLUSTER, "clusters", found, "one", action, "ForeignCluster")])
    answering = [host for host, state in sorted(states.items()) if state["api"] and state["api"]["answers"]]
    if not answering:
        reasons = {host: _why_no_api(source) for host, source in sources.items()}
        found = "; ".join(f"{reason} ({some(names)})" for reason, names in by_value(reasons).items())
        action = "Include a working control plane, and run as root or with --become."
        raise Refusal([Problem(CLUSTER, "API servers", found, "an answer from one", action, "NoAPIServer")])
    text = states[answering[0]]["api"]["settings"]["cluster"]
    if settings.damage(text) or not versions.find(settings.load(text).get("kubernetesVersion")):
        subject, action = f"ConfigMap kube-system/{settings.KUBEADM_CONFIG}", "Restore a copy."
        raise Refusal(
            [
                Problem(
                    CLUSTER,
                    subject,
                    "none that names a Kubernetes version",
                    "that of kubeadm",
                    action,
                    "MissingConfigMap",
                )
            ]
        )
    return answering[0]


def _why_no_api(source: hosts.Source) -> str:
    if source.found is None:
        return source.error
    if not source.found["api"]:
        return "no control plane"
    return str(source.found["api"]["error"])


def _cluster(export: Export, recorded: Mapping[str, Any], state: HostState) -> None:
    endpoint = recorded.get("controlPlaneEndpoint") or state["control_plane"]["server"].removeprefix("https://")
    if not re.fullmatch(r"(\[.*]|[^:]+):\d+", endpoint):
        endpoint = f"[{endpoint}]" if ":" in endpoint and "[" not in endpoint else endpoint
        endpoint += f":{constants.API_PORT}"
    repository, network = recorded.get("imageRepository", ""), state["api"]["network"].get("network")
    export.variables = {
        "cluster_name": recorded.get("clusterName", ""),
        "cluster_kubernetes_version": str(versions.find(recorded["kubernetesVersion"])),
        "cluster_control_plane_endpoint": endpoint,
        "cluster_pod_subnet": find(recorded, "networking.podSubnet") or "",
        "cluster_service_subnet": find(recorded, "networking.serviceSubnet") or "10.96.0.0/12",
        "cluster_dns_domain": find(recorded, "networking.dnsDomain") or "cluster.local",
        "cluster_certificate_renewal": state.get("certificate_renewal", ""),
        "cluster_network": network if network == pod_network.BRIDGE else pod_network.NONE,
        "cluster_image_repository": "" if repository in ("registry.k8s.io", "k8s.gcr.io") else repository,
    }
    if store := state.get("backup_store"):
        export.note(SUPPLY, f"Set cluster_backup, for restores and new control planes. The backups to {store} go on")
    if network not in (None, pod_network.BRIDGE):
        export.note(SUPPLY, f"Set cluster_network to {network}, with its manifests or its chart, to manage it again")
    if mode := state["api"]["network"].get("calico_mode"):
        export.note(SUPPLY, f"With cluster_network: calico, also set cluster_calico_mode to {mode}")
    if not export.variables["cluster_pod_subnet"]:
        export.note(SUPPLY, "Set cluster_pod_subnet to the subnet of your pod network. kubeadm has no record of it")


def _etcd(export: Export, record: Mapping[str, Any], states: Mapping[str, HostState]) -> None:
    if record.get("topology") != "external":
        return
    export.variables["cluster_etcd_topology"] = "external"
    members = export.groups.get("etcd", [])
    if any(host in states for host in members) and len(members) >= len(record["endpoints"]):
        return
    for host in export.groups.pop("etcd", ()):  # runs would take a part of the members for all of them
        if not any(host in group_hosts for group_hosts in export.groups.values()):
            del export.hosts[host]
    export.variables["cluster_etcd_endpoints"] = record["endpoints"]
    export.variables |= {
        name: record["files"].get(key, "") for name, key in zip(FILE_VARIABLES, pki.ETCD_CLIENT_FIELDS)
    }
    export.note(
        UNMANAGED, f"etcd at {', '.join(record['endpoints'])}: its members, certificates, upgrades and recovery"
    )


def _objects(export: Export, recorded: Mapping[str, Any], api: HostState) -> None:
    disabled = {"addon/coredns": find(recorded, "dns.disabled"), "addon/kube-proxy": find(recorded, "proxy.disabled")}
    managed = [phase for phase in _ADDONS if phase in api["finished_phases"] and not disabled[phase]]
    if "addon/coredns" in managed and recorded.get("certificatesDir") == constants.KUBESPRAY_CERTIFICATES:
        managed.remove("addon/coredns")  # before 1.31, kubespray cannot record that it has its own
        export.note(
            SUPPLY, "An upgrade to 1.31 or older replaces kubespray's CoreDNS. Read docs/kubespray.md before it"
        )
    export.variables["cluster_kubeadm_skip_phases"] = [phase for phase in _ADDONS if phase not in managed]
    managed_workloads = {_ADDONS[phase] for phase in managed}
    if api.get("dns_cache"):
        export.variables["cluster_dns_cache"] = True
        managed_workloads.add("DaemonSet node-local-dns")
    for name in sorted({*api["workloads"]} - managed_workloads):
        export.note(UNMANAGED, f"The {name} in kube-system")
    coredns = api.get("coredns", {})
    changed = {name: value for name, value in coredns.get("present", {}).items() if name in coredns["original"]}
    export.variables["cluster_coredns"] = coredns_settings.as_variable(changed)
    if api["users"]:
        export.note(SUPPLY, "Set cluster_users. Otherwise site.yml removes the rights of these users", api["users"])


def _charts_and_manifests(export: Export, api: HostState) -> None:
    """Name the entries that the inventory lacks. Their values can be secrets, so no export has them."""
    releases = list(api.get("releases", ()))
    if api.get("dns_cache"):
        releases = [key for key in releases if key != f"kube-system/{DNS_CACHE}"]
    for key in releases:
        export.note(SUPPLY, f"Add the release {key}, or its preset, to manage it again. It stays without an entry")
    manifests = api.get("manifests", ())
    for name in manifests:
        export.note(
            SUPPLY, f"Add the entry {name} to cluster_manifests to manage it again. Its objects stay without it"
        )
    if releases or manifests:
        export.note(
            SUPPLY, "Give once: true to each entry that had it. Otherwise site.yml undoes the changes of GitOps"
        )
    if export.variables.get("cluster_bundle") and (releases or manifests):
        export.note(SUPPLY, "Add these entries before you run site.yml. Otherwise the kubelets may delete their images")


def _move_shared_variables(export: Export, states: Mapping[str, HostState]) -> None:
    """Move variables to the group ``all`` if every host that they apply to has the same value."""
    with_kubelet = [host for host, host_variables in export.hosts.items() if "cluster_install_method" in host_variables]
    for name in sorted(
        {name for host_variables in export.hosts.values() for name in host_variables} - {*_OF_ONE_HOST, *_OF_SOME_HOSTS}
    ):
        applies_to_all = name.startswith("ansible_") or name in hosts.KEPT or not with_kubelet
        values = [export.hosts[host].get(name) for host in (export.hosts if applies_to_all else with_kubelet)]
        set_values = [host_variables[name] for host_variables in export.hosts.values() if name in host_variables]
        if values[0] is not None and all(value == values[0] for value in (*values, *set_values)):
            is_cri = name == "cluster_containerd_cri_settings"
            export.variables[name] = machines.without_files(values[0])[0] if is_cri else values[0]
            if export.variables[name] == values[0]:
                for host_variables in export.hosts.values():
                    host_variables.pop(name, None)
    if any("kubespray" in state["kubelet_unit"] for state in states.values()):
        export.note(SUPPLY, "kubespray built this cluster. docs/kubespray.md describes its takeover, also that of etcd")
