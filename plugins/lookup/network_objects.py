# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: network_objects
short_description: The objects of a pod network
version_added: 0.1.0
description:
  - Internal. It can change in any release.
  - Reads the manifests of a pod network on the controller, and returns their objects. In those of Calico and Flannel,
    it sets the pod subnet. The first object is a record of the network for later runs.
  - Fails if it cannot read a manifest, or if a manifest has another checksum or another pod subnet.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
options:
  _terms:
    description: Not used.
  network:
    description: The name of the network.
    type: str
    required: true
    choices: [bridge, calico, cilium, flannel, manifest]
  manifests:
    description:
      - Files on the controller, relative to the folder of the inventory, and URLs. Each is text, or a mapping of
        C(source) and C(checksum). The default for V(calico) and V(flannel) is the manifest of their developers.
    type: list
    elements: raw
    default: []
  pod_subnet:
    description: The subnet of all pods, or two with a comma between them.
    type: str
    required: true
  kubernetes_version:
    description: The Kubernetes version. The default manifest depends on it.
    type: str
    required: true
  node_address:
    description: Whether V(flannel) and V(calico) use the address of each node. Otherwise they choose one of the host.
    type: bool
    version_added: 1.1.0
    default: false
  calico_mode:
    description: How V(calico) sends packets between nodes. Without a mode, its manifest decides.
    type: str
    choices: ["", vxlan, ipip, bgp]
    version_added: 1.2.0
    default: ""
  chart:
    description: Whether a release of Helm has the objects. The lookup then returns only the record.
    type: bool
    version_added: 1.1.0
    default: false
  paused:
    description: Whether Calico's DaemonSet keeps its pods, so that C(upgrade.yml) can replace one after the other.
    type: bool
    version_added: 1.2.0
    default: false
  running_rules:
    description: With O(paused), rules that the ClusterRole of Calico's agents keeps for the former pods.
    type: list
    elements: dict
    version_added: 2.0.0
    default: []
  enforcer:
    description: Whether the record says that the cluster is built with kube-router for NetworkPolicy objects.
    type: bool
    version_added: 2.0.0
    default: false
  instead_of_record:
    description:
      - Objects that come first, in place of the record. The cluster then keeps that of its present network.
      - Nodes do not depend on the new network yet, so an agent of Calico that ends leaves its node schedulable.
    type: list
    elements: dict
    version_added: 2.0.0
    default: []
  bundle:
    description: A folder that C(bundle.yml) has written. It has the manifests with a URL.
    type: str
    version_added: 1.1.0
    default: ""
"""

EXAMPLES = r"""
- name: Install Flannel
  kubeadm.ha.kubernetes_objects:
    packed_objects: >-
      {{ query('kubeadm.ha.network_objects', network='flannel', pod_subnet='10.244.0.0/16',
               kubernetes_version='1.33.1') | to_json | b64encode }}
"""

RETURN = r"""
_list:
  description: The objects.
  type: list
  elements: dict
"""

from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import bridge
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import pod_network
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import manifests
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.network import rollout


class LookupModule(LookupBase):
    """See DOCUMENTATION."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[dict[str, Any]]:
        self.set_options(var_options=variables, direct=kwargs)
        asked = {
            "cluster_network": self.get_option("network"),
            "cluster_network_manifests": self.get_option("manifests"),
            "cluster_pod_subnet": self.get_option("pod_subnet"),
            "cluster_kubernetes_version": self.get_option("kubernetes_version"),
            "cluster_bundle": self.get_option("bundle"),
            "cluster_calico_mode": self.get_option("calico_mode"),
        }
        enforcer = self.get_option("enforcer")
        if self.get_option("chart"):
            return [pod_network.record(asked["cluster_network"], (), enforcer=enforcer)]
        problems = pod_network.check_choice(asked)
        objects: list[dict[str, Any]] = []
        if not problems:
            objects, problems = manifests.load(asked, (variables or {}).get("inventory_dir"))
        if problems:
            raise AnsibleLookupError(describe(problems))
        network = asked["cluster_network"]
        if network in (pod_network.FLANNEL, pod_network.CALICO) and self.get_option("node_address"):
            pod_network.use_node_address(objects)
        if self.get_option("paused"):
            rollout.pause_calico(objects, self.get_option("running_rules"))
        if self.get_option("instead_of_record"):
            rollout.keep_nodes_schedulable(objects)
        record = pod_network.record(network, objects, asked["cluster_calico_mode"], enforcer=enforcer)
        first = self.get_option("instead_of_record") or [record]
        return [*first, *(bridge.OBJECTS if network == pod_network.BRIDGE else objects)]
