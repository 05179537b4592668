# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pod network: its manifests, the checks of them, and the record of it in the cluster."""

from __future__ import annotations

import copy
import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from types import NoneType
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import node_side

from . import network_moves, subnets

BRIDGE, CALICO, CILIUM, FLANNEL, MANIFEST, NONE = "bridge", "calico", "cilium", "flannel", "manifest", "none"
NETWORKS = (BRIDGE, CALICO, CILIUM, FLANNEL, MANIFEST, NONE)
# Networks that are installed from manifests, and those of them in which the collection sets the pod subnet.
FROM_MANIFESTS = (CALICO, CILIUM, FLANNEL, MANIFEST)
_SUBNET_IS_SET = (CALICO, FLANNEL)
# Networks that the collection configures for IPv4 only. A user's own manifest can do more.
_IPV4_ONLY = (FLANNEL,)
# Networks that read a node's part of the pod subnet from its Node object.
_NODE_NETWORKS = (BRIDGE, FLANNEL)

_CALICO_URL = "https://raw.githubusercontent.com/projectcalico/calico/{release}/manifests/calico.yaml"
_FLANNEL_URL = "https://raw.githubusercontent.com/flannel-io/flannel/{release}/Documentation/kube-flannel.yml"
# For each release: the oldest minor version of Kubernetes that uses it, its tag, and the SHA-256 of its manifest.
# Source: the system requirements of each release. Calico's tags before v3.24 have no manifest.
_CALICO_RELEASES = (
    (36, "v3.32.1", "a1df919d9721cf667accdc3e72848911b0cb25cfab7d2478ad0c996302c95744"),
    (32, "v3.31.7", "d6d8a489a4ed8e5b8efd8b339047b496ca657b55ee2e3618e791507b0a853e8d"),
    (29, "v3.29.7", "b200cb3c2c7341717abe98e4acc80a13117bcd2c9c46ad46e8c209c5753f0b2f"),
    (26, "v3.26.5", "2468a8c939658b959860b0e78c3d2f420c53bb08af7511f3d335e051f9db8b22"),
    (22, "v3.24.5", "1e8825b3bc56bd1b2a7565783630a97a09a4fd9f92767d013e4201cf8f88812c"),
)
_FLANNEL_RELEASES = ((20, "v0.28.9", "e875824be2f552b45711dbda91af81b17eb961d00025d914d9fef18fad8f09c0"),)

_NET_CONF = "net-conf.json "
_FLANNEL_CHOICE = re.compile(r"-iface|-public-ip|FLANNELD_(IFACE|PUBLIC_IP)")
_CALICO_CHOICE = "IP_AUTODETECTION_METHOD"
_OLD_CALICO = re.compile(r":v3\.(1?[0-9]|2[01])\.")  # it cannot use the address of the node
_CHECKSUM = re.compile(r"^sha256:[0-9a-f]{64}$")
# Kinds with a pod template.
_POD_TEMPLATES = ("DaemonSet", "Deployment", "StatefulSet", "Job")

Document = dict[str, Any]


@dataclass(frozen=True)
class Source:
    """The source of a manifest.

    Attributes:
        place: a path on the controller, or a URL.
        checksum: ``sha256:`` and 64 hexadecimal digits; None to accept any content.
    """

    place: str
    checksum: str | None = None

    @property
    def is_url(self) -> bool:
        return "://" in self.place


def sources(network: str, manifests: Any, kubernetes: str) -> list[Source]:
    """The manifests of a network: those of the user, or the release for this version of Kubernetes.

    Args:
        network: one of ``NETWORKS``.
        manifests: a list of paths and URLs, or of mappings with ``source`` and an optional ``checksum``. May be empty.
        kubernetes: the version.
    """
    if manifests:
        return [Source(entry) if isinstance(entry, str) else _source(entry) for entry in manifests]
    url, releases = {CALICO: (_CALICO_URL, _CALICO_RELEASES), FLANNEL: (_FLANNEL_URL, _FLANNEL_RELEASES)}.get(
        network, ("", ())
    )
    minor = versions.parse(kubernetes).minor
    found = next((entry for entry in releases if minor >= entry[0]), None)
    return [Source(url.format(release=found[1]), f"sha256:{found[2]}")] if found else []


