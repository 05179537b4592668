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
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input import pod_network
from ..._subjects.control_plane import ownership, settings
from . import control_plane, hosts, kubelets, machines, proxies
from .result import SUPPLY, UNMANAGED, Export, Found

_ADDONS = {"addon/coredns": "Deployment coredns", "addon/kube-proxy": "DaemonSet kube-proxy"}
_OF_ONE_HOST = ("ansible_host", "ansible_ssh_host", "cluster_node_name", "cluster_node_address")
# A host that is added later should not get these by accident.
_OF_SOME_HOSTS = ("cluster_node_labels", "cluster_node_taints", "cluster_node_kubelet_configuration")


def make(sources: Mapping[str, hosts.Source]) -> Export:
    """Describe the cluster of these hosts.

    Raises:
        Refusal: they have no working cluster, or several.
    """
    seen = {host: source.found for host, source in sources.items() if source.found is not None}
    first = _api_host(sources, seen)
    api, made = seen[first]["api"], Export()
    recorded = settings.load(api["settings"]["cluster"])
    _cluster(made, recorded, seen[first])
    hosts.place(made, sources, api)
    _etcd(made, api["etcd"], seen)
    planes, workers = ({h: seen[h] for h in made.groups.get(g, ()) if h in seen} for g in ("control_plane", "workers"))
    nodes, planes = planes | workers, {host: found for host, found in planes.items() if found["control_plane"]}
    added = control_plane.profile(made, planes)
    control_plane.configuration(made, recorded, planes, added)
    control_plane.files(made, recorded, planes)
    for host, found in seen.items():
        if host in nodes:
            kubelets.for_joins(made, host, found)
        if host in made.groups.get("etcd", ()):
            machines.etcd_host(made, host, found)
        if host in nodes or host in made.groups.get("etcd", ()):
            made.set(host, **found.get("additions", {}))
            machines.programs(made, host, found)
            machines.runtime(made, host, found, api["nodes"].get(found["identity"], {}).get("runtime") or "")
        if host in made.hosts:
            machines.load_balancer(made, host, found)
        machines.services(made, host, found)
    proxies.describe(made, recorded, api, seen)
    kubelets.describe(made, api["settings"]["kubelet"], nodes, added)
    kubelets.kube_proxy(made, api["settings"]["kube_proxy"])
    _objects(made, recorded, api)
    for name in sorted(ownership.decide(made.variables, made.variables, api["settings"], (), is_complete=True).removed):
        made.note(SUPPLY, f"Add the setting {name}, which a run has made. Otherwise site.yml can remove it")
    _share(made, seen)
    version = made.variables["cluster_kubernetes_version"]
    made.title = f"Export of cluster {pki.cluster_id(seen[first]['ca'])}, Kubernetes {version}"
    made.variables = {name: value for name, value in made.variables.items() if value not in ("", [], {})}
    return made


def _api_host(sources: Mapping[str, hosts.Source], seen: Mapping[str, Found]) -> str:
    clusters = by_value({host: pki.cluster_id(found["ca"]) for host, found in seen.items() if found["ca"]})
    if len(clusters) > 1:
        listed = " and ".join(f"{one} ({some(names)})" for one, names in clusters.items())
        action = "Choose the hosts of one cluster with --limit."
        raise Refusal([Problem(CLUSTER, "clusters", listed, "one", action, "ForeignCluster")])
    answering = [host for host, found in sorted(seen.items()) if found["api"] and found["api"]["answers"]]
    if not answering:
        reasons = {
            host: (seen[host]["api"] or {"error": "no control plane"})["error"] if host in seen else source.error
            for host, source in sources.items()
        }
        listed = "; ".join(f"{reason} ({some(names)})" for reason, names in by_value(reasons).items())
        action = "Include a working control plane, and run as root or with --become."
        raise Refusal([Problem(CLUSTER, "API servers", listed, "an answer from one", action, "NoAPIServer")])
    text = seen[answering[0]]["api"]["settings"]["cluster"]
    if settings.damage(text) or not versions.find(settings.load(text).get("kubernetesVersion")):
        subject, action = f"ConfigMap kube-system/{settings.KUBEADM_CONFIG}", "Restore a copy."
        raise Refusal([Problem(CLUSTER, subject, "none with a release", "that of kubeadm", action, "MissingConfigMap")])
    return answering[0]


