#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: control_plane_pods
short_description: Stop or start the control plane's pods on this host
version_added: 0.1.0
description:
  - Stops the API server, the controller manager and the scheduler by moving their manifests to
    C(/etc/kubernetes/kubeadm.ha-aside). To start them, the module moves the manifests back. Waits until the pods have
    stopped, or until the API server is ready.
  - Use it while etcd is restored from a snapshot. Otherwise, caches of API servers contain revisions that no longer
    exist.
  - Does nothing on a host without these pods.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  state:
    description: The wanted state of the pods.
    type: str
    choices: [started, stopped]
    required: true
  cluster_id:
    description: The id of the cluster, as confirmation to stop them. The plan prints it.
    type: str
    default: ''
  timeout_seconds:
    description: How long to wait for the pods.
    type: int
    default: 240
seealso:
  - module: kubeadm.ha.etcd_restore
"""

EXAMPLES = r"""
- name: Stop the API server
  kubeadm.ha.control_plane_pods:
    state: stopped
    cluster_id: 0123456789ab

- name: Start it again
  kubeadm.ha.control_plane_pods:
    state: started
"""

RETURN = r"""
pods:
  description: The pods that were stopped or started.
  returned: success
  type: list
  elements: str
  sample: [kube-apiserver, kube-controller-manager, kube-scheduler]
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node, stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._security import encryption
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore, restore_steps

PODS = stopped_pods.CONTROL_PLANE


def stop(host: str, patience: float, check_mode: bool) -> list[str]:
    """Stop the pods, and return their names."""
    pods = stopped_pods.found_in_place(PODS)
    # An interrupted run may have moved the manifests without waiting for the pods.
    if not check_mode:
        stopped_pods.put_aside(PODS)
        stopped_pods.end(host, PODS, patience)
    return pods


def start(host: str, patience: float, check_mode: bool) -> list[str]:
    """Start the pods, the API server first, and return their names."""
    pods = stopped_pods.found_aside(PODS)
    if check_mode or not pods:
        return pods
    encryption.cover()
    stopped_pods.put_back(PODS[:1])
    if not wait.until(kube_api.local_is_ready, patience):
        found, action = f"not ready after {patience:.0f} s", "See its log and the kubelet's journal, and run again."
        raise Refusal([Problem(host, "API server", found, "ready", action, "PodNotHealthy")])
    stopped_pods.put_back(PODS)
    return pods


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["started", "stopped"], "required": True},
            "cluster_id": {"type": "str", "default": ""},
            "timeout_seconds": {"type": "int", "default": 240},
        },
        required_if=[["state", "stopped", ["cluster_id"]]],
        supports_check_mode=True,
    )
    options: dict[str, Any] = module.params
    host, patience = own_node.identity() or "this host", float(options["timeout_seconds"])
    with reported(module), alone(module.check_mode):
        if options["state"] == "stopped":
            refuse(restore_steps.check_cluster(host, restore.kubernetes_ca(), options["cluster_id"]))
            pods = stop(host, patience, module.check_mode)
            diff = {"before": _lines(pods), "after": ""}
        else:
            pods = start(host, patience, module.check_mode)
            diff = {"before": "", "after": _lines(pods)}
    module.exit_json(changed=bool(pods), pods=pods, diff=diff)


def _lines(pods: list[str]) -> str:
    return "".join(f"{stopped_pods.manifest(pod)}\n" for pod in pods)


if __name__ == "__main__":
    main()
