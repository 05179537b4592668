#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_plan
short_description: Plan the actions for each host
version_added: 0.1.0
description:
  - Compares the results of M(kubeadm.ha.node_info) with the inventory, prints a plan, and returns it.
  - If there are errors, it reports all of them at once, and the run changes nothing. The order of the inventory has no
    effect.
  - Runs on the controller, and reads the C(cluster_*) variables of all hosts. Without O(observation), it only checks
    the variables and groups, and reads the pod network's manifests.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
  - kubeadm.ha._plan
  - kubeadm.ha._old_plan
options:
  observation:
    description: Name of the variable with the registered result of M(kubeadm.ha.node_info) for each host in O(scope).
    type: str
  outside_scope:
    description:
      - Results of M(kubeadm.ha.node_info) for the hosts in RV(outside), with their names as C(item).
    type: list
    elements: dict
    default: []
"""

EXAMPLES = r"""
- name: Check the variables, before any host is looked at
  kubeadm.ha.internal.cluster_plan:
    control_plane: [cp1, cp2, cp3]
    workers: [w1]
    load_balancers: [lb1]
    scope: [cp1, cp2, cp3, w1, lb1]
  run_once: true
"""

RETURN = r"""
checked_at:
  description: The time of the check, in seconds since the epoch.
  returned: without O(observation)
  type: float
collection:
  description: A digest of the collection's own files, for P(kubeadm.ha.host_settings#lookup).
  returned: without O(observation)
  type: str
  version_added: 1.0.0
network_objects:
  description: Names of the objects in the pod network's manifests.
  returned: without O(observation)
  type: list
  elements: str
external_etcd:
  description:
    - The option C(external_etcd) for M(kubeadm.ha.node_info) on control planes.
    - Empty with stacked etcd.
  returned: without O(observation)
  type: dict
flags:
  description: The option C(flags) for M(kubeadm.ha.node_info) on control planes.
  returned: without O(observation)
  type: dict
  version_added: 1.0.0
downloads:
  description: The options C(packages) and C(programs) for M(kubeadm.ha.node_info), by host.
  returned: without O(observation)
  type: dict
  version_added: 1.0.0
endpoint:
  description: The control plane endpoint.
  returned: without O(observation)
  type: str
  version_added: 1.1.0
local_proxy:
  description:
    - Without O(observation), the option C(local_proxy) for M(kubeadm.ha.node_info).
    - With it, the C(servers) that the proxy of each node needs.
  returned: success
  type: dict
  version_added: 1.1.0
releases:
  description: The option C(releases) for M(kubeadm.ha.node_info).
  returned: without O(observation)
  type: list
  version_added: 1.1.0
  elements: str
certificate_renewal:
  description: The option C(schedule) for M(kubeadm.ha.certificate_timer).
  returned: when a plan was made
  type: str
  version_added: 1.2.0
