# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The releases of an inventory: its own entries, and presets with values from the cluster. Pure."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, NamedTuple

from ansible.utils.vars import merge_hash

from ansible_collections.kubeadm.ha.plugins.module_utils._common import https_json, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import (
    DNS_CACHE,
    GATEWAY,
    GATEWAY_API,
    NAMES,
    POLICIES,
    STORAGE,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find

from .. import pod_network, subnets
from . import dns_cache, preset_values
from .preset_values import ON_CONTROL_PLANES
from .release import ABSENT, Release

CILIUM, METRICS_SERVER, METALLB, POOL = pod_network.CILIUM, "metrics-server", "metallb", "metallb-pool"
_BUNDLED_CHARTS = Path(__file__).resolve().parents[4] / "playbooks/files"
_WITHOUT_VARIABLE = "To change a preset, also set its variable. If you have turned the preset off, delete this entry."
_PRIVILEGED = {"pod-security.kubernetes.io/enforce": "privileged"}
_OPEN_END = 99


class Version(NamedTuple):
    """A version of a chart, the minor versions of Kubernetes that it supports, and its SHA-256 if it is known."""

    number: str
    minors: range
    sha256: str = ""


class Preset(NamedTuple):
    """A chart that a variable turns on. A run takes the first of its versions that supports the cluster."""

    namespace: str
    repository: str
    versions: Sequence[Version]


PRESETS = {
    CILIUM: Preset(
        "kube-system",
        "https://helm.cilium.io",
        (
            Version("1.19.6", range(31, 35), "21c43cf53841f9ab0375047d95aa4c64051ea52bbd2c679416e6408f5f1c9179"),
            Version("1.18.12", range(30, 34), "5923f9d9fcb11bc4692ad52353cc791b935d96e09ba0c535c5a8b88ea8a37572"),
            Version("1.20.0", range(33, 37), "c5f013912360d1a334f44ef25f36da59ba3414cdb48f466ee12d0c4fdff27883"),
        ),
    ),
    METALLB: Preset("metallb-system", "https://metallb.github.io/metallb", [Version("0.16.1", range(20, _OPEN_END))]),
    METRICS_SERVER: Preset(
        "kube-system",
        "https://kubernetes-sigs.github.io/metrics-server",
        (Version("3.13.1", range(31, _OPEN_END)), Version("3.12.2", range(27, _OPEN_END))),
    ),
    POLICIES: Preset("kube-system", "", ()),  # kube-router publishes no chart
    DNS_CACHE: Preset("kube-system", "", ()),
    STORAGE: Preset(
        "local-path-storage",
        "oci://ghcr.io/rancher/local-path-provisioner/charts",
        [Version("0.0.37", range(20, _OPEN_END))],
    ),
    GATEWAY_API: Preset(
        "traefik",
        "https://github.com/kubernetes-sigs/gateway-api/releases/download",
        [Version("1.5.1", range(31, _OPEN_END), "751002b3b91a87f7ae3bd2517c79a47a8d7ed6702901808a1cf9bd97d284f9b8")],
    ),
    GATEWAY: Preset("traefik", "https://traefik.github.io/charts", [Version("41.3.0", range(25, _OPEN_END))]),
}


def releases(
    cluster: Mapping[str, Any], entries: Sequence[Mapping[str, Any]], groups: Mapping[str, Collection[str]], folder: str
) -> tuple[Release, ...]:
    """Return all releases in the order of their installation. An entry with the name of a preset changes that preset.

    Args:
        cluster: the variables of the cluster, without problems.
        entries: ``cluster_charts``.
        groups: the hosts by group.
        folder: the base of relative paths.
    """
    # An entry with its own chart or state is the user's release, and changes no preset that the user has not asked for.
    own = {entry["name"] for entry in entries if entry.get("chart") or entry.get("state") == ABSENT}
    presets = {
        release.name: release
        for release in _presets(cluster, groups)
        if not (release.is_default and release.name in own)
    }
    network = cluster["cluster_network"] if pod_network.is_chart(cluster) else ""
    names = [entry["name"] for entry in entries]
    # Nothing runs without the pod network. Entries before it can have definitions that it needs.
    after_network = names.index(network) + 1 if network in names else 0
    unchanged_presets = [{"name": name} for name in presets if name not in (*names, POOL)]
    ordered = []
    for entry in [*entries[:after_network], *unchanged_presets, *entries[after_network:]]:
        release = _release_from_entry(entry, presets, folder, network)
        if release.name == METALLB and release.state == ABSENT and POOL not in names:
            ordered += [Release(POOL, release.namespace, state=ABSENT), release]
        elif release.preset == METALLB and POOL not in names:
            ordered += [release, replace(presets[POOL], namespace=release.namespace)]
        else:
            ordered.append(release)
    return _gateway_after_its_needs(sorted(ordered, key=lambda release: not release.early))


def _release_from_entry(entry: Mapping[str, Any], presets: Mapping[str, Release], folder: str, network: str) -> Release:
    fields = {key: value for key, value in entry.items() if value is not None}
    base = presets.get(fields["name"]) or Release(fields["name"], _default_namespace(fields))
    if files := fields.pop("values_files", ()):
        base = _with_values_files(base, files, fields.get("values", {}))
    release = replace(_with_entry(base, fields), folder=folder, is_network=fields["name"] == network)
    if release.preset == CILIUM:
        return replace(release, defaults=_cilium_defaults(release.values))
    return release


def _default_namespace(entry: Mapping[str, Any]) -> str:
    """Return the namespace of an entry that changes no active preset. It may name a preset that is turned off."""
    name = entry["name"].removesuffix("-pool")
    # Released inventories can have these names for their own releases, whose namespace is "default" then.
    if "chart" in entry or name in NAMES:
        return "default"
    return PRESETS[name].namespace if name in PRESETS else "default"


def _gateway_after_its_needs(ordered: Sequence[Release]) -> tuple[Release, ...]:
    """Move the gateway behind MetalLB and Gateway API.

    An entry that changes a preset also moves it. Helm would wait in vain for the address of the gateway.
    """
    last_needed = max(
        (index for index, release in enumerate(ordered) if release.name in (METALLB, POOL, GATEWAY_API)), default=0
    )
    return (
        *sorted(ordered[: last_needed + 1], key=lambda release: release.preset == GATEWAY),
        *ordered[last_needed + 1 :],
    )


def _with_values_files(base: Release, files: Sequence[Mapping[str, Any]], entry_values: Mapping[str, Any]) -> Release:
    base_text = json.dumps(base.values, ensure_ascii=False, sort_keys=True)
    entry_text = json.dumps(entry_values, ensure_ascii=False, sort_keys=True)
    values = dict(base.values)
    for file in files:
        for document in file["documents"]:
            values = merge_hash(values, document)
    return replace(base, values=values, texts=(base_text, *(file["text"] for file in files), entry_text))


def _with_entry(base: Release, entry: Mapping[str, Any]) -> Release:
    """Return the release with the entry's fields. Another chart or version inherits no version or checksum."""
    changes: dict[str, Any] = {
        name: merge_hash(dict(getattr(base, name)), dict(entry.get(name, {})))
        for name in ("values", "namespace_labels")
    }
    if "chart" in entry and not (entry["chart"] == base.chart and base.repository):
        changes |= {"repository": entry.get("repository", ""), "version": entry.get("version", "")}
    if "version" in entry or changes.get("version") == "":
        changes |= {"checksum": entry.get("checksum", ""), "follows": False}
    elif "checksum" in entry:
        changes["follows"] = False
    return replace(base, **{**entry, **changes})


def _presets(cluster: Mapping[str, Any], groups: Mapping[str, Collection[str]]) -> Iterator[Release]:
    minor = versions.parse(cluster["cluster_kubernetes_version"]).minor
    replicas = min(2, len(groups["control_plane"]) + len(groups["workers"]))
    if cluster["cluster_network"] == CILIUM and pod_network.is_chart(cluster):
        yield _preset(CILIUM, minor, _cilium_values(cluster, replicas))
    if preset_values.needs_enforcer(cluster):
        chart = str(_BUNDLED_CHARTS / POLICIES)
        yield Release(
            POLICIES,
            PRESETS[POLICIES].namespace,
            chart,
            values=preset_values.policies(cluster),
            defaults=preset_values.policy_defaults(cluster),
            preset=POLICIES,
            is_default=cluster["cluster_network_policy"] is None,
        )
    if cluster[dns_cache.VARIABLE]:
        chart = str(_BUNDLED_CHARTS / DNS_CACHE)
        yield Release(
            DNS_CACHE, PRESETS[DNS_CACHE].namespace, chart, values=dns_cache.values(cluster), preset=DNS_CACHE
        )
    if cluster["cluster_metallb_addresses"]:
        values = {
            "frrk8s": {"enabled": False},  # only BGP needs it
            "controller": {"tolerations": ON_CONTROL_PLANES},
            "speaker": {"ignoreExcludeLB": not groups["workers"]},  # kubeadm excludes control planes with a label
        }
        yield replace(_preset(METALLB, minor, values), namespace_labels=_PRIVILEGED)
        pool = {"addresses": [*map(_as_range, cluster["cluster_metallb_addresses"])]}
        yield Release(POOL, PRESETS[METALLB].namespace, str(_BUNDLED_CHARTS / POOL), values=pool)
    if cluster["cluster_metrics_server"]:
        values = {
            "replicas": replicas,
            "tolerations": ON_CONTROL_PLANES,
            "affinity": preset_values.anti_affinity(METRICS_SERVER),
        }
        unverified = {"args": ["--kubelet-insecure-tls"]} if cluster["cluster_kubelet_certificates"] is False else {}
        yield _preset(METRICS_SERVER, minor, values | unverified)
    if cluster["cluster_storage"] == "local-path":  # its helper pods mount a folder of the node
        yield replace(_preset(STORAGE, minor, preset_values.storage()), namespace_labels=_PRIVILEGED)
    if cluster["cluster_gateway"] == GATEWAY:
        yield _preset(GATEWAY_API, minor, {})
        labels = {} if cluster["cluster_metallb_addresses"] else _PRIVILEGED  # for the ports of the nodes
        yield replace(
            _preset(GATEWAY, minor, preset_values.gateway(cluster, groups, replicas)), namespace_labels=labels
        )


def _preset(name: str, minor: int, values: Mapping[str, Any]) -> Release:
    preset = PRESETS[name]
    nearest = min(preset.versions, key=lambda version: min(abs(minor - supported) for supported in version.minors))
    return with_version(
        Release(name, preset.namespace, name, preset.repository, values=values, preset=name, follows=True),
        nearest.number,
    )


def with_version(release: Release, number: str) -> Release:
    """Return the release of a preset with this version of its chart."""
    sha256 = next((version.sha256 for version in PRESETS[release.preset].versions if version.number == number), "")
    return replace(release, version=number, checksum=f"sha256:{sha256}" if sha256 else "")


def _cilium_values(cluster: Mapping[str, Any], replicas: int) -> dict[str, Any]:
    pods = {pod.version: str(pod) for pod in subnets.parse(cluster["cluster_pod_subnet"])}
    pools = {f"clusterPoolIPv{family}PodCIDRList": [subnet] for family, subnet in pods.items()}
    values: dict[str, Any] = {
        **{f"ipv{family}": {"enabled": family in pods} for family in (4, 6)},
        "ipam": {"mode": "kubernetes"} if subnets.allocates_node_networks(cluster) else {"operator": pools},
        "cni": {"binPath": cluster["cluster_cni_bin_dir"]},
        "operator": {"replicas": replicas},
    }
    if 4 not in pods:
        values["underlayProtocol"] = "ipv6"
    skipped = kubeadm_config.skipped_phases(cluster["cluster_configuration"], cluster["cluster_kubeadm_skip_phases"])
    if {"addon", "addon/kube-proxy"} & {*skipped}:
        host, port = https_json.split_endpoint(cluster["cluster_control_plane_endpoint"])
        values |= {"kubeProxyReplacement": True, "k8sServiceHost": host, "k8sServicePort": port}
    return values


def _cilium_defaults(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values that restart Cilium's pods after a change, and that make host ports work.

    Its pods read their settings only when they start. Beside kube-proxy, host ports need portmap.

    Envoy keeps the xDS mode ``split``, which is the only one before 1.20. In the chart's default mode ``ads``, the
    agent of 1.20.0 and Envoy can loop without end. Source: cilium/cilium#47624.

    The agent's first container marks its requests for a host firewall, and Cilium's rules then keep kube-proxy from
    masquerading them. So the agent could not restart on a host whose default route is in another network.
    """
    envoy = {"rollOutPods": True, "xdsMode": "split"}
    common: dict[str, Any] = {"rollOutCiliumPods": True, "operator": {"rollOutPods": True}, "envoy": envoy}
    if not find(values, "hostFirewall.enabled"):
        common["extraEnv"] = [{"name": "CILIUM_ENABLE_K8S_HOST_FIREWALL_BYPASS", "value": "false"}]
    host_port_settings = (
        "kubeProxyReplacement",
        "cni.chainingTarget",
        "cni.customConf",
        "cni.configMap",
        "hostPort.enabled",
    )
    needs_portmap = all(find(values, name) in (None, False, "false", "") for name in host_port_settings)
    return {**common, "cni": {"chainingMode": "portmap"}} if needs_portmap else common


def _as_range(text: str) -> str:
    """Return the entry as a range or a subnet, because MetalLB accepts no single address."""
    return text.replace(" ", "") if "-" in text or "/" in text else str(ipaddress.ip_network(text))


def unsupported(release: Release, number: str, kubernetes: versions.Version) -> list[Problem]:
    """Return a warning if this version of a preset's chart does not support a version of Kubernetes."""
    known = PRESETS[release.preset].versions if release.preset else ()
    same_minor = [version for version in known if version.number.split(".")[:2] == number.split(".")[:2]]
    if not same_minor or kubernetes.minor in same_minor[0].minors:
        return []
    minors = same_minor[0].minors
    end = "and later" if minors.stop == _OPEN_END else f"to 1.{minors[-1]}"
    supporting = next((version.number for version in known if kubernetes.minor in version.minors), "")
    version_advice = f"version: {supporting}" if supporting else "such a version"
    action = f"Add an entry {release.name} to cluster_charts, with {version_advice}"
    found, expected = f"version {number}, which supports 1.{minors[0]} {end}", f"a version for Kubernetes {kubernetes}"
    command = "upgrade.yml with -e upgrade_network=true" if release.is_network else "site.yml"
    return [Problem(CLUSTER, release.subject, found, expected, f"{action}, and run {command}.", "ChartVersion")]


def check(cluster: Mapping[str, Any], wanted: Sequence[Release]) -> Iterator[Problem]:
    """Check the releases of an inventory, whose entries each have a valid form."""
    yield from preset_values.check(cluster)
    keys: set[str] = set()
    for release in wanted:
        is_archive = release.chart.startswith(("http://", "https://"))
        if release.key in keys:
            yield _invalid(release, "two entries", "one", "Remove one of them.")
        elif release.state == ABSENT and release.is_network:
            action = "Remove state. To stop managing it, remove the entry and set cluster_network to none."
            yield Problem(
                CLUSTER,
                release.subject,
                "state: absent for the pod network",
                "that it stays installed",
                action,
                "FixedSetting",
            )
        elif release.once and (release.preset or release.is_network):
            off = "Set cluster_network to none" if release.is_network else "Remove the variable of the preset"
            action = f"{off}, and give the entry its chart, version, namespace and values."
            yield _invalid(release, "once for a release that follows the cluster's settings", "your own chart", action)
        elif release.state != ABSENT and not release.chart:
            action = _WITHOUT_VARIABLE if release.name in PRESETS else "Add it."
            yield _invalid(release, "no chart", "a name, an address or a path", action)
        elif release.state != ABSENT and not release.version and not release.path and not is_archive:
            yield _invalid(release, "no version", "a version, so that each run installs the same", "Add it.")
        keys.add(release.key)
    proxy = cluster["cluster_kube_proxy_configuration"]
    if cluster["cluster_metallb_addresses"] and proxy.get("mode") == "ipvs" and not find(proxy, "ipvs.strictARP"):
        subject, expected = "cluster_kube_proxy_configuration", "ipvs.strictARP: true, which MetalLB needs"
        yield Problem(CLUSTER, subject, "mode: ipvs alone", expected, "Add it.", "ConflictingVariables")


def _invalid(release: Release, found: str, expected: str, action: str) -> Problem:
    return Problem(CLUSTER, f"cluster_charts, {release.subject}", found, expected, action, "InvalidVariable")
