# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects that say what the tokens of pools may read, and what their nodes may claim to be."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Mapping

from .._common import constants
from .._common.https_json import Document, RequestFailed
from . import apply, pools, records
from .client import KubeApi
from .discovery import Discovery
from .users import cluster_binding

POLICY = "kubeadm-ha-pools"
_ROLE = "kubeadm-ha:pool-tokens"
_RBAC, _ADMISSION = "rbac.authorization.k8s.io", "admissionregistration.k8s.io/v1"

# Each is an expression of CEL, and the message for a node that breaks it. Others than the kubelet, such as a cloud
# controller, may add addresses and subnets, which the kubelet then keeps.
_VALIDATIONS = {
    f"object.metadata.?labels['{constants.POOL}'].orValue('') == variables.pool": (
        f"a node of a pool needs the label {constants.POOL} with the name of its pool"
    ),
    "object.?status.?addresses.orValue([]).all(one,"
    " (one.type == 'InternalIP' && one.address == variables.address)"
    " || (one.type == 'Hostname' && one.address == object.metadata.name)"
    " || (oldObject != null && one in oldObject.?status.?addresses.orValue([])))": (
        "a node of a pool may only report the address in its name"
    ),
    "object.?spec.?podCIDRs.orValue([]).all(one, oldObject != null && one in oldObject.?spec.?podCIDRs.orValue([]))": (
        "a node of a pool may not choose the subnet of its pods"
    ),
    "oldObject != null || variables.taints[variables.pool].all(wanted, object.?spec.?taints.orValue([]).exists(one,"
    " wanted == one.key + '=' + one.?value.orValue('') + ':' + one.effect))": (
        "a node of a pool has to register with the taints of its pool"
    ),
}


def objects(record: Document) -> list[Document]:
    """Return the objects for a record. The record comes last, because the approver then admits machines."""
    return [*_policy(record.get("pools", {})), *_permissions(), records.described(pools.RECORD, record)]


def _permissions() -> list[Document]:
    """What ``kubeadm join`` needs on a worker. Unlike kubeadm's tokens, these cannot read the uploaded certificates."""
    requests = {"apiGroups": ["certificates.k8s.io"], "resources": ["certificatesigningrequests"]}
    config_maps = {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}
    binding = cluster_binding(_ROLE, _ROLE, "Group", pools.ALL_TOKENS)
    in_namespace = {"name": _ROLE, "namespace": "kube-system"}
    return [
        {
            "apiVersion": f"{_RBAC}/v1",
            "kind": "ClusterRole",
            "metadata": {"name": _ROLE},
            "rules": [
                {**requests, "verbs": ["create", "get", "list", "watch"]},
                {"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]},
            ],
        },
        binding,
        {
            "apiVersion": f"{_RBAC}/v1",
            "kind": "Role",
            "metadata": in_namespace,
            "rules": [{**config_maps, "resourceNames": ["kubeadm-config", "kubelet-config", "kube-proxy"]}],
        },
        {**binding, "kind": "RoleBinding", "metadata": in_namespace, "roleRef": {**binding["roleRef"], "kind": "Role"}},
    ]


def _policy(by_name: Mapping[str, Document]) -> list[Document]:
    """The admission plugin NodeRestriction lets a kubelet register with any address, subnet and taints."""
    names = "|".join(sorted(by_name))
    taints = {
        name: [f"{taint['key']}={taint.get('value', '')}:{taint['effect']}" for taint in pool["taints"]]
        for name, pool in by_name.items()
    }
    variables = {
        "parts": "object.metadata.name.split('-')",
        "address": "[4, 3, 2, 1].map(back, variables.parts[size(variables.parts) - back]).join('.')",
        "pool": "object.metadata.name.substring(0, size(object.metadata.name) - size(variables.address) - 1)",
        "taints": json.dumps(taints, sort_keys=True),
    }
    is_of_pool = f"request.userInfo.username.matches('^{constants.NODE_USER}({names})(-[0-9]+){{4}}$')"
    nodes = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["nodes", "nodes/status"]}
    return [
        {
            "apiVersion": _ADMISSION,
            "kind": "ValidatingAdmissionPolicy",
            "metadata": {"name": POLICY},
            "spec": {
                "failurePolicy": "Fail",
                "matchConstraints": {"resourceRules": [{**nodes, "operations": ["CREATE", "UPDATE"]}]},
                "matchConditions": [{"name": "kubelet-of-a-pool", "expression": is_of_pool}],
                "variables": [{"name": name, "expression": text} for name, text in variables.items()],
                "validations": [{"expression": text, "message": message} for text, message in _VALIDATIONS.items()],
            },
        },
        {
            "apiVersion": _ADMISSION,
            "kind": "ValidatingAdmissionPolicyBinding",
            "metadata": {"name": POLICY},
            "spec": {"policyName": POLICY, "validationActions": ["Deny"]},
        },
    ]


def differing(api: KubeApi, record: Document) -> list[str]:
    """Return kind and name of the objects that the cluster lacks for this record, or has with another content."""
    compared = apply.Objects(api, objects(record), check_mode=True)
    compared.keep()
    return [*compared.changed, *compared.refused]


def remove(api: KubeApi) -> None:
    """Delete all objects. The record goes last, so that the next run finds the rest after an interruption."""
    discovery = Discovery(api)
    for document in objects({}):
        api.delete(discovery.path(document))


def is_enforced(api: KubeApi, pool: str, settings: Document) -> bool:
    """Whether this API server refuses a node of the pool without its label. It asks with a dry run."""
    address = str(ipaddress.ip_network(settings["addresses"][0]).network_address)
    name = f"{pool}-{address.replace('.', '-')}"
    try:
        kubelet = api.acting_as(f"{constants.NODE_USER}{name}", "system:nodes")
        kubelet.create("/api/v1/nodes?dryRun=All", {"metadata": {"name": name}})
    except RequestFailed as error:
        return f"needs the label {constants.POOL}" in str(error)
    return False
