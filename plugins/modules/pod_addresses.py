#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_addresses
short_description: Restart the pods of this node whose address is not reserved
version_added: 1.2.0
description:
  - After a restore, Calico has the reservations of the snapshot. A pod that has got another address since then, such as
    after a reboot, uses one that Calico considers free.
  - The plugin C(host-local), which the network C(bridge) uses, keeps its leases in files on the node. If the file of an
    address is lost, another pod can get that address.
  - Restarts one such pod after the other, with its own grace period and without its C(preStop) hook. It stays on the
    node, and keeps its volumes.
  - If a pod was Ready and does not become so again, the module warns, and restarts no further one.
  - Leaves pods alone whose restart policy is not C(Always), such as those of Jobs.
  - Does nothing on a node whose addresses come neither from Calico nor from C(host-local).
requirements:
  - crictl
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  cri_socket:
    description: The socket of the container runtime. By default, that in the configuration of crictl.
    type: str
  timeout_seconds:
    description: How long to wait for each restarted pod.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Give each pod an address that is reserved for it
  kubeadm.ha.pod_addresses:
"""

RETURN = r"""
pods:
  description: The pods that the module restarted, or in check mode would restart.
  returned: success
  type: list
  elements: str
  sample: [shop/cart-0]
complete:
  description: False if the last of these pods has not come back in time.
  returned: success
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import network, probes
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import pods
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import is_ready
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import leases, reservations
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._node.sandboxes import Sandbox, Sandboxes


def pods_by_uid() -> dict[str, Document]:
    return {pod["metadata"]["uid"]: pod for pod in pods.on_node(probes.as_kubelet(10), own_node.identity() or "")}


def stale(runtime: Sandboxes) -> list[Sandbox]:
    plugins = network.plugins()
    if folder := leases.folder_of(plugins):
        return without_lease(runtime, folder)
    if not reservations.are_in_api(plugins):
        return []
    # In this order, the annotation of a pod is never older than its sandbox.
    sandboxes, known = runtime.with_address(), pods_by_uid()
    return [
        sandbox
        for sandbox in sandboxes
        if sandbox.pod_uid in known and reservations.is_stale(known[sandbox.pod_uid], sandbox.address)
    ]


def without_lease(runtime: Sandboxes, folder: str) -> list[Sandbox]:
    # In this order, each sandbox has had its lease before the files are read.
    sandboxes, owners, known = runtime.with_address(), leases.read(folder), pods_by_uid()
    restartable = {uid for uid, pod in known.items() if reservations.can_restart(pod)}
    return [
        sandbox for sandbox in sandboxes if sandbox.pod_uid in restartable and owners.get(sandbox.address) != sandbox.id
    ]


def restart(runtime: Sandboxes, sandbox: Sandbox, seconds: int) -> bool:
    """Restart the pod, and return whether it is Ready again in time. One that was not Ready need not be."""
    # The restarts of other pods may have taken minutes.
    before = pods_by_uid().get(sandbox.pod_uid)
    if not before or not pods.is_active(before):
        return True

    def has_restarted_or_ended() -> bool:
        pod = pods_by_uid().get(sandbox.pod_uid)
        return not pod or reservations.has_restarted(before, pod)

    runtime.stop(sandbox, before["spec"]["terminationGracePeriodSeconds"])
    return not is_ready(before) or wait.until(has_restarted_or_ended, seconds, pause=1)


def not_ready_problem(sandbox: Sandbox) -> Problem:
    found = "that it is not Ready after its restart for a new address"
    action = "The run restarts no further pod. Repair this one first, and then run recover.yml without a snapshot."
    return Problem(own_node.identity() or "", f"pod {sandbox.pod}", found, "a Ready pod", action, reservations.CODE)


def main() -> None:
    module = AnsibleModule(
        argument_spec={"cri_socket": {"type": "str"}, "timeout_seconds": {"type": "int", "default": 300}},
        supports_check_mode=True,
    )
    runtime = Sandboxes(module, module.params["cri_socket"])
    restarted, complete = [], True
    with reported(module):
        for sandbox in stale(runtime):
            restarted.append(sandbox.pod)
            if not module.check_mode and not restart(runtime, sandbox, module.params["timeout_seconds"]):
                module.warn(str(not_ready_problem(sandbox)))
                complete = False
                break
    diff = difference("pods without a reserved address", "\n".join(restarted), "") if restarted else {}
    module.exit_json(changed=bool(restarted), pods=restarted, complete=complete, diff=diff)


if __name__ == "__main__":
    main()
