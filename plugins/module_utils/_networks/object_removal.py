# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete what a pod network has in the API, when no pod uses it any more."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from .._common.https_json import Document
from .._kubernetes import network_policies
from .._kubernetes.client import KubeApi
from .._kubernetes.discovery import Discovery
from .descriptions import CILIUM, Network

_DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_BINDING, _DEFINITION, _NAMESPACE = "ClusterRoleBinding", "CustomResourceDefinition", "Namespace"
_RBAC = "rbac.authorization.k8s.io"


class Name(NamedTuple):
    """An object in the record of a pod network, such as ``DaemonSet.apps kube-system/calico-node``."""

    kind: str
    group: str
    namespace: str
    name: str

    @classmethod
    def of(cls, text: str) -> Name:
        kind_and_group, _space, place = text.partition(" ")
        kind, _dot, group = kind_and_group.partition(".")
        namespace, _slash, name = place.rpartition("/")
        return cls(kind, group, namespace, name)


def of_enforcer(namespace: str) -> list[Name]:
    """Return the objects that the chart of kube-router leaves for its last pods."""
    kinds = (("ServiceAccount", ""), ("Role", _RBAC), ("RoleBinding", _RBAC))
    return [Name(kind, group, namespace, network_policies.ENFORCER) for kind, group in kinds]


def delete(api: KubeApi, names: Iterable[Name]) -> None:
    """Delete these objects, except definitions and namespaces, which can contain those of other programs.

    The permissions go first. With them, a Calico that ends would mark the network of its node as unavailable.
    """
    discovery = Discovery(api)
    for name in sorted(names, key=lambda name: name.kind != _BINDING):
        if name.kind in (_DEFINITION, _NAMESPACE):
            continue
        metadata = {"name": name.name, "namespace": name.namespace}
        document = {"apiVersion": _api_version(api, name.group), "kind": name.kind, "metadata": metadata}
        if discovery.resource(document):
            api.delete(discovery.path(document))


def _api_version(api: KubeApi, group: str) -> str:
    served = api.find(f"/apis/{group}") if group else None
    return str(served["preferredVersion"]["groupVersion"]) if served else "v1"


def delete_containers(api: KubeApi, network: Network, names: Collection[Name]) -> None:
    """Delete the network's definitions with all their objects, and those of its namespaces that nothing else uses."""
    installed = {name.name for name in names if name.kind == _DEFINITION}
    for definition in api.each(_DEFINITIONS):
        name, group = definition["metadata"]["name"], definition["spec"]["group"]
        is_standard_policy = name in installed and group == "policy.networking.k8s.io"
        is_of_tetragon = group == CILIUM.api_group and not name.startswith(CILIUM.name)
        if (group == network.api_group and not is_of_tetragon) or is_standard_policy:
            api.delete(f"{_DEFINITIONS}/{name}")
    for namespace in (name.name for name in names if name.kind == _NAMESPACE and name.name != "kube-system"):
        path = f"/api/v1/namespaces/{namespace}"
        if not any(any(api.each(f"{path}/{kind}")) for kind in ("pods", "persistentvolumeclaims", "secrets")):
            api.delete(path)


def delete_leases(api: KubeApi, network: Network, namespace: str) -> None:
    """Delete the leases that the network's programs have created, such as that of Cilium's operator."""
    path = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"
    for lease in api.each(path):
        if lease["metadata"]["name"].startswith(f"{network.name}-"):
            api.delete(f"{path}/{lease['metadata']['name']}")


def unmark_nodes(api: KubeApi, network: Network) -> None:
    """Remove the network's annotations and its condition from all nodes."""
    for node in api.nodes():
        path = f"/api/v1/nodes/{node['metadata']['name']}"
        own = [key for key in node["metadata"].get("annotations", ()) if key.startswith(network.node_annotations)]
        if own:
            api.request(
                "PATCH", path, {"metadata": {"annotations": dict.fromkeys(own)}}, "application/merge-patch+json"
            )
        if conditions := list(_deletions_of_conditions(node, network)):
            patch = {"status": {"conditions": conditions}}
            api.request("PATCH", f"{path}/status", patch, "application/strategic-merge-patch+json")


def _deletions_of_conditions(node: Document, network: Network) -> Iterator[Document]:
    for condition in node.get("status", {}).get("conditions", ()):
        if condition.get("reason", "").startswith(network.title):
            yield {"type": condition["type"], "$patch": "delete"}
