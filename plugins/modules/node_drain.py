#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_drain
short_description: Drain a node, or make it schedulable again
version_added: 0.1.0
description:
  - Runs C(kubectl drain) on a control plane. PodDisruptionBudgets are respected.
  - If the drain fails, the module uncordons the node, unless it was cordoned before. The message names the
    remaining pods, with their events and last log lines.
  - Draining deletes the data in C(emptyDir) volumes.
  - Like kubectl, the module refuses a node with pods that have not ended and that no controller recreates.
    O(delete_pods) and O(force) allow their deletion.
  - It does not wait for a pod that is 10 seconds past the end of its grace period, for example because of a finalizer.
  - Then it waits until the volumes of the evicted pods are detached. After O(timeout_seconds), it warns and ends.
  - If the node is not Ready, the module only cordons it. Nothing could confirm that its pods have ended.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  name:
    description:
      - Name of the node. If it does not exist, the module changes nothing.
    type: str
    required: true
  state:
    description:
      - V(drained) cordons the node and evicts its pods.
      - V(schedulable) uncordons the node if this module has cordoned it, also in an earlier run that was interrupted.
        A node that was cordoned in another way stays cordoned.
      - V(noted) only records O(hook). This value was added in version 1.1.0.
    type: str
    version_added: 1.0.0
    choices: [drained, schedulable, noted]
    default: drained
  hook:
    description: For O(state=noted), the text for the annotation C(kubeadm.ha/hook). An empty one removes it.
    type: str
    default: ''
    version_added: 1.1.0
  owner:
    description:
      - Who drains the node. The module writes it to the annotation C(kubeadm.ha/drain), and does not uncordon a node
        of another owner.
      - The playbooks of this collection use V(upgrade), V(reboot), V(change_network), V(remove_node) and V(site).
        Every owner can take over or remove the marks of the last two.
      - A node with one of the first three marks or with V(cordoned), the mark of version 1.0, has to pass a probe pod
        first. Only these three owners and V(site), which run one, can take over or remove such a mark.
      - Without this option, a drain has the owner V(user), and O(state=schedulable) removes the mark of any owner.
    type: str
    version_added: 1.1.0
  delete_pods:
    description: The pods without a controller that the drain may delete, each as C(NAMESPACE/NAME).
    type: list
    elements: str
    default: []
    version_added: 2.0.0
  force:
    description: Whether the drain may delete all pods without a controller.
    type: bool
    default: false
    version_added: 2.0.0
  after:
    description:
      - Other nodes that are drained at the same time, and that have precedence.
      - If one of O(workloads) has no budget, the module evicts nothing until that has left them and is available again.
    type: list
    elements: str
    default: []
    version_added: 2.0.0
  workloads:
    description: With O(after), the result RV(kubeadm.ha.cluster_health#module:workloads) from before these drains.
    type: dict
    default: {}
    version_added: 2.0.0
  timeout_seconds:
    description: How long to wait until the pods have left the node. At least 1.
    type: int
    default: 300
seealso:
  - module: kubeadm.ha.cluster_node
"""

EXAMPLES = r"""
- name: Drain a worker
  kubeadm.ha.node_drain:
    name: w3
    timeout_seconds: 120

- name: Drain a worker, and give up one pod that has no controller
  kubeadm.ha.node_drain:
    name: w3
    delete_pods: [default/debug]

- name: Make it schedulable again
  kubeadm.ha.node_drain:
    name: w3
    state: schedulable
"""

RETURN = r"""
evicted:
  description: Namespaces and names of the pods that were evicted, or would be in check mode.
  returned: when O(state=drained)
  type: list
  elements: str
  sample: [shop/cart-5d8f6c9b7-x2x4f]
unmanaged:
  description: The evicted pods that no controller recreates.
  returned: when O(state=drained)
  type: list
  elements: str
left:
  description: Pods that are still on the node, because it is not Ready.
  returned: when O(state=drained)
  type: list
  elements: str
"""

import json
import os
from collections.abc import Callable, Collection, Mapping
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import (
    ADMIN_CONF,
    AWAITS_DRAIN,
    DRAINED,
    OPEN_HOOK,
    PLAYBOOK_OWNERS,
    SUPER_ADMIN_CONF,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    Refusal,
    listed,
    refuse,
    some,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.proxy import without_proxy
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import awaited_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.components import seconds_since
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import pods as pod_state
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import is_ready, local_admin
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import attachments, drain_turns
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.verdict import UNMANAGED

Object = dict[str, Any]
USER = "user"
OVERDUE_SECONDS = 10
# The marks of runs that change the host. Such a node stays cordoned until one of the testers has run a probe pod on it.
UNTESTED = ("upgrade", "reboot", "change_network", "cordoned")
TESTERS = ("upgrade", "reboot", "change_network", "site")


class Cluster:
    """The cluster, through the kubectl of this control plane. Every method raises a Refusal if kubectl fails."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._kubeconfig = next(filter(os.path.exists, (ADMIN_CONF, SUPER_ADMIN_CONF)), "")
        if not self._kubeconfig:
            action = "Run this on a control plane."
            raise Refusal([Problem(CLUSTER, ADMIN_CONF, "no such file", "a kubeconfig", action, "NoKubeconfig")])

    def node(self, name: str) -> Object | None:
        """The Node object of this name, if it exists."""
        return next(iter(self._get("nodes", f"metadata.name={name}")), None)

    def pods(self, node: str) -> dict[str, bool]:
        """The pods that a drain evicts, by namespace and name, and whether a controller recreates them."""
        found = {}
        for pod in filter(pod_state.is_evicted_by_drain, self._get("pods", f"spec.nodeName={node}")):
            due = pod["metadata"].get("finalizers") and pod["metadata"].get("deletionTimestamp")
            if not due or seconds_since(due) < OVERDUE_SECONDS:
                found[pod_state.title(pod)] = bool(pod_state.controller(pod))
        return found

    def without_controller(self, node: str) -> dict[str, bool]:
        """The pods that kubectl evicts only with --force, and whether their deletion is a loss."""
        return {
            pod_state.title(pod): pod_state.is_unmanaged(pod)
            for pod in self._get("pods", f"spec.nodeName={node}")
            if not pod_state.controller(pod)
        }

    def cordon(self, node: str, cordoned: bool, owner: str = USER) -> None:
        """Cordon a node and mark it, or undo both."""
        annotations = {DRAINED: owner if cordoned else None}
        patch = json.dumps({"metadata": {"annotations": annotations}, "spec": {"unschedulable": cordoned or None}})
        self._kubectl("patch", "node", node, "--type=merge", f"--patch={patch}")

    def end_waiting(self, node: str) -> None:
        self._kubectl("taint", "node", node, f"{AWAITS_DRAIN}-")

    def note(self, node: str, hook: str) -> None:
        patch = json.dumps({"metadata": {"annotations": {OPEN_HOOK: hook or None}}})
        self._kubectl("patch", "node", node, "--type=merge", f"--patch={patch}")

    def evict(self, node: str, seconds: int, *, force: bool) -> None:
        """Evict a node's pods, and wait until they are gone. ``force`` includes those without a controller."""
        # Without these options, kubectl refuses pods with emptyDir volumes and DaemonSets.
        options = (f"--force={force}".lower(), "--delete-emptydir-data", "--ignore-daemonsets")
        overdue = f"--skip-wait-for-delete-timeout={OVERDUE_SECONDS}"
        self._kubectl("drain", node, *options, overdue, f"--timeout={seconds}s", patience=seconds)

    def _get(self, kind: str, selector: str) -> list[Object]:
        options = ("--all-namespaces", f"--field-selector={selector}", "--output=json")
        return json.loads(self._kubectl("get", kind, *options))["items"]

    def _kubectl(self, *argv: str, patience: int = 60) -> str:
        """Run kubectl, and repeat it for so many seconds, because an API server may restart."""
        kubectl = self._module.get_bin_path("kubectl", required=True, opt_dirs=["/usr/local/bin", "/opt/bin"])
        run = partial(self._module.run_command, [kubectl, f"--kubeconfig={self._kubeconfig}", *argv])
        code, output, error = wait.result(
            lambda: run(environ_update=without_proxy()), patience, 1, done=lambda ended: ended[0] == 0
        )
        if code == 0:
            return output
        lines = [line.strip() for line in error.splitlines() if not line.lower().startswith("warning")]
        action = "Correct what kubectl reports, or allow more time."
        command, found = f"kubectl {' '.join(argv[:2])}", some([*dict.fromkeys(lines)])
        raise Refusal([Problem(CLUSTER, command, found, "success", action, "KubectlFailed")])


def owner_of(node: Object) -> str | None:
    return node["metadata"].get("annotations", {}).get(DRAINED)


def is_marked(node: Object, owner: str | None = None) -> bool:
    """Whether this module has cordoned the node, and this owner may undo it."""
    if not owner:
        return owner_of(node) is not None
    return owner in TESTERS if owner_of(node) in UNTESTED else owner_of(node) in (owner, *PLAYBOOK_OWNERS)


def needs_force(cluster: Cluster, name: str, delete_pods: Collection[str], *, force: bool) -> bool:
    """Whether kubectl needs --force for this node.

    Raises:
        Refusal: it would delete a pod without a controller that the user has not given up.
    """
    pods = cluster.without_controller(name)
    lost = sorted(title for title, is_loss in pods.items() if is_loss and title not in delete_pods)
    if lost and not force:
        action = (
            "Nothing would create them again. Delete them yourself, or give them a controller. To let a playbook "
            "delete them, run it again, and approve its plan. The module node_drain has the option delete_pods."
        )
        raise Refusal([Problem(f"node {name}", "pods without a controller", listed(lost), "none", action, UNMANAGED)])
    return force or bool(pods)


def drain(
    cluster: Cluster,
    name: str,
    seconds: int,
    owner: str = USER,
    *,
    check_mode: bool,
    delete_pods: Collection[str] = (),
    force: bool = False,
    wait_for_turn: Callable[[], None] = lambda: None,
) -> Object:
    """Drain a node, and return the module's result.

    Raises:
        Refusal: the drain failed or was refused. The node is cordoned only if it was cordoned before.
    """
    if seconds < 1:  # kubectl would wait without a limit
        problem = Problem(CLUSTER, "drain timeout", f"{seconds} s", "at least 1 s", "Correct it.", "InvalidVariable")
        raise Refusal([problem])
    node = cluster.node(name)
    if node is None:
        return {"changed": False, "evicted": [], "unmanaged": [], "left": []}
    ready, cordons, pods = is_ready(node), not node.get("spec", {}).get("unschedulable"), cluster.pods(name)
    left = set() if ready else {*pods}
    marks = cordons or (is_marked(node, owner) and owner_of(node) != owner)
    if marks and not check_mode:
        cluster.cordon(name, True, owner)
    if any(taint["key"] == AWAITS_DRAIN for taint in node.get("spec", {}).get("taints") or ()) and not check_mode:
        cluster.end_waiting(name)
    if ready and check_mode:
        needs_force(cluster, name, delete_pods, force=force)
    elif ready:
        try:
            wait_for_turn()
            # After the cordon, so that the scheduler adds no pod between the check and the eviction.
            cluster.evict(name, seconds, force=needs_force(cluster, name, delete_pods, force=force))
        except Refusal:
            now = cluster.node(name)
            if now and is_ready(now):
                if cordons or (is_marked(node, owner) and owner_of(node) not in UNTESTED):
                    cluster.cordon(name, False)
                raise
            left = pods.keys() & cluster.pods(name).keys()
    evicted = sorted(pods.keys() - left)
    before, after = {"schedulable": cordons, "pods": sorted(pods)}, {"schedulable": False, "pods": sorted(left)}
    return {
        "changed": marks or bool(evicted),
        "evicted": evicted,
        "unmanaged": [title for title in evicted if not pods[title]],
        "left": sorted(left),
        "diff": [difference(name, before, after)],
    }


def wait_for_earlier_drains(node: str, earlier: Collection[str], workloads: Mapping[str, int], seconds: int) -> None:
    def obstacles() -> list[Problem]:
        return list(drain_turns.obstacles(local_admin(), node, earlier, workloads))

    if earlier:
        refuse(wait.result(obstacles, seconds, 1, done=lambda found: not found, repeats=lambda _error: True))


def deleted(node: str, pods: list[str]) -> Problem:
    """The warning that nothing creates these pods again."""
    action = "The drain deletes them, and nothing creates them again."
    return Problem(f"node {node}", "pods without a controller", some(pods), "none", action, UNMANAGED)


def still_attached(node: str, seconds: int) -> list[Problem]:
    """Wait until the volumes of the evicted pods are detached, and return the warning if they are not."""
    try:
        left = wait.result(lambda: attachments.left(local_admin(), node), seconds, 2, done=lambda names: not names)
    except RequestFailed as error:
        left = [f"no list of them ({error.reason})"]
    action = "The run goes on. Their pods cannot start on another node yet. See the log of the storage driver."
    return [Problem(f"node {node}", "attached volumes", some(left), "none", action, "VolumeAttached")] if left else []


def note(cluster: Cluster, name: str, hook: str, *, check_mode: bool) -> Object:
    node = cluster.node(name)
    before = node["metadata"].get("annotations", {}).get(OPEN_HOOK, "") if node else hook
    if before != hook and not check_mode:
        cluster.note(name, hook)
    return {"changed": before != hook, "diff": [difference(name, {"hook": before}, {"hook": hook})]}


def uncordon(cluster: Cluster, name: str, owner: str | None = None, *, check_mode: bool) -> Object:
    """Uncordon the node if this module has cordoned it, and return the module's result."""
    node = cluster.node(name)
    if node is None or not is_marked(node, owner):
        return {"changed": False, "diff": []}
    if not check_mode:
        cluster.cordon(name, False)
    return {"changed": True, "diff": [difference(name, {"schedulable": False}, {"schedulable": True})]}


def difference(node: str, before: Object, after: Object) -> Object:
    """In the form that Ansible's diff mode shows."""
    return {"before_header": f"node {node}", "after_header": f"node {node}", "before": before, "after": after}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "state": {"type": "str", "choices": ["drained", "schedulable", "noted"], "default": "drained"},
            "hook": {"type": "str", "default": ""},
            "owner": {"type": "str"},
            "delete_pods": {"type": "list", "elements": "str", "default": []},
            "force": {"type": "bool", "default": False},
            "after": {"type": "list", "elements": "str", "default": []},
            "workloads": {"type": "dict", "default": {}},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    options = module.params
    with reported(module):
        cluster = Cluster(module)
        if options["state"] == "schedulable":
            result = uncordon(cluster, options["name"], options["owner"], check_mode=module.check_mode)
        elif options["state"] == "noted":
            result = note(cluster, options["name"], options["hook"], check_mode=module.check_mode)
        else:
            owner = options["owner"] or USER
            name, seconds = options["name"], options["timeout_seconds"]
            with awaited_pods.explaining(partial(awaited_pods.of_drain, node=name, seconds=seconds)):
                consent = {"delete_pods": options["delete_pods"], "force": options["force"]}
                turn = partial(wait_for_earlier_drains, name, options["after"], options["workloads"], seconds)
                result = drain(
                    cluster, name, seconds, owner, check_mode=module.check_mode, wait_for_turn=turn, **consent
                )
            if result["unmanaged"]:
                module.warn(str(deleted(options["name"], result["unmanaged"])))
            if not module.check_mode and not result["left"]:
                for problem in still_attached(options["name"], options["timeout_seconds"]):
                    module.warn(str(problem))
    module.exit_json(**result)


if __name__ == "__main__":
    main()