def is_chart(variables: Mapping[str, Any]) -> bool:
    """Whether the pod network is a release of Helm: Cilium's preset, or an entry with the name of the network."""
    network, entries = variables.get("cluster_network"), variables.get("cluster_charts")
    if entries is None or variables.get("cluster_network_manifests") or network not in (CALICO, CILIUM, FLANNEL):
        return False
    return network == CILIUM or any(find(entry, "name") == network for entry in entries)


def kept_for(variables: Mapping[str, Any], found: Mapping[str, Any]) -> str:
    """A version of Kubernetes whose default manifest the cluster runs, if that of its own version is another one.

    Args:
        variables: values of ``cluster_*`` variables, by name.
        found: see ``cluster_facts.cluster_network``.
    """
    kept = next((f"1.{minor}.0" for minor, tag, _sum in _CALICO_RELEASES if tag == found.get("release")), "")
    if (
        not kept
        or variables["cluster_network"] != CALICO
        or variables["cluster_network_manifests"]
        or is_chart(variables)
    ):
        return ""
    return kept if sources(CALICO, (), kept) != sources(CALICO, (), variables["cluster_kubernetes_version"]) else ""


def outdated(variables: Mapping[str, Any], found: Mapping[str, Any]) -> list[Problem]:
    """The warning for ``kept_for``."""
    version = variables["cluster_kubernetes_version"]
    return [
        Problem(
            host=CLUSTER,
            subject="pod network",
            found=f"Calico {found['release']}",
            expected=f"the release for Kubernetes {version}",
            action=f"To apply {source.place}, run upgrade.yml with -e upgrade_network=true.",
            code="ChartVersion",
        )
        for source in (sources(CALICO, (), version) if kept_for(variables, found) else ())
    ]


def _source(entry: Mapping[str, Any]) -> Source:
    return Source(str(entry["source"]), entry.get("checksum"))


def check_choice(variables: Mapping[str, Any]) -> list[Problem]:
    """Every problem of ``cluster_network`` and its variables that shows without reading a manifest.

    Args:
        variables: values of ``cluster_*`` variables, by name. Versions and subnets can be malformed.
    """
    network = variables.get("cluster_network") or BRIDGE
    manifests = variables.get("cluster_network_manifests") or []
    problems = _malformed(manifests)
    if problems:
        return problems
    if manifests and network not in FROM_MANIFESTS:
        problems.append(
            Problem(
                host=CLUSTER,
                subject="cluster_network_manifests",
                found=", ".join(source.place for source in sources(network, manifests, "")),
                expected=f"none, because cluster_network {network} needs no manifest",
                action="Remove this variable, or set cluster_network to manifest.",
                code="UnusedVariable",
            )
        )
    problems += [] if is_chart(variables) else _no_manifest(network, manifests, variables)
    try:
        pods = subnets.parse(variables["cluster_pod_subnet"])
    except ValueError:
        return problems
    if network in _IPV4_ONLY and not is_chart(variables) and [pod.version for pod in pods] != [4]:
        problems.append(
            Problem(
                host=CLUSTER,
                subject=constants.POD_SUBNET,
                found=", ".join(map(str, pods)),
                expected=f"one IPv4 network, because cluster_network {network} supports no other",
                action="Choose one, or set cluster_network to bridge, or to manifest with your own manifest.",
                code="ConflictingVariables",
            )
        )
    if network == CALICO and not is_chart(variables) and all(pod.version == 6 for pod in pods):
        found, expected = ", ".join(map(str, pods)), "an IPv4 network, alone or with an IPv6 network, for Calico"
        action = "Add one, or set cluster_network to bridge, or to manifest with your own manifest."
        problems.append(Problem(CLUSTER, constants.POD_SUBNET, found, expected, action, "ConflictingVariables"))
    if network in _NODE_NETWORKS and not subnets.allocates_node_networks(variables):
        problems.append(
            Problem(
                host=CLUSTER,
                subject="allocate-node-cidrs in cluster_configuration",
                found="false",
                expected=f"true, because cluster_network {network} needs a subnet for each node",
                action="Remove this argument, or choose another network.",
                code="ConflictingVariables",
            )
        )
    return problems


