#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_restore
short_description: Do one step of the restore of a cluster on this host
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - C(recover.yml) calls this module with its plan. Only O(step=look) works without it.
  - It deletes no data of etcd and no key. It moves them to folders whose names have the time.
  - Each step can be interrupted and repeated.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
attributes:
  check_mode:
    support: partial
    details: Only O(step=look) reads the host. The other steps report a change, and do nothing.
  idempotent:
    support: partial
    details: V(prepare) creates new data unless the plan continues a restore. V(connect) always restarts the kubelet.
options:
  step:
    description:
      - V(look) describes O(snapshot), or else the data in O(data_dir). It changes nothing.
      - V(mark) records that this worker has to join again, before it gets other binaries.
      - V(prepare) pulls images, and creates the restored data beside the present data.
      - V(stop) stops the API server, the controller manager and the scheduler.
      - V(clear) moves kubeadm's files and etcd's data away, and puts the restored data and files in place.
      - V(connect) restarts the kubelet of a worker with the endpoint of the inventory.
      - V(policies) removes the rules of a kube-router that the restored cluster does not have.
      - V(finish) records that the restored cluster is the live one.
    type: str
    required: true
    choices: [look, mark, prepare, stop, clear, connect, policies, finish]
  snapshot:
    description:
      - With O(step=look), the path of a snapshot on this host that is not encrypted.
      - With O(step=clear), the path of an encrypted snapshot on the controller.
    type: path
  private_key:
    description: The path of the snapshot's private key. It stays on the controller.
    type: path
  data_dir:
    description: The data directory of this host's etcd member, unless its manifest has another one.
    type: path
  plan:
    description: For internal use. The part of the plan for all hosts.
    type: dict
  host:
    description: For internal use. The part of the plan for this host.
    type: dict
  etcd_id:
    description: RV(etcd_id) of O(step=prepare).
    type: str
  envelope:
    description: For internal use. The controller sets it to files of the snapshot, encrypted for this host.
    type: str
seealso:
  - module: kubeadm.ha.internal.recover_plan
"""

EXAMPLES = r"""
- name: List the nodes in a snapshot that upgrade.yml has taken
  kubeadm.ha.internal.cluster_restore:
    step: look
    snapshot: /var/backups/kubeadm.ha/0123456789ab-20260102T030405Z.db
"""

RETURN = r"""
summary:
  description: The C(nodes), the C(revision) and kubeadm's configurations in the data. Other fields are for the plan.
  returned: with O(step=look), if this host has such data
  type: dict
problems:
  description: Why the data cannot be read.
  returned: with O(step=look), if the file exists
  type: list
  elements: list
key_names:
  description: The names of the keys in the EncryptionConfiguration of this host's API server.
  returned: with O(step=look)
  type: list
  elements: str
etcd_id:
  description: The ID of the new etcd cluster, in decimal.
  returned: with O(step=prepare), on the host that restores the data
  type: str
kept:
  description: The folders with the former files and data.
  returned: with O(step=clear)
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._rebuild import steps

CHANGING_STEPS = ("mark", "prepare", "stop", "clear", "connect", "policies", "finish")


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": ["look", *CHANGING_STEPS], "required": True},
            "snapshot": {"type": "path"},
            "private_key": {"type": "path", "no_log": False},
            "data_dir": {"type": "path"},
            "plan": {"type": "dict"},
            "host": {"type": "dict"},
            "etcd_id": {"type": "str"},
            "envelope": {"type": "str", "no_log": True},
        },
        required_if=[["step", step, ["plan", "host"]] for step in CHANGING_STEPS],
        supports_check_mode=True,
    )
    step = module.params["step"]
    with reported(module):
        if step == "look":
            module.exit_json(**steps.observe(module.params["snapshot"], module.params["data_dir"]))
        with alone(module.check_mode) as lock:
            result = {"changed": True} if module.check_mode else getattr(steps.Steps(module, lock), step)()
    module.exit_json(**result, diff=difference("steps of the restore", "", step if result["changed"] else ""))


if __name__ == "__main__":
    main()
