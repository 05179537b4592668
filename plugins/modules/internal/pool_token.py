#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pool_token
short_description: Create, renew or revoke the bootstrap token of a pool, and write its user data
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Uses the API server of this control plane. The token leaves the host only encrypted, for the action plugin, which
    writes it into the user data on the controller.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  pool:
    description: The name of the pool.
    type: str
    required: true
  revoked:
    description: The IDs of tokens to delete first.
    type: list
    elements: str
    default: []
  kept:
    description: The ID of the token that stays. If it is empty, O(hours) creates a new one.
    type: str
    default: ""
  hours:
    description: How long the token is valid from now on. With V(0), no token is created or renewed.
    type: int
    default: 0
  path:
    description: The file with the user data, on the controller. Without O(user_data), the action deletes it.
    type: str
  user_data:
    description: Its content, with a placeholder for the token.
    type: str
    default: ""
  recipient:
    description: The public key for which the token is encrypted. The action plugin sets it.
    type: str
"""

EXAMPLES = r"""
- name: Revoke a token
  kubeadm.ha.internal.pool_token:
    pool: batch
    revoked: [abc123]
"""

RETURN = r"""
id:
  description: The public part of the token.
  returned: with O(user_data), not in check mode
  type: str
"""

import base64
import datetime
from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import join_tokens, pools
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing

PATIENCE_SECONDS = 60


def stored(api: kube_api.KubeApi, token_id: str) -> tuple[join_tokens.Token, str]:
    """Return a token with the version of its Secret, with which a renewal cannot undo a revocation."""
    secret = api.get(join_tokens.Token(token_id, "").path)
    token = join_tokens.Token(token_id, base64.b64decode(secret["data"]["token-secret"]).decode())
    return token, secret["metadata"]["resourceVersion"]


def keep(api: kube_api.KubeApi, options: Mapping[str, Any]) -> join_tokens.Token:
    expires = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=options["hours"])
    if not options["kept"]:
        token = join_tokens.new_token()
        api.create(join_tokens.SECRETS, pools.token_secret(options["pool"], token, expires))
        return token
    token, version = stored(api, options["kept"])
    if options["hours"]:
        secret = pools.token_secret(options["pool"], token, expires)
        secret["metadata"]["resourceVersion"] = version
        api.replace(token.path, secret)
    return token


def wait_until_signed(api: kube_api.KubeApi, token_id: str) -> None:
    """A machine trusts the ConfigMap cluster-info only with a signature by its token."""

    def is_signed() -> bool:
        return f"jws-kubeconfig-{token_id}" in api.get(kube_api.CLUSTER_INFO)["data"]

    if not wait.until(is_signed, PATIENCE_SECONDS):
        found, expected = f"no signature of the token {token_id}", "one from the controller manager"
        action = "Run health.yml. Then run this playbook again."
        raise Refusal([Problem(CLUSTER, "ConfigMap cluster-info", found, expected, action, "PoolToken")])


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "pool": {"type": "str", "required": True},
            "revoked": {"type": "list", "elements": "str", "default": []},
            "kept": {"type": "str", "default": ""},
            "hours": {"type": "int", "default": 0},
            "path": {"type": "str"},
            "user_data": {"type": "str", "default": ""},
            "recipient": {"type": "str"},
        },
        supports_check_mode=True,
    )
    options = module.params
    result: dict[str, Any] = {"changed": bool(options["revoked"] or options["hours"])}
    if module.check_mode:
        module.exit_json(**result)
    with reported(module):
        api = kube_api.local_admin()
        for token_id in options["revoked"]:
            api.delete(join_tokens.Token(token_id, "").path)
        if options["recipient"]:
            token = keep(api, options)
            wait_until_signed(api, token.id)
            envelope = sealing.seal({"token": str(token)}, options["recipient"], {"pool": options["pool"]})
            result |= {"id": token.id, "envelope": envelope}
    module.exit_json(**result)


if __name__ == "__main__":
    main()