def _malformed(manifests: Iterable[Any]) -> list[Problem]:
    problems = []
    for entry in manifests:
        fields = {"source": entry} if isinstance(entry, str) else entry
        if not isinstance(fields, Mapping) or not fields.get("source") or set(fields) - {"source", "checksum"}:
            subject, found = "cluster_network_manifests", "another form"
            expected = "a path, a URL, or a mapping of source and checksum"
        elif fields.get("checksum") is not None and not _CHECKSUM.match(str(fields["checksum"])):
            subject, found = f"checksum of {fields['source']}", str(fields["checksum"])
            expected = "sha256: and 64 hexadecimal digits in lower case"
        else:
            continue
        problems.append(Problem(CLUSTER, subject, found, expected, "Correct it.", "InvalidVariable"))
    return problems


def _no_manifest(network: str, manifests: Sequence[Any], variables: Mapping[str, Any]) -> list[Problem]:
    version = str(variables["cluster_kubernetes_version"])
    try:
        if network not in FROM_MANIFESTS or sources(network, manifests, version):
            return []
    except ValueError:
        return []  # input.py refuses the version
    hint = {
        CILIUM: " Or run site.yml, which installs Cilium's chart.",
        CALICO: f" No release of Calico with a manifest supports Kubernetes {version}.",
    }.get(network, "")
    return [
        Problem(
            host=CLUSTER,
            subject="cluster_network_manifests",
            found="none",
            expected=f"a manifest for cluster_network {network}",
            action=f"Set a path on this controller, or a URL.{hint}",
            code="MissingVariable",
        )
    ]


def prepare(
    network: str,
    read: Iterable[tuple[str, Sequence[Any]]],
    pods: Sequence[subnets.Network],
    cni_bin_dir: str | None,
    *,
    complete: bool = True,
) -> tuple[list[Document], list[Problem]]:
    """Check the objects of a pod network, and set the pod subnet in them.

    Args:
        network: one of ``NETWORKS``.
        read: for each manifest its path or URL, and its documents.
        pods: the pod subnet.
        cni_bin_dir: where the container runtimes look for CNI plugins; None if unknown.
        complete: ``read`` has all manifests of the network.

    Returns:
        The objects to apply, and every problem.
    """
    objects: list[Document] = []
    problems: list[Problem] = []
    seen: dict[str, str] = {}
    for place, documents in read:
        for number, document in enumerate(flat(documents), start=1):
            if not is_object(document):
                # Only the names of its fields: the values may be secret.
                fields = ", ".join(map(str, document)) if isinstance(document, Mapping) else type(document).__name__
                found, expected = f"document {number}: {fields or 'nothing'}", "apiVersion, kind and metadata.name"
                problems.append(Problem(CLUSTER, place, found, expected, "Correct the manifest.", "InvalidManifest"))
                continue
            if name(document) in seen:
                found, action = f"{name(document)}, also in {seen[name(document)]}", "Remove one of them."
                problems.append(Problem(CLUSTER, place, found, "each object once", action, "InvalidManifest"))
            seen[name(document)] = place
            objects.append(copy.deepcopy(document))
    has_subnet = network not in _SUBNET_IS_SET or _set_subnet(network, objects, pods)
    if complete and not problems and not has_subnet:
        expected = {
            FLANNEL: "a ConfigMap with net-conf.json, as in the manifest of Flannel",
            CALICO: "a DaemonSet with the container calico-node, as in the manifest of Calico",
        }[network]
        action = "Correct cluster_network_manifests, or set cluster_network to manifest."
        found = "no field for the pod subnet"
        problems.append(Problem(CLUSTER, f"manifest of {network}", found, expected, action, "InvalidManifest"))
    for document in objects:
        problems += _other_subnets(document, seen[name(document)], pods)
        problems += _disabled_families(document, seen[name(document)], pods)
        problems += _other_plugin_folders(document, seen[name(document)], cni_bin_dir)
    return objects, problems


def name(document: Mapping[str, Any]) -> str:
    """Kind, group, namespace and name of an object, such as ``DaemonSet.apps kube-system/calico-node``."""
    metadata = document["metadata"]
    group = document["apiVersion"].rpartition("/")[0]
    kind = document["kind"] + (f".{group}" if group else "")
    return f"{kind} " + (f"{metadata['namespace']}/" if metadata.get("namespace") else "") + str(metadata["name"])