manifests:
  description: O(kubeadm.ha.internal.cluster_manifests#module:planned). It is empty if that has nothing to do.
  returned: when a plan was made
  type: dict
  version_added: 1.2.0
charts:
  description: The releases that change, in this order. Each has a C(name), C(namespace), C(version) and C(action).
  returned: when a plan was made
  type: list
  version_added: 1.1.0
  elements: dict
network:
  description: What the role C(cni) needs from the plan. Its form may change.
  returned: when a plan was made
  type: dict
  version_added: 1.1.0
look:
  description: What the role C(cluster_plan) also needs for M(kubeadm.ha.node_info). Its form may change.
  returned: without O(observation)
  type: dict
  version_added: 1.1.0
outside:
  description: Hosts outside O(scope) for which the plan also needs M(kubeadm.ha.node_info).
  returned: without O(observation)
  type: list
  elements: str
virtual_ip_hosts:
  description:
    - The hosts that can have the virtual IP address. Without O(observation), each has the virtual C(address) and the
      C(router_id). In a plan, each has its C(interface) for the virtual address, and its own C(address) there.
  returned: success
  type: dict
  version_added: 1.0.0
virtual_ip:
  description:
    - The C(address), C(prefix_length) and C(router_id) of the virtual IP, and the C(first_kubeconfig) of kube-vip.
  returned: when a plan was made
  type: dict
api_host:
  description: The control plane whose API server the run uses.
  returned: when a plan was made
  type: str
  version_added: 1.0.0
ca:
  description: The public key hash of the cluster's CA, or none if there is no cluster yet.
  returned: when a plan was made
  type: str
cluster_id:
  description: The cluster's ID, or empty if there is no cluster yet.
  returned: when a plan was made
  type: str
  version_added: 1.0.0
control_plane_addresses:
  description: Addresses of the control planes, by host.
  returned: when a plan was made
  type: dict
addresses:
  description: The addresses of all known hosts and nodes, by node name.
  returned: when a plan was made
  type: dict
is_complete:
  description: Whether the plan has results of all hosts of the inventory.
  returned: when a plan was made
  type: bool
  version_added: 1.0.0
nodes:
  description: Names of the nodes in this run.
  returned: when a plan was made
  type: list
  elements: str
members:
  description: Names of the etcd members in this run.
  returned: when a plan was made
  type: list
  elements: str
node_labels:
  description:
    - The C(name) of each node in this run, with its C(labels), C(taints) and C(schedulable) from the inventory.
  returned: when a plan was made
  type: dict
etcd:
  description:
    - Settings for etcd on separate hosts. C(authority) is the host that signs certificates in this run, or none.
    - C(external) is kubeadm's C(etcd.external). It is empty with stacked etcd.
    - C(members) has the C(name), C(peer_url) and C(client_url) of each member with a known address, by host.
      C(initial_cluster) has the same members in etcd's format.
  returned: when a plan was made
  type: dict
given:
  description: What the roles that prepare hosts get from this plan, for M(kubeadm.ha.internal.host_prepared).
  returned: when O(observation) is given
  type: list
  version_added: 1.0.0
  elements: str
settings:
  description:
    - The settings that this run changes in the running cluster. C(cluster) is the new ClusterConfiguration for control
      planes, and C(kube_proxy) the new configuration of kube-proxy. C(objects) has the changed parts of ConfigMaps.
    - C(removed_flags) has the flags that leave the cluster, and C(records) the record of what runs have set.
  returned: when a plan was made
  type: dict
  version_added: 1.0.0
security:
  description:
    - Without O(observation), the option of M(kubeadm.ha.node_info) with this name. With it, what the plays for the
      security profile need. Its form may change.
  returned: success
  type: dict
  version_added: 1.1.0
changed_settings:
  description: The settings that this run changes in the running cluster, as in the printed plan.
  returned: when a plan was made
  type: list
  version_added: 1.0.0
  elements: str
warnings_found:
  description: Warnings for the user.
  returned: when a plan was made
  type: list
  elements: str
hosts:
  description:
    - The action, role, reason, node name, address, groups and packages of each host in O(scope). C(plan) is the action
      as in the printed plan.
    - C(node_ip) is the address for the kubelet. If the node is registered with another address, C(kubelet_flags) is the
      new text of C(kubeadm-flags.env). C(kubelet_configuration) is the changed configuration of the kubelet, or empty.
      C(settings_parts) is for the option O(kubeadm.ha.control_plane_settings#module:parts).
      C(removed_patches) is for both modules, and C(removed_kubelet_flags) for M(kubeadm.ha.kubelet_settings).
    - C(default_selinux) is what happens to SELinux without a variable.
    - C(runtime_version) is the version of the container runtime that the host gets, or empty if it keeps its own.
    - C(firewall) has the options for M(kubeadm.ha.host_firewall). It is empty if the firewall stays as it is.
    - C(images) is for the option O(kubeadm.ha.bundle_images#module:files).
  returned: when a plan was made
  type: dict
anchor:
  description: Deprecated. The same as RV(api_host).
  returned: when a plan was made
  type: str
carriers:
  description: Deprecated. The same as RV(virtual_ip_hosts).
  returned: success
  type: dict
saw_all:
  description: Deprecated. The same as RV(is_complete).
  returned: when a plan was made
  type: bool
"""
