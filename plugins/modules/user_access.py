#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: user_access
short_description: Sign client certificates with the cluster's CA, and bind users to roles
version_added: 0.1.0
description:
  - Sends certificate signing requests to the API server of this control plane, approves them, and returns the
    certificates. It does not need the private keys.
  - Creates and deletes bindings of users to ClusterRoles. It creates missing namespaces, and never deletes them.
  - In playbooks, use M(kubeadm.ha.kubeconfigs), which runs this module.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
attributes:
  idempotent:
    support: partial
    details: Each execution signs all requests again.
options:
  requests:
    description: Certificate signing requests.
    type: list
    elements: dict
    default: []
    suboptions:
      user:
        description: The user's name, which is also the key of the result.
        type: str
        required: true
      request:
        description: The request, PEM.
        type: str
        required: true
      days:
        description:
          - The lifetime of the certificate in days. The cluster may choose a shorter one. Kubernetes before 1.22
            ignores this option.
          - If it is not set, the controller manager decides. Its default is a year.
        type: int
  bind_administrators:
    description: >-
      Whether to bind the group C(kubeadm:cluster-admins) to the ClusterRole C(cluster-admin), as kubeadm does from 1.29
      on.
    type: bool
    default: false
  bind:
    description: Bindings to create.
    type: list
    elements: dict
    default: []
    suboptions:
      user:
        description: The user's name.
        type: str
        required: true
      cluster_role:
        description: The ClusterRole, which must exist.
        type: str
        required: true
      namespace:
        description: The namespace. If it is empty, the binding is for the whole cluster.
        type: str
        default: ''
  unbind:
    description: Bindings of this module to delete.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The name of the binding.
        type: str
        required: true
      namespace:
        description: The namespace. It is empty for a binding for the whole cluster.
        type: str
        default: ''
  timeout_seconds:
    description: How long to wait for a certificate.
    type: int
    default: 60
"""

EXAMPLES = r"""
- name: Sign a user's request, and give her read access
  kubeadm.ha.user_access:
    requests:
      - user: jane
        request: "{{ lookup('ansible.builtin.file', 'jane.csr') }}"
    bind:
      - user: jane
        cluster_role: view
        namespace: monitoring
  register: signed
"""

RETURN = r"""
certificates:
  description: The signed certificates, PEM, by user.
  returned: when not in check mode
  type: dict
ca:
  description: The cluster's CA, PEM.
  returned: when not in check mode
  type: str
"""

import base64
import hashlib
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.users import (
    ADMINS,
    RBAC_PATH,
    Binding,
    Bound,
    bindings_path,
    cluster_binding,
)

REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
NAMESPACES = "/api/v1/namespaces"
ADMINISTRATORS = f"{RBAC_PATH}/clusterrolebindings/{ADMINS}"


def bind_administrators(api: kube_api.KubeApi) -> None:
    """Bind the administrators' group to the ClusterRole cluster-admin."""
    api.create(bindings_path(""), cluster_binding(ADMINS, "cluster-admin", "Group", ADMINS))


def check_roles(api: kube_api.KubeApi, bindings: list[Binding]) -> None:
    """Check that all roles exist. The API server accepts bindings to missing roles, but they have no effect.

    Raises:
        Refusal: some roles do not exist.
        RequestFailed: the API server does not answer.
    """
    roles = {binding.cluster_role for binding in bindings}
    missing = {role for role in roles if api.find(f"{RBAC_PATH}/clusterroles/{role}") is None}
    if missing:
        action = "Create it first, or correct its name."
        raise Refusal(
            Problem(CLUSTER, f"ClusterRole {role}", "none", "a role for the users", action, "MissingRole")
            for role in missing
        )


def is_bound(api: kube_api.KubeApi, binding: Binding) -> bool:
    """Whether this binding exists, with the same user and role."""
    found = api.find(f"{bindings_path(binding.namespace)}/{binding.name}")
    return found is not None and Bound.read(found).binding == binding