def record(
    network: str, objects: Iterable[Mapping[str, Any]], calico_mode: str = "", *, enforcer: bool = False
) -> Document:
    """The ConfigMap that records the network and its objects, for the checks of later runs."""
    data = {"network": network, "objects": "".join(f"{line}\n" for line in sorted(map(name, objects)))}
    if enforcer:
        data["policies"] = "kube-router"
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": constants.NETWORK_RECORD_NAME, "namespace": constants.NETWORK_RECORD_NAMESPACE},
        "data": {**data, "calico_mode": calico_mode} if calico_mode else data,
    }


def check_record(network: str, objects: Iterable[str], found: Mapping[str, Any]) -> tuple[list[Problem], list[Problem]]:
    """Compare ``cluster_network`` and its objects with those of the running cluster.

    Args:
        network: the value of ``cluster_network``.
        objects: names of the objects in its manifests.
        found: ``network`` and ``objects`` of the record; empty if the cluster has none.

    Returns:
        Errors and warnings.
    """
    current = found.get("network")
    if not current:
        return [], []
    if network != current:
        expected = f"{current}, as in the running cluster"
        if network == NONE:
            action = "This run does not change the pod network, and does not repair it."
            return [], [Problem(CLUSTER, "cluster_network", network, expected, action, "UnmanagedNetwork")]
        action = (
            f"Set it to {current}. No run makes this change. To replace the network, remove it by hand first. Then "
            f"delete the ConfigMap {constants.NETWORK_RECORD_NAME} in {constants.NETWORK_RECORD_NAMESPACE}."
        )
        if network_moves.is_possible(current, network):
            action = f"Run change_network.yml, which moves the cluster to {network}. Or set it to {current}."
        return [Problem(CLUSTER, "cluster_network", network, expected, action, "FixedSetting")], []
    old = sorted(set(found.get("objects") or ()) - set(objects))
    if not old:
        return [], []
    expected, action = "only objects of the current manifests", "Delete them if the network does not need them."
    return [], [Problem(CLUSTER, "pod network", ", ".join(old), expected, action, "OldNetworkObjects")]


def check_configurations(host: str, network: str, found: Iterable[str]) -> tuple[list[Problem], list[Problem]]:
    """CNI configurations of other pod networks on a new node. Container runtimes use the first file by name.

    Args:
        host: its inventory name.
        network: the value of ``cluster_network``.
        found: names of the files in ``CNI_CONFIGURATIONS``.

    Returns:
        Errors and warnings.
    """
    bridge = constants.BRIDGE_CONFIGURATION
    others = sorted(set(found) - ({bridge} if network == BRIDGE else set()))
    if not others or node_side.chosen(others):  # during a change of the pod network, a node has those of both
        return [], []
    action = "Remove the files of other networks: the container runtime uses the first file by name."
    if network == NONE:
        action = "Keep the files of your own pod network, and remove others: the runtime uses the first file by name."
    is_used = network == BRIDGE and others[0] < bridge
    if network != BRIDGE and bridge in others:
        others, action, is_used = [bridge], "Stop and disable bridge-network.service, and remove this file.", True
    problem = Problem(
        host=host,
        subject=f"CNI configuration in {constants.CNI_CONFIGURATIONS}",
        found=", ".join(others),
        expected=f"only that of cluster_network {network}",
        action=action,
        code="CNIConfiguration",
    )
    return ([problem], []) if is_used else ([], [problem])


def check_taken_over(host: str, network: str, found: Iterable[str]) -> list[Problem]:
    """Refuse to install another pod network on a node that the collection did not create.

    Args:
        host: its inventory name.
        network: the value of ``cluster_network``.
        found: names of the files in ``CNI_CONFIGURATIONS``. The container runtime uses the first one.
    """
    used = min(found, default="")
    own = constants.BRIDGE_CONFIGURATION if network == BRIDGE else network
    if not used or network in ("", NONE, MANIFEST) or own in used:
        return []
    action = "Set cluster_network to none. Then the pod network stays as it is."
    subject = f"CNI configuration in {constants.CNI_CONFIGURATIONS}"
    return [Problem(host, subject, used, f"that of cluster_network {network}", action, "CNIConfiguration")]


