#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubespray_etcd
short_description: Turn kubespray's etcd service on this control plane into a stacked member
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - Runs one step. C(take_over_etcd.yml) runs them in the order of the choices of O(step), each on all control planes.
  - The member keeps its data, its ID, its CA and its release. If the cluster has a stacked etcd, nothing changes.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description:
      - V(check) fails if the member cannot move. It changes nothing.
      - V(prepare) copies etcd's CA to the folder of kubeadm, creates the certificates, and pulls the image.
      - V(move) stops the service if the other members keep the quorum, and starts the pod. If the member is not healthy
        then, it starts the service again, and fails.
      - V(record) changes C(kubeadm-config). Run it once, after all API servers use their own member.
    type: str
    required: true
    choices: [check, prepare, move, record]
  cluster_id:
    description: The ID of the cluster, as the confirmation. Required, except in check mode.
    type: str
  control_planes:
    description: The number of control planes in the run, for V(check).
    type: int
  recorded:
    description: RV(recorded) as a dictionary, for V(prepare). It fails if a manifest has more than this.
    type: dict
  settings:
    description: More fields of kubeadm's C(etcd.local), such as C(imageTag) and C(extraArgs).
    type: dict
    default: {}
  timeout_seconds:
    description: How long to wait for the lock in etcd, and again for the member.
    type: int
    default: 120
seealso:
  - module: kubeadm.ha.internal.kubespray_node
"""

EXAMPLES = r"""
- name: Check whether this member can move
  kubeadm.ha.internal.kubespray_etcd:
    step: check
    control_planes: 3
  check_mode: true
"""

RETURN = r"""
recorded:
  description: The ClusterConfiguration of the cluster, as YAML.
  returned: with O(step=check), unless the cluster has a stacked etcd
  type: str
stacked:
  description: The same after the move.
  returned: with RV(recorded)
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import facts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import cluster_id
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import images
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover.etcd_service import Service


def unconfirmed(confirmed_id: str | None) -> list[Problem]:
    actual_id = cluster_id(facts.kubelet_ca())
    if confirmed_id == actual_id:
        return []
    action = f"Nothing was changed. To move etcd to static pods, add -e take_over_confirm={actual_id}."
    return [Problem(CLUSTER, "take_over_confirm", confirmed_id or "nothing", actual_id, action, "Confirmation")]


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "required": True, "choices": ["check", "prepare", "move", "record"]},
            "cluster_id": {"type": "str"},
            "control_planes": {"type": "int"},
            "recorded": {"type": "dict"},
            "settings": {"type": "dict", "default": {}},
            "timeout_seconds": {"type": "int", "default": 120},
        },
        required_if=[("step", "check", ["control_planes"]), ("step", "prepare", ["recorded"])],
        supports_check_mode=True,
    )
    options, step, pulled = module.params, module.params["step"], False
    with reported(module), alone(module.check_mode) as lock:
        kubeadm_config.expect([("ClusterConfiguration", {"etcd": {"local": options["settings"]}})])
        service = Service(Kubeadm(module, lock), module.run_command, options["settings"], options["timeout_seconds"])
        if service.is_done:
            module.exit_json(changed=False)
        if step == "check":
            refuse(service.problems(options["control_planes"]))
        if not module.check_mode:
            refuse(unconfirmed(options["cluster_id"]))
        if step == "check":
            module.exit_json(changed=False, recorded=service.recorded, stacked=service.stacked())
        if step == "prepare":
            refuse(service.by_hand(options["recorded"]))
        if step in ("prepare", "move"):  # meanwhile, the kubelet may have deleted the unused image
            action = "Set etcd.local.imageTag in cluster_configuration to another release of this minor version."
            pulled = images.pull(module, service.image(), action)
        steps = {"prepare": service.preparation, "move": service.move, "record": service.record}
        changes = list(steps[step]())
        if not module.check_mode:
            for change in changes:
                change.apply()
    module.exit_json(changed=pulled or bool(changes), diff=[change.diff() for change in changes])


if __name__ == "__main__":
    main()