def make_binding(api: kube_api.KubeApi, binding: Binding) -> None:
    """Create a binding, and its namespace if it does not exist."""
    if binding.namespace and api.find(f"{NAMESPACES}/{binding.namespace}") is None:
        api.create(NAMESPACES, {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": binding.namespace}})
    collection = bindings_path(binding.namespace)
    # A binding with the same name has another role or user, and a role cannot be changed.
    api.delete(f"{collection}/{binding.name}")
    api.create(collection, binding.document())


def _create_request(api: kube_api.KubeApi, document: dict[str, Any]) -> None:
    """Try twice, because an API server can still have a connection to a dead member of etcd."""
    try:
        api.create(REQUESTS, document)
    except RequestFailed as error:
        if error.status not in (0, 500):
            raise
        if api.find(f"{REQUESTS}/{document['metadata']['name']}") is None:
            api.create(REQUESTS, document)


def sign(api: kube_api.KubeApi, request: str, days: int | None, timeout: float) -> str:
    """Approve this request, and return its certificate.

    Raises:
        RequestFailed: the API server rejects the request, or there is no certificate in time.
    """
    name = "kubeadm-ha-" + hashlib.sha256(request.encode()).hexdigest()[:20]
    path = f"{REQUESTS}/{name}"
    spec: dict[str, Any] = {
        "request": base64.b64encode(request.encode()).decode(),
        "signerName": "kubernetes.io/kube-apiserver-client",
        "usages": ["client auth", "digital signature", "key encipherment"],
    }
    if days is not None:
        spec["expirationSeconds"] = days * 86400
    _create_request(
        api,
        {
            "apiVersion": "certificates.k8s.io/v1",
            "kind": "CertificateSigningRequest",
            "metadata": {"name": name},
            "spec": spec,
        },
    )
    try:
        found = api.get(path)
        approval = {"type": "Approved", "status": "True", "reason": "kubeadm.ha", "message": "Asked for by a playbook."}
        found["status"]["conditions"] = [approval]
        api.replace(f"{path}/approval", found)
        if certificate := wait.result(lambda: api.get(path)["status"].get("certificate"), timeout, 0.2):
            return base64.b64decode(certificate).decode()
    finally:
        api.delete(path)
    raise RequestFailed(
        f"certificate signing request {name}: found no certificate after {timeout:.0f} s, expected one [NotSigned]. "
        "See the log of kube-controller-manager."
    )


def shown(
    bind: list[Binding], unbind: list[tuple[str, str]], administrators: bool, signed: list[str]
) -> list[dict[str, str]]:
    """The changes, in the form of Ansible's diff mode."""
    before = [f"binding {name}" + (f" in namespace {namespace}" if namespace else "") for name, namespace in unbind]
    after = [f"group {ADMINS}: cluster-admin in the whole cluster"] * administrators + [str(one) for one in bind]
    after += [f"certificate of {user}" for user in signed]
    texts = {"before": before, "after": after}
    return [{side: "".join(f"{line}\n" for line in lines) for side, lines in texts.items()}] if before + after else []


def main() -> None:
    binding = {
        "user": {"type": "str", "required": True},
        "cluster_role": {"type": "str", "required": True},
        "namespace": {"type": "str", "default": ""},
    }
    module = AnsibleModule(
        argument_spec={
            "requests": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {
                    "user": {"type": "str", "required": True},
                    "request": {"type": "str", "required": True},
                    "days": {"type": "int"},
                },
            },
            "bind_administrators": {"type": "bool", "default": False},
            "bind": {"type": "list", "elements": "dict", "default": [], "options": binding},
            "unbind": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {"name": {"type": "str", "required": True}, "namespace": {"type": "str", "default": ""}},
            },
            "timeout_seconds": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    options = module.params
    bind = [Binding(**one) for one in options["bind"]]
    unbind = [(one["name"], one["namespace"]) for one in options["unbind"]]
    administrators = options["bind_administrators"]
    there = kube_api.has_admin()
    with reported(module):
        if there or not module.check_mode:
            api = kube_api.local_admin()
            check_roles(api, bind)
            bind = [one for one in bind if not is_bound(api, one)]
            unbind = [one for one in unbind if api.find(f"{bindings_path(one[1])}/{one[0]}") is not None]
            administrators = administrators and api.find(ADMINISTRATORS) is None
        result: dict[str, Any] = {
            "changed": bool(bind or unbind or administrators or options["requests"]),
            "diff": shown(bind, unbind, administrators, [one["user"] for one in options["requests"]]),
        }
        if module.check_mode:
            module.exit_json(**result)
        if administrators:
            bind_administrators(api)
        for name, namespace in unbind:
            api.delete(f"{bindings_path(namespace)}/{name}")
        for one in bind:
            make_binding(api, one)
        certificates = {
            one["user"]: sign(api, one["request"], one["days"], options["timeout_seconds"])
            for one in options["requests"]
        }
    module.exit_json(certificates=certificates, ca=read_text(constants.CLUSTER_CA), **result)


if __name__ == "__main__":
    main()