def has_objects(documents: Iterable[Any]) -> bool:
    """Whether a manifest has more than comments and empty lists."""
    return any(True for _document in flat(documents))


def flat(documents: Iterable[Any]) -> Iterator[Any]:
    """All documents that are not empty, with the items of each List in its place."""
    for document in documents:
        if _is_list(document):
            yield from flat(_with_kind(item, document) for item in document["items"] or ())
        elif document is not None:
            yield document


def _is_list(document: Any) -> bool:
    has_items = isinstance(document, Mapping) and "items" in document
    return has_items and str(document.get("kind")).endswith("List") and isinstance(document["items"], (list, NoneType))


def _with_kind(item: Any, parent: Mapping[str, Any]) -> Any:
    """The API server leaves the kind out of the items of a list such as ConfigMapList."""
    kind = str(parent["kind"]).removesuffix("List")
    if not kind or not isinstance(item, Mapping) or item.get("kind") or item.get("apiVersion"):
        return item
    return {**item, "apiVersion": parent.get("apiVersion"), "kind": kind}


def is_object(document: Any) -> bool:
    return (
        isinstance(document, Mapping)
        and all(isinstance(document.get(key), str) for key in ("apiVersion", "kind"))
        and isinstance(document.get("metadata"), Mapping)
        and isinstance(document["metadata"].get("name"), str)
    )


def _set_subnet(network: str, objects: Sequence[Document], pods: Sequence[subnets.Network]) -> bool:
    """Set the pod subnet in the objects of this network. Returns False if none has a field for it."""
    subnet = next((str(pod) for pod in pods if pod.version == 4), "")
    done = False
    for document in objects:
        if network == FLANNEL and document["kind"] == "ConfigMap":
            settings = _net_conf(document)
            if isinstance(settings, dict):
                done = True
                if settings.get("Network") != subnet:
                    document["data"]["net-conf.json"] = json.dumps({**settings, "Network": subnet}, indent=2) + "\n"
        if network == CALICO and document["kind"] == "DaemonSet":
            for container in containers(document, ("containers",)):
                if container.get("name") == "calico-node":
                    others = [e for e in _mappings(container.get("env")) if e.get("name") != "CALICO_IPV4POOL_CIDR"]
                    container["env"] = [*others, {"name": "CALICO_IPV4POOL_CIDR", "value": subnet}]
                    done = True
    return done


def _conflict(document: Mapping[str, Any], place: str, found: str, expected: str, action: str) -> Problem:
    return Problem(CLUSTER, f"{name(document)} in {place}", found, expected, action, "ManifestConflict")


def _other_subnets(document: Mapping[str, Any], place: str, pods: Sequence[subnets.Network]) -> list[Problem]:
    """Pod networks in an object that are not in the pod subnet."""
    expected = f"{', '.join(map(str, pods))}, as in {constants.POD_SUBNET}"
    return [
        _conflict(document, place, f"{key}: {text}", expected, f"Correct the manifest, or {constants.POD_SUBNET}.")
        for key, text in _pod_networks(document)
        if not _agrees(key, text, pods)
    ]


def _disabled_families(document: Mapping[str, Any], place: str, pods: Sequence[subnets.Network]) -> list[Problem]:
    """Families of the pod subnet for which Cilium would give pods no address."""
    if name(document).rpartition("/")[2] != "cilium-config":
        return []
    return [
        _conflict(
            document,
            place,
            found=f"{key}: {text}",
            expected=f"true, because {constants.POD_SUBNET} has {pod}",
            action=f"Render the manifest with `--set ipv{pod.version}.enabled=true`.",
        )
        for pod in pods
        for key, text in _pairs(document.get("data"), (f"enable-ipv{pod.version}",))
        if text == "false"
    ]


