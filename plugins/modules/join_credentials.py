#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: join_credentials
short_description: Create and delete credentials for joining hosts
version_added: 0.1.0
description:
  - Run it on a control plane. It creates a bootstrap token with a short lifetime, and computes the discovery hash. For
    joining control planes, it also uploads the certificates, encrypted with a new certificate key.
  - With O(token), it keeps earlier credentials valid. It renews a token that is missing or expires soon, and uploads
    missing certificates again with the same O(certificate_key).
  - With O(control_plane=true), it also creates the ClusterRoleBinding C(kubeadm:apiserver-kubelet-client) if the
    cluster has none, and does not delete it later. New control planes of a recent kubeadm need it for C(kubectl logs)
    and C(kubectl exec).
  - With O(state=absent), it deletes the token and the uploaded certificates. It keeps certificates that another run has
    uploaded since then.
  - Returns secrets. Run it with C(no_log), and do not save the result in facts.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
attributes:
  idempotent:
    support: partial
    details: With O(state=present) and without O(token), each execution creates new credentials.
options:
  state:
    description: Whether to create or to delete credentials.
    type: str
    choices: [present, absent]
    default: present
  token_id:
    description: The public part of the token to delete.
    type: str
  control_plane:
    description: Whether control planes will join. They need the cluster's keys.
    type: bool
    default: false
  upload_certificates:
    description: Whether joining control planes download the certificates from the API server.
    type: bool
    default: true
  token:
    description: An earlier token to keep valid. A secret.
    type: str
  certificate_key:
    description: The certificate key that belongs to O(token). A secret.
    type: str
  lifetime_minutes:
    description: The lifetime of the token.
    type: int
    default: 30
"""

EXAMPLES = r"""
- name: Create credentials for workers
  kubeadm.ha.join_credentials:
  register: credentials
  no_log: true

- name: Keep them valid for hosts that join later
  kubeadm.ha.join_credentials:
    token: "{{ credentials.token }}"
  no_log: true
  when: now(utc=true).strftime('%Y-%m-%dT%H:%M:%SZ') > credentials.renew_after

- name: Delete them
  kubeadm.ha.join_credentials:
    state: absent
    token_id: "{{ credentials.token_id }}"
"""

RETURN = r"""
token:
  description: The bootstrap token. A secret.
  returned: with O(state=present), not in check mode
  type: str
token_id:
  description: Its public part.
  returned: with O(state=present), not in check mode
  type: str
certificate_key:
  description: The key of the uploaded certificates. A secret.
  returned: with O(control_plane=true) and O(upload_certificates=true), not in check mode
  type: str
ca_hash:
  description: The discovery hash, with which joining hosts verify the cluster's CA.
  returned: with O(state=present), not in check mode
  type: str
etcd_endpoints:
  description: Client URLs of the healthy etcd members.
  returned: with O(control_plane=true), not in check mode
  type: list
  elements: str
cluster_configuration:
  description: The cluster's ClusterConfiguration in the ConfigMap of kubeadm, YAML.
  returned: with O(control_plane=true), not in check mode
  type: str
node_name:
  description: The node of this control plane. The role C(control_plane_join) copies the encryption keys from its host.
  returned: with O(control_plane=true), not in check mode
  type: str
  version_added: 2.0.0
expires:
  description: When the token expires, UTC.
  returned: with O(state=present), not in check mode
  type: str
renew_after:
  description: After this time, renew the token before more hosts join. UTC, such as C(2026-01-31T23:59:59Z).
  returned: with O(state=present) and no O(token), not in check mode
  type: str