def _cluster(made: Export, recorded: Mapping[str, Any], found: Found) -> None:
    endpoint = recorded.get("controlPlaneEndpoint") or found["control_plane"]["server"].removeprefix("https://")
    if not re.fullmatch(r"(\[.*]|[^:]+):\d+", endpoint):
        endpoint = f"[{endpoint}]" if ":" in endpoint and "[" not in endpoint else endpoint
        endpoint += f":{constants.API_PORT}"
    repository, network = recorded.get("imageRepository", ""), found["api"]["network"].get("network")
    made.variables = {
        "cluster_name": recorded.get("clusterName", ""),
        "cluster_kubernetes_version": str(versions.find(recorded["kubernetesVersion"])),
        "cluster_control_plane_endpoint": endpoint,
        "cluster_pod_subnet": find(recorded, "networking.podSubnet") or "",
        "cluster_service_subnet": find(recorded, "networking.serviceSubnet") or "10.96.0.0/12",
        "cluster_dns_domain": find(recorded, "networking.dnsDomain") or "cluster.local",
        "cluster_certificate_renewal": found.get("certificate_renewal", ""),
        "cluster_network": network if network == pod_network.BRIDGE else pod_network.NONE,
        "cluster_image_repository": "" if repository in ("registry.k8s.io", "k8s.gcr.io") else repository,
    }
    if network not in (None, pod_network.BRIDGE):
        made.note(SUPPLY, f"Set cluster_network to {network}, with its manifests or its chart, to manage it again")
    if mode := found["api"]["network"].get("calico_mode"):
        made.note(SUPPLY, f"With cluster_network: calico, also set cluster_calico_mode to {mode}")
    if not made.variables["cluster_pod_subnet"]:
        made.note(SUPPLY, "Set cluster_pod_subnet to the subnet of your pod network. kubeadm has no record of it")


def _etcd(made: Export, record: Mapping[str, Any], seen: Mapping[str, Found]) -> None:
    if record.get("topology") != "external":
        return
    made.variables["cluster_etcd_topology"] = "external"
    members = made.groups.get("etcd", [])
    if any(host in seen for host in members) and len(members) >= len(record["endpoints"]):
        return
    for host in made.groups.pop("etcd", ()):  # runs would take a part of the members for all of them
        if not any(host in others for others in made.groups.values()):
            del made.hosts[host]
    made.variables["cluster_etcd_endpoints"] = record["endpoints"]
    made.variables |= {name: record["files"].get(key, "") for name, key in zip(FILE_VARIABLES, pki.ETCD_CLIENT_FIELDS)}
    made.note(UNMANAGED, f"etcd at {', '.join(record['endpoints'])}: its members, certificates, upgrades and recovery")


def _objects(made: Export, recorded: Mapping[str, Any], api: Found) -> None:
    disabled = {"addon/coredns": find(recorded, "dns.disabled"), "addon/kube-proxy": find(recorded, "proxy.disabled")}
    managed = [phase for phase in _ADDONS if phase in api["finished_phases"] and not disabled[phase]]
    if "addon/coredns" in managed and recorded.get("certificatesDir") == constants.KUBESPRAY_CERTIFICATES:
        managed.remove("addon/coredns")  # before 1.31, kubespray cannot record that it has its own
        made.note(SUPPLY, "An upgrade to 1.31 or older replaces kubespray's CoreDNS. Read docs/kubespray.md before it")
    made.variables["cluster_kubeadm_skip_phases"] = [phase for phase in _ADDONS if phase not in managed]
    own = {_ADDONS[phase] for phase in managed}
    if api.get("dns_cache"):
        made.variables["cluster_dns_cache"] = True
        own.add("DaemonSet node-local-dns")
    for name in sorted({*api["workloads"]} - own):
        made.note(UNMANAGED, f"The {name} in kube-system")
    coredns = api.get("coredns", {})
    named = {name: value for name, value in coredns.get("present", {}).items() if name in coredns["original"]}
    made.variables["cluster_coredns"] = coredns_settings.as_variable(named)
    for name in api.get("manifests", ()):
        made.note(SUPPLY, f"Add the entry {name} to cluster_manifests to manage it again. Its objects stay without it")
    if api["users"]:
        made.note(SUPPLY, "Set cluster_users. Otherwise site.yml removes the rights of these users", api["users"])


def _share(made: Export, seen: Mapping[str, Found]) -> None:
    """Move variables to the group ``all`` if every host that they apply to has the same value."""
    with_kubelet = [host for host, own in made.hosts.items() if "cluster_install_method" in own]
    for name in sorted({name for own in made.hosts.values() for name in own} - {*_OF_ONE_HOST, *_OF_SOME_HOSTS}):
        is_of_all = name.startswith("ansible_") or name in hosts.KEPT or not with_kubelet
        values = [made.hosts[host].get(name) for host in (made.hosts if is_of_all else with_kubelet)]
        others = [own[name] for own in made.hosts.values() if name in own]
        if values[0] is not None and all(one == values[0] for one in (*values, *others)):
            is_cri = name == "cluster_containerd_cri_settings"
            made.variables[name] = machines.without_files(values[0])[0] if is_cri else values[0]
            if made.variables[name] == values[0]:
                for own in made.hosts.values():
                    own.pop(name, None)
    if any("kubespray" in found["kubelet_unit"] for found in seen.values()):
        made.note(SUPPLY, "kubespray built this cluster. docs/kubespray.md describes its takeover, also that of etcd")
