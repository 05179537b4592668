#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: self_hosting
short_description: Change a control plane of Kubernetes 1.20 to DaemonSets, or back to static pods
version_added: 1.1.0
description:
  - Does on one control plane what C(kubeadm alpha selfhosting pivot) does, and keeps the manifests for the way back.
    etcd stays as it is.
  - Run it on one host after the other. Hosts without a ready API server come first, and all at once.
  - A reboot can stop a self-hosted control plane. Both states start it again.
  - If a self-hosted pod does not become healthy, the host gets its static pods back.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  state:
    description: How the API server, the controller manager and the scheduler run.
    type: str
    choices: [daemon_sets, static_pods]
    required: true
  confirm:
    description: The ID of the cluster. O(state=daemon_sets) needs it.
    type: str
    default: ""
  timeout_seconds:
    description: How long to wait for each pod, and for another run.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Run the control plane as DaemonSets
  kubeadm.ha.self_hosting:
    state: daemon_sets
    confirm: 3f8a6c01d2e4

- name: Change it back
  kubeadm.ha.self_hosting:
    state: static_pods
"""

RETURN = r"""
steps:
  description: What the module did. In check mode, what it would do.
  returned: success
  type: list
  elements: str
  sample: [replace the static pod kube-scheduler]
was_ready:
  description: Whether the API server of this host was ready before.
  returned: success
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._self_hosting import control_plane, decisions, lost_manifests
from ansible_collections.kubeadm.ha.plugins.module_utils._system import systemd

STATES = {"daemon_sets": decisions.to_daemon_sets, "static_pods": decisions.to_static_pods}


def apply(module: AnsibleModule, lock: int | None, observation: decisions.Observation, plan: decisions.Plan) -> None:
    change = control_plane.Change(observation.node, module.run_command, module.params["timeout_seconds"])
    control_plane.put_back(plan.put_back)
    if plan.write:
        lost_manifests.write(Kubeadm(module, lock), observation.node, plan.write)
    if not observation.ready:
        change.start_api_server()
    if plan.leaves:
        change.leave()
    else:
        change.enter(
            plan if observation.ready else decisions.to_daemon_sets(control_plane.observe(), observation.cluster_id)
        )


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["daemon_sets", "static_pods"], "required": True},
            "confirm": {"type": "str", "default": ""},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode) as lock:
        if (seconds := module.params["timeout_seconds"]) < 1:
            subject = "self_hosting_timeout_seconds"
            raise Refusal([Problem(CLUSTER, subject, f"{seconds} s", "at least 1 s", "Correct it.", "InvalidVariable")])
        observation = control_plane.observe()
        plan = STATES[module.params["state"]](observation, module.params["confirm"])
        if plan.write:
            lost_manifests.cluster_configuration(observation.node)  # check mode refuses, too
        steps = plan.steps()
        if steps and not systemd.show(module.run_command, "kubelet.service").active:  # its node stays Ready for a while
            raise Refusal(
                [Problem(observation.node, "kubelet", "a stopped one", "a running one", "Start it.", "NodeNotReady")]
            )
        if steps and not module.check_mode:
            apply(module, lock, observation, plan)
    diff = difference("control plane", "", "\n".join(steps))
    module.exit_json(changed=bool(steps), steps=steps, was_ready=observation.ready, diff=diff)


if __name__ == "__main__":
    main()