def use_node_address(objects: Iterable[Document]) -> None:
    """Let Flannel and Calico use the address of their node, unless the manifest chooses one.

    Flannel would take the interface of the default route, and prefer keepalived's virtual IP to an address from DHCP
    (pkg/ip/iface.go). Calico would take the first interface.
    """
    for container in (one for document in objects for one in containers(document, ("containers",))):
        given = _mappings(container.get("env"))
        if container.get("name") == "kube-flannel" and not _FLANNEL_CHOICE.search(str(container)):
            own = {"name": "FLANNELD_IFACE", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}}
            container["env"] = [*given, own]
        is_calico = container.get("name") == "calico-node" and not _OLD_CALICO.search(str(container.get("image")))
        if is_calico and all(one.get("name") != _CALICO_CHOICE for one in given):
            container["env"] = [*given, {"name": _CALICO_CHOICE, "value": "kubernetes-internal-ip"}]
        names = {entry.get("name") for entry in given}
        if is_calico and "CALICO_IPV6POOL_CIDR" in names and "IP6_AUTODETECTION_METHOD" not in names:
            container["env"].append({"name": "IP6_AUTODETECTION_METHOD", "value": "kubernetes-internal-ip"})


def _agrees(key: str, text: str, pods: Sequence[subnets.Network]) -> bool:
    """Flannel's network must be the pod subnet. An address pool can be a part of it."""
    try:
        networks = subnets.parse(re.sub(r"[,\s]+", ",", text.strip()))
    except ValueError:
        return False
    if key.startswith(_NET_CONF):
        return all(network in pods for network in networks)
    return all(any(subnets.overlap(n, pod) and n.prefixlen >= pod.prefixlen for pod in pods) for n in networks)


def _pod_networks(document: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Keys and values of the fields in which Flannel, Calico and Cilium have their pod networks.

    Sources: Flannel's Documentation/configuration.md; Calico's reference of calico/node, of IPPool and of the
    operator's Installation; Cilium's flags cluster-pool-ipv{4,6}-cidr.
    """
    kind = document["kind"]
    if kind == "ConfigMap":
        yield from _pairs(_net_conf(document), ("Network", "IPv6Network"), _NET_CONF)
        yield from _pairs(document.get("data"), ("cluster-pool-ipv4-cidr", "cluster-pool-ipv6-cidr"))
    elif kind in _POD_TEMPLATES:
        for container in containers(document, ("containers", "initContainers")):
            variables = {str(entry.get("name")): entry.get("value") for entry in _mappings(container.get("env"))}
            yield from _pairs(variables, ("CALICO_IPV4POOL_CIDR", "CALICO_IPV6POOL_CIDR"))
    elif kind == "IPPool" and "projectcalico.org" in document["apiVersion"]:
        yield from _pairs(document.get("spec"), ("cidr",))
    elif kind == "Installation" and document["apiVersion"].startswith("operator.tigera.io"):
        for pool in _mappings(find(document, "spec.calicoNetwork.ipPools")):
            yield from _pairs(pool, ("cidr",))


def _pairs(values: Any, keys: Iterable[str], prefix: str = "") -> Iterator[tuple[str, str]]:
    if isinstance(values, Mapping):
        yield from ((prefix + key, str(values[key])) for key in keys if values.get(key))


def _other_plugin_folders(document: Mapping[str, Any], place: str, cni_bin_dir: str | None) -> list[Problem]:
    """Folders for CNI plugins that the container runtimes do not use. All nodes would stay NotReady."""
    if not cni_bin_dir or document["kind"] != "DaemonSet":
        return []
    volumes = _mappings(find(document, "spec.template.spec.volumes"))
    paths = {str(find(volume, "hostPath.path")).rstrip("/") for volume in volumes}
    return [
        Problem(
            host=CLUSTER,
            subject="cluster_cni_bin_dir",
            found=cni_bin_dir,
            expected=f"{path}, where {name(document)} in {place} installs its plugins",
            action="Set it to this folder, or correct the manifest.",
            code="ManifestConflict",
        )
        for path in sorted(paths)
        if path.endswith("/cni/bin") and path != cni_bin_dir.rstrip("/")
    ]


def containers(document: Mapping[str, Any], keys: Iterable[str]) -> Iterator[dict[str, Any]]:
    for key in keys:
        yield from _mappings(find(document, f"spec.template.spec.{key}"))


def _mappings(value: Any) -> list[dict[str, Any]]:
    return [entry for entry in value if isinstance(entry, dict)] if isinstance(value, list) else []


def _net_conf(document: Mapping[str, Any]) -> Any:
    """Flannel's settings in a ConfigMap; None if it has none."""
    data = document.get("data")
    try:
        return json.loads(data["net-conf.json"]) if isinstance(data, Mapping) else None
    except (KeyError, TypeError, ValueError):
        return None
