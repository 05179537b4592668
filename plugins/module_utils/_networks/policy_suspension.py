# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Suspend the policies of a cluster while its pods are in two networks.

Neither network knows the pods of the other one, so a policy would also drop the packets that it allows.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from .._common.https_json import Document
from .._kubernetes import network_policies, pods
from .._kubernetes.client import KubeApi
from .._kubernetes.discovery import Discovery
from . import calico_pools, descriptions
from .change import LABEL, temporary

CALICO_POLICIES = f"/apis/{calico_pools.API}/globalnetworkpolicies"
_NAME = "kubeadm-ha-network-change"
_CALICO_KINDS = ("GlobalNetworkPolicy ", "NetworkPolicy.crd.projectcalico.org ")
_OF_USERS = f"labelSelector=!{LABEL}"
_ADMISSION = "admissionregistration.k8s.io/v1"
_POLICY_GROUPS = ("networking.k8s.io", "policy.networking.k8s.io", "crd.projectcalico.org", "cilium.io")
_POLICY_RESOURCES = (
    "networkpolicies",
    "adminnetworkpolicies",
    "baselineadminnetworkpolicies",
    "clusternetworkpolicies",
    "globalnetworkpolicies",
    "ciliumnetworkpolicies",
    "ciliumclusterwidenetworkpolicies",
)
_REFUSAL = (
    "the pod network of this cluster is being changed, so a new policy would block too much or nothing. "
    "Create it after change_network.yml has ended"
)


def policies(api: KubeApi) -> list[str]:
    """Return the namespace and the name of each NetworkPolicy object of the cluster's users."""
    return sorted(map(pods.title, api.each(f"{network_policies.POLICIES}?{_OF_USERS}")))


def own_objects(api: KubeApi, network: descriptions.Network) -> list[str]:
    """Return the users' objects of those kinds that only this network implements."""
    return sorted(name for name, _spec in _own(api, network))


def _own(api: KubeApi, network: descriptions.Network) -> Iterator[tuple[str, Document]]:
    for kind, path in network.own_kinds:
        for entry in api.each(f"/apis/{path}?{_OF_USERS}"):
            place = filter(None, (entry["metadata"].get("namespace"), entry["metadata"]["name"]))
            yield f"{kind} {'/'.join(place)}", entry.get("spec", {})


def of_calico(names: Iterable[str]) -> list[str]:
    """Return those of Calico's ``own_objects`` that ``allowing_all`` suspends."""
    return [name for name in names if name.startswith(_CALICO_KINDS)]


def not_suspendable(api: KubeApi) -> list[str]:
    """Return the policies that Calico would evaluate before the one that allows everything."""
    return sorted(name for name, spec in _own(api, descriptions.CALICO) if comes_first(name, spec))


def comes_first(name: str, spec: Document) -> bool:
    if name.startswith(_CALICO_KINDS):
        return bool(spec.get("tier", "default") != "default" or spec.get("order", 1) <= 0)
    return name.startswith("AdminNetworkPolicy ") or spec.get("tier") == "Admin"


def allowing_all(names: Iterable[str], *, in_calico: bool) -> Iterator[Document]:
    """Yield the policies that suspend those with these names. Policies add up, in each implementation.

    Args:
        names: see ``policies``.
        in_calico: also suspend Calico's own kinds. It evaluates the one with the lowest order first.
    """
    directions = ["Ingress", "Egress"]
    for namespace in sorted({name.partition("/")[0] for name in names}):
        spec = {"podSelector": {}, "policyTypes": directions, "ingress": [{}], "egress": [{}]}
        yield temporary("networking.k8s.io/v1", "NetworkPolicy", _NAME, spec, namespace)
    if in_calico:
        allow = [{"action": "Allow"}]
        of_pods = {"order": 0, "selector": "has(projectcalico.org/namespace)", "types": directions}
        yield temporary(
            calico_pools.API, "GlobalNetworkPolicy", f"default.{_NAME}", {**of_pods, "ingress": allow, "egress": allow}
        )


def refusing_new_ones(api: KubeApi) -> list[Document]:
    """Return the objects with which the API refuses new policies. Servers before 1.30 have no such objects."""
    rule = {"apiGroups": [*_POLICY_GROUPS], "apiVersions": ["*"], "resources": [*_POLICY_RESOURCES]}
    policy = {
        "matchConstraints": {
            "resourceRules": [{**rule, "operations": ["CREATE"]}],
            "objectSelector": {"matchExpressions": [{"key": LABEL, "operator": "DoesNotExist"}]},
        },
        "validations": [{"expression": "false", "message": _REFUSAL}],
    }
    binding = {"policyName": _NAME, "validationActions": ["Deny"]}
    objects = [
        temporary(_ADMISSION, "ValidatingAdmissionPolicyBinding", _NAME, binding),
        temporary(_ADMISSION, "ValidatingAdmissionPolicy", _NAME, policy),
    ]
    return objects if Discovery(api).resource(objects[0]) else []
