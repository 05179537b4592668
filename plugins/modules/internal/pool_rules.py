#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pool_rules
short_description: Record the pools, with the permissions of their tokens and the policy for their nodes
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Uses the API server of this control plane, and waits until that enforces the policy.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  record:
    description: The C(pools), and the C(reserved) addresses. If it is empty, the module deletes all objects.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Remove the rules of all pools
  kubeadm.ha.internal.pool_rules:
    record: {}
"""

RETURN = "#"

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import apply, pool_rules, pools, records
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api

PATIENCE_SECONDS = 30


def keep(api: kube_api.KubeApi, record: Document, *, check_mode: bool) -> dict[str, Any]:
    objects = apply.Objects(api, pool_rules.objects(record), check_mode=check_mode)
    objects.keep()
    action = "Correct the cause, and run again."
    refuse(Problem(CLUSTER, "rules of the pools", error, "no error", action, "Pool") for error in objects.refused)

    def is_enforced() -> bool:
        return all(pool_rules.is_enforced(api, name, settings) for name, settings in record["pools"].items())

    if not check_mode and not wait.until(is_enforced, PATIENCE_SECONDS):
        subject, found = f"ValidatingAdmissionPolicy {pool_rules.POLICY}", f"no effect after {PATIENCE_SECONDS} s"
        action = "Do not turn off the admission plugin ValidatingAdmissionPolicy."
        refuse([Problem(CLUSTER, subject, found, "that it refuses a wrong node", action, "Pool")])
    return {"changed": bool(objects.changed), "diff": objects.diffs}


def remove(api: kube_api.KubeApi, *, check_mode: bool) -> dict[str, Any]:
    exists = bool(records.read(api, pools.RECORD))
    if not check_mode:
        pool_rules.remove(api)
    return {"changed": exists}


def main() -> None:
    module = AnsibleModule(argument_spec={"record": {"type": "dict", "required": True}}, supports_check_mode=True)
    with reported(module):
        api, record = kube_api.local_admin(), module.params["record"]
        check_mode = module.check_mode
        result = keep(api, record, check_mode=check_mode) if record else remove(api, check_mode=check_mode)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