"""

import contextlib
import datetime
import json
from http import HTTPStatus
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document, RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import apply as kube_objects
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import join_tokens
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.users import bindings_path, cluster_binding
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node, static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

# A token is renewed this long before its end, or for a short lifetime, when this part of it is left.
MARGIN = datetime.timedelta(minutes=10)
MARGIN_PART = 3
DESCRIPTION = "Made by kubeadm.ha for one run."
KUBELET_CLIENTS = cluster_binding(
    "kubeadm:apiserver-kubelet-client", "system:kubelet-api-admin", "User", "kube-apiserver-kubelet-client"
)


def make(module: AnsibleModule) -> dict[str, Any]:
    """Create a token, and for control planes a certificate key. After an error, nothing of it stays."""
    api = kube_api.local_admin()
    token = join_tokens.new_token()
    now = datetime.datetime.now(datetime.timezone.utc)
    lifetime = datetime.timedelta(minutes=module.params["lifetime_minutes"])
    made: dict[str, Any] = {
        "token": str(token),
        "token_id": token.id,
        "ca_hash": x509.parse(read_text(constants.CLUSTER_CA) or "").public_key_hash,
        "expires": (now + lifetime).isoformat(timespec="seconds"),
        "renew_after": (now + lifetime - margin(lifetime)).strftime(join_tokens.TIME),
    }
    try:
        if module.params["control_plane"]:
            made["diff"] = allow_kubelet_api(api, check_mode=False)
            configuration = api.get(constants.KUBEADM_CONFIG)["data"]["ClusterConfiguration"]
            if module.params["upload_certificates"]:
                made["certificate_key"] = join_tokens.new_certificate_key()
                upload(module, api, configuration, made["certificate_key"], token.id)
            made |= {"cluster_configuration": configuration, "node_name": own_node.identity() or ""}
            members = own_node.etcd_state(5.0)["members"] if etcd.has_client_certificate() else []
            made["etcd_endpoints"] = [url for member in members if member["healthy"] for url in member["client_urls"]]
        api.create(join_tokens.SECRETS, join_tokens.token_secret(token, now + lifetime, DESCRIPTION))
    except BaseException:
        # The caller does not get the token ID, so it cannot delete the credentials.
        with contextlib.suppress(RequestFailed):
            take_back(api, token.id)
        raise
    return made


def margin(lifetime: datetime.timedelta) -> datetime.timedelta:
    """How long before its end to renew a token."""
    return min(MARGIN, lifetime / MARGIN_PART)


def keep(module: AnsibleModule) -> dict[str, Any]:
    """Renew a token and its uploaded certificates if they would expire during a join."""
    api = kube_api.local_admin()
    token = join_tokens.parse_token(module.params["token"])
    now = datetime.datetime.now(datetime.timezone.utc)
    lifetime = datetime.timedelta(minutes=module.params["lifetime_minutes"])
    soon, expires = now + margin(lifetime), now + lifetime
    changed = False
    found = api.find(token.path)
    if join_tokens.expiration(found) < soon:
        changed = True
        if not module.check_mode:
            wanted = join_tokens.token_secret(token, expires, DESCRIPTION)
            api.replace(token.path, wanted) if found else api.create(join_tokens.SECRETS, wanted)
    key = module.params["certificate_key"]
    if key:
        uploaded = api.find(join_tokens.UPLOADED)
        # Kubernetes deletes the certificates together with a token that kubeadm creates for this purpose.
        ends = [join_tokens.expiration(api.find(owner)) for owner in owners_of(uploaded)]
        ours = uploaded is not None and join_tokens.uploaded_for(uploaded) in (None, token.id)
        if not ours or any(end < soon for end in ends):
            changed = True
            if not module.check_mode:
                configuration = api.get(constants.KUBEADM_CONFIG)["data"]["ClusterConfiguration"]
                upload(module, api, configuration, key, token.id)
    return {"changed": changed, "expires": expires.isoformat(timespec="seconds")}


def owners_of(uploaded: dict[str, Any] | None) -> list[str]:
    """API paths of the tokens that own the uploaded certificates. Kubernetes deletes them together."""
    references = uploaded["metadata"].get("ownerReferences", []) if uploaded else []
    return [f"{join_tokens.SECRETS}/{reference['name']}" for reference in references]


def upload(module: AnsibleModule, api: kube_api.KubeApi, configuration: str, key: str, token_id: str) -> None:
    """Upload the shared certificates in place of earlier ones, and record the ID of their token.

    With this record, another run at the same time does not delete certificates that are not its own.
    """
    with alone(module.check_mode) as lock:  # otherwise, the owner of a simultaneous upload would stay
        before = owners_of(api.find(join_tokens.UPLOADED))
        upload_certificates(Kubeadm(module, lock), configuration, key)
        uploaded = api.get(join_tokens.UPLOADED)
        try:
            api.replace(join_tokens.UPLOADED, join_tokens.upload_for(uploaded, token_id))
        except RequestFailed as error:
            if error.status != HTTPStatus.CONFLICT:
                raise
            subject, action = "uploaded certificates", "Wait until the other run ends, and run again."
            found, expected = "those of another run", "those of this run"
            raise Refusal([Problem(CLUSTER, subject, found, expected, action, "UploadedCertificates")]) from error
        for owner in set(before) - set(owners_of(uploaded)):
            api.delete(owner)


def upload_certificates(kubeadm: Kubeadm, configuration: str, key: str) -> None:
    """Let kubeadm encrypt the shared certificates and keys with this key, and upload them."""
    manifest = read_text(constants.POD_MANIFESTS[0]) or ""
    config = describe_upload(kubeadm.version, configuration, key, manifest)
    kubeadm.run(["init", "phase", "upload-certs", "--upload-certs"], config=config, secrets=[key])


def describe_upload(kubeadm: versions.Version, configuration: str, key: str, manifest: str) -> str:
    """The text of the configuration that the phase upload-certs reads.

    Args:
        kubeadm: the version of kubeadm that reads it.
        configuration: the cluster's ClusterConfiguration. Without it, kubeadm assumes stacked etcd, and looks up the
            newest version on the internet.
        key: the certificate key.
        manifest: of this host's API server. Without its address, kubeadm 1.34.8, 1.35.5, 1.36.1 and later connect to
            the address of the default route. The server's certificate may not have that one (cmd/init.go).
    """
    node: Document = {
        "apiVersion": f"kubeadm.k8s.io/{versions.config_api(kubeadm)}",
        "kind": "InitConfiguration",
        "certificateKey": key,
    }
    endpoint = static_pods.local_endpoint_of(manifest)
    if endpoint:
        node["localAPIEndpoint"] = endpoint
    return f"{json.dumps(node)}\n---\n{configuration}"


def allow_kubelet_api(api: kube_api.KubeApi, *, check_mode: bool) -> list[dict[str, str]]:
    """Allow API servers to use the kubelets' API, by the binding that kubeadm init makes; return what changes.

    kubeadm 1.33.12, 1.34.8, 1.35.5, 1.36.1 and later give an API server a client certificate without rights of its own.
    A cluster that an older kubeadm made lacks the binding (phases/bootstraptoken/node/tlsbootstrap.go). For older API
    servers the binding changes nothing, because their certificate's group has these rights.
    """
    if api.find(f"{bindings_path('')}/{KUBELET_CLIENTS['metadata']['name']}") is not None:
        return []
    if not check_mode:
        api.create(bindings_path(""), KUBELET_CLIENTS)
    return [kube_objects.difference(None, KUBELET_CLIENTS)]


def take_back(api: kube_api.KubeApi, token_id: str | None, *, check_mode: bool = False) -> bool:
    """Delete the token, and the uploaded certificates with their owner, unless they belong to another run."""
    paths = [join_tokens.Token(token_id, "").path] if token_id else []
    uploaded = api.find(join_tokens.UPLOADED)
    if uploaded is not None and (not token_id or join_tokens.uploaded_for(uploaded) in (None, token_id)):
        paths += [*owners_of(uploaded), join_tokens.UPLOADED]
    if check_mode:
        return any(api.find(path) is not None for path in paths)
    deleted = [api.delete(path) for path in paths]
    return any(deleted)


def preview() -> list[dict[str, str]]:
    """The permanent changes of ``make``. In check mode there may be no cluster yet."""
    try:
        return allow_kubelet_api(kube_api.local_admin(), check_mode=True)
    except RequestFailed:
        return []


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
            "token_id": {"type": "str", "no_log": False},
            "control_plane": {"type": "bool", "default": False},
            "upload_certificates": {"type": "bool", "default": True},
            "token": {"type": "str", "no_log": True},
            "certificate_key": {"type": "str", "no_log": True},
            "lifetime_minutes": {"type": "int", "default": 30},
        },
        supports_check_mode=True,
    )
    options = module.params
    with reported(module):
        if options["state"] == "absent":
            # In check mode there are no credentials to delete, but a run would have created some.
            if module.check_mode and not options["token_id"]:
                module.exit_json(changed=True)
            api = kube_api.local_admin()
            result = {"changed": take_back(api, options["token_id"], check_mode=module.check_mode)}
        elif options["token"]:
            result = keep(module)
        elif module.check_mode:
            result = {"changed": True, "diff": preview() if options["control_plane"] else []}
        else:
            result = {"changed": True, **make(module)}
    module.exit_json(**result)


if __name__ == "__main__":
    main()
