#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_dns
short_description: Distribute the pods of cluster DNS over several nodes
version_added: 1.0.0
description:
  - Moves pods of cluster DNS to other nodes, until no node has more than half of them. C(kubeadm init) puts all of them
    on the first control plane, and Kubernetes leaves them there.
  - Evicts one pod at a time, while all others are Ready. Then waits until its replacement is Ready. A
    PodDisruptionBudget is respected.
  - Does not change the Deployment with its replicas, node selector and affinity. If the scheduler already had the same
    nodes to choose from when it placed a pod, this pod stays there.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  nodes:
    description: Names of nodes that may have just joined. If pods have to move, the module waits until they are Ready.
    type: list
    elements: str
    default: []
  after_drains:
    description: The run has drained nodes, so that the scheduler had less choice. Then the module moves one more pod.
    type: bool
    version_added: 1.1.0
    default: false
  timeout_seconds:
    description: How long to wait for nodes and pods.
    type: int
    default: 120
seealso:
  - module: kubeadm.ha.cluster_health
"""

EXAMPLES = r"""
- name: Distribute the pods of cluster DNS
  kubeadm.ha.cluster_dns:
    nodes: [cp2, cp3, w1]
"""

RETURN = r"""
moved:
  description: Names of the pods that were evicted.
  returned: success
  type: list
  elements: str
"""

import time
from collections.abc import Callable

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document, RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Failure, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import awaited_pods, blocked_network
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns as cluster_dns

NODES = "/api/v1/nodes"
# HTTP statuses after an eviction. OUTDATED: the pod no longer exists, or has changed. OVER_BUDGET: a budget forbids it.
OUTDATED = (404, 409)
OVER_BUDGET = 429
DIFF = difference("cluster DNS", "most pods on one node", "at most half of the pods on one node")


class Spread:
    """Cluster DNS, while its pods are moved.

    Attributes:
        moved: names of the pods that were evicted.
        refused: why the API server rejected an eviction, or empty.
    """

    def __init__(self, api: kube_api.KubeApi, names: list[str], *, after_drains: bool = False) -> None:
        self._api, self._names, self._pods, self._after_drains = api, names, 0, after_drains
        self.moved: list[str] = []
        self.refused = ""

    def look(self) -> tuple[Document, list[Document]]:
        """The result of ``dns.describe``, and all nodes."""
        nodes = self._api.get(NODES)["items"]
        pods = self._api.get(cluster_dns.PODS)["items"]
        self._pods = max(self._pods, cluster_dns.replicas(pods))
        return cluster_dns.describe(pods, nodes, uncordoned=self._after_drains and not self.moved), nodes

    def is_needed(self) -> bool:
        """Whether pods have to move, now or after the given nodes have joined."""
        dns, nodes = self.look()
        to_come = set(self._names) - {node["metadata"]["name"] for node in nodes}
        return bool(dns["movable"] or (dns["crowded"] and to_come))

    def run(self, patience: float, is_futile: Callable[[], bool] = lambda: False) -> None:
        """Move pods, and wait until all are Ready. Also return if no pod has moved in time, or waiting is futile.

        Raises:
            Refusal: pods have moved, and not all of them are Ready in time.
            RequestFailed: the API server does not answer in time.
        """
        deadline = time.monotonic() + patience
        while not self.refused:
            late = time.monotonic() >= deadline or (not self.moved and is_futile())
            try:
                if self._settles(late=late):
                    return
            except RequestFailed:
                # Control planes have just joined, and etcd may still elect a leader.
                if late:
                    raise
            time.sleep(1)

    def _settles(self, *, late: bool) -> bool:
        """Do the next step. Return whether everything is done."""
        dns, nodes = self.look()
        if dns["displaced"] and not self.moved:
            return True
        whole = not dns["starting"] and dns["pods"] >= self._pods
        if dns["movable"] and not late:
            self._evict(dns["movable"])
            return False
        if late and self.moved and not whole:
            raise Refusal([cluster_dns.incomplete(dns, self._pods)])
        return late or (whole and (not dns["crowded"] or cluster_dns.take_pods(nodes, self._names)))

    def _evict(self, pod: Document) -> None:
        path = f"/api/v1/namespaces/{pod['namespace']}/pods/{pod['name']}/eviction"
        # Without apiVersion and kind, the server takes the version of policy/Eviction that it has.
        eviction = {
            "metadata": {"namespace": pod["namespace"], "name": pod["name"]},
            "deleteOptions": {"preconditions": {"uid": pod["uid"]}},
        }
        try:
            self._api.create(path, eviction)
        except RequestFailed as error:
            if error.status == OVER_BUDGET:
                self.refused = str(error)
            elif error.status not in OUTDATED:
                raise
            return
        self.moved.append(pod["name"])


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "nodes": {"type": "list", "elements": "str", "default": []},
            "after_drains": {"type": "bool", "default": False},
            "timeout_seconds": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    names = module.params["nodes"]
    if module.check_mode and not kube_api.has_admin():
        # kubeadm init will put all pods on this host.
        changed = len(names) > 1
        module.exit_json(changed=changed, moved=[], diff=DIFF if changed else {})
    moved: list[str] = []
    try:
        spread = Spread(kube_api.local_admin(), names, after_drains=module.params["after_drains"])
        moved = spread.moved
        if module.check_mode:
            changed = spread.is_needed()
        else:
            network = blocked_network.Watch(kube_api.local_admin, names)
            with awaited_pods.explaining(awaited_pods.of_system):
                spread.run(module.params["timeout_seconds"], network.is_blocked)
            changed = bool(moved)
    except (RequestFailed, Failure, ValueError) as error:
        fail(module, error, changed=bool(moved), moved=moved)
    if spread.refused:
        module.warn(
            f"cluster DNS: found a refused eviction ({spread.refused}), expected a moved pod [ClusterDNSOnOneNode]. "
            "Run again later."
        )
    module.exit_json(changed=changed, moved=moved, diff=DIFF if changed else {})


if __name__ == "__main__":
    main()
