#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_plan
short_description: Decide how a cluster gets to another version of Kubernetes
version_added: 1.0.0
description:
  - Finds the versions that control planes have to go through, and the nodes with an older kubelet. Prints the plan.
    Fails with all reasons at once if nothing must be changed.
  - Runs on the controller, after M(kubeadm.ha.node_info) has run on the hosts.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
  - kubeadm.ha._plan
options:
  observation:
    description: Name of the variable in which each host in O(scope) registered its M(kubeadm.ha.node_info).
    type: str
    required: true
  outside_scope:
    description: Results of M(kubeadm.ha.node_info) for hosts outside O(scope), each with the host as C(item).
    type: list
    elements: dict
    default: []
  versions:
    description:
      - Patch releases of the minor versions between the present one and the target. Of several for one minor version,
        the first is used.
    type: list
    elements: str
    default: []
  batch:
    description: How many workers are upgraded at once, a number or a percentage.
    type: str
    default: '1'
  max_nodes:
    description: After how many hosts the run ends. Empty for all of them.
    type: str
    default: ''
    version_added: 1.1.0
  etcd_image:
    description:
      - The image with which etcd members restart if they are too old for the next minor version of etcd. Its tag is the
        version of etcd.
      - By default, that of etcd's own releases in C(quay.io/coreos/etcd).
    type: str
    default: ''
  network:
    description: Whether to upgrade Calico, Cilium and kube-vip, too.
    type: bool
    default: false
    version_added: 1.2.0
  decide:
    description: If false, returns only RV(api_host) and RV(between), and prints nothing.
    type: bool
    default: true
seealso:
  - module: kubeadm.ha.kubeadm_upgrade
  - module: kubeadm.ha.kubelet_upgrade
"""

EXAMPLES = r"""
- name: Plan the upgrade
  kubeadm.ha.internal.upgrade_plan:
    control_plane: [cp1, cp2, cp3]
    workers: [w1]
    load_balancers: [lb1]
    scope: [cp1, cp2, cp3, w1]
    observation: node
    versions: [1.35.6]
  run_once: true
"""

RETURN = r"""
api_host:
  description: The control plane through which nodes are drained.
  returned: success
  type: str
between:
  description: Minor versions on the way whose patch release is not known.
  returned: when O(decide) is false
  type: list
  elements: int
cluster_id:
  description: The cluster's ID.
  returned: when O(decide) is true
  type: str
  sample: 3f2a9c41d07b
began_at:
  description: When the plan was made, in seconds since the epoch.
  returned: when O(decide) is true
  type: float
network:
  description: The step for the pod network, with its C(action) as text. Empty without one. Its other keys may change.
  returned: when O(decide) is true
  type: dict
  version_added: 1.2.0
kube_vip:
  description: By host, the options of M(kubeadm.ha.kube_vip_upgrade), if that changes something there.
  returned: when O(decide) is true
  type: dict
  version_added: 1.2.0
current:
  description: The oldest version of a control plane.
  returned: when O(decide) is true
  type: str
  sample: 1.34.9
path:
  description: The versions that control planes go through. Empty if they have the target version.
  returned: when O(decide) is true
  type: list
  elements: str
  sample: [1.35.6, 1.36.2]
kubelets:
  description: By host, the present version of each kubelet whose node is drained and upgraded.
  returned: when O(decide) is true
  type: dict
runtimes:
  description: By host whose container runtime is upgraded, its new version.
  returned: when O(decide) is true
  type: dict
  version_added: 1.1.0
  sample: {cp1: 2.3.4}
etcd_hosts:
  description:
    - By etcd host that is upgraded, its C(node_name), its C(address), and the Kubernetes version C(before).
  returned: when O(decide) is true
  type: dict
images:
  description: With a bundle, the option O(kubeadm.ha.bundle_images#module:files) by host.
  returned: with O(decide)
  type: dict
  version_added: 1.1.0
lasting_images:
  description: The same without those that only the steps on the way need.
  returned: with O(decide)
  type: dict
  version_added: 1.1.0
files:
  description: By control plane, the files of the security profile that it gets before its pods restart.
  returned: when O(decide) is true
  type: dict
  version_added: 1.1.0
protections:
  description: By protection that the run brings, its C(action), its C(hosts), and the C(options) for its plays.
  returned: when O(decide) is true
  type: dict
  version_added: 2.0.0
etcd_images:
  description: By host, the image that its etcd member needs before the next minor version of etcd.
  returned: when O(decide) is true
  type: dict
  sample: {cp1: "quay.io/coreos/etcd:v3.5.26"}
batch:
  description: How many workers are upgraded at once.
  returned: when O(decide) is true
  type: str
turns:
  description: The order of the hosts. C(drains) has the batches of nodes, and C(later) the hosts for the next run.
  returned: success
  type: dict
  version_added: 1.1.0
hooks:
  description: By host, the paths of its hooks.
  returned: success
  type: dict
  version_added: 1.1.0
pulls:
  description: By node, the images that it pulls before the first restart.
  returned: when O(decide) is true
  type: dict
  version_added: 1.1.0
questions:
  description: By control plane, the questions for M(kubeadm.ha.internal.upgrade_settings).
  returned: when O(decide) is true
  type: dict
  version_added: 1.1.0
names:
  description: The node name of each host.
  returned: when O(decide) is true
  type: dict
control_planes:
  description: Node names of all control planes.
  returned: when O(decide) is true
  type: list
  elements: str
cordoned:
  description: Names of nodes that an interrupted run left cordoned.
  returned: when O(decide) is true
  type: list
  elements: str
nodes:
  description: Names of the nodes that are Ready, and must be Ready after the upgrade.
  returned: when O(decide) is true
  type: list
  elements: str
members:
  description: Names of the healthy etcd members of this inventory, which must be healthy after the upgrade.
  returned: when O(decide) is true
  type: list
  elements: str
external_etcd:
  description: How API servers reach an external etcd, as kubeadm's C(etcd.external). Empty with stacked etcd.
  returned: when O(decide) is true
  type: dict
snapshot_hosts:
  description: The hosts that store RV(snapshot).
  returned: with O(decide)
  type: list
  elements: str
  version_added: 1.1.0
snapshot_public_key:
  description: The keys with which RV(snapshot) is encrypted, with a line each. It is empty if the inventory has none.
  returned: with O(decide)
  type: str
  version_added: 1.2.0
obsolete_snapshots:
  description: By host, the snapshots of earlier upgrades that are deleted when RV(snapshot) is stored.
  returned: with O(decide)
  type: dict
  version_added: 1.2.0
rollback:
  description: A sentence with the command for a rollback. It is empty without a snapshot of an earlier version.
  returned: with O(decide)
  type: str
  version_added: 1.1.0
snapshot:
  description: The file for the snapshot before the first change, on RV(api_host).
  returned: when O(decide) is true
  type: str
package_managers:
  description: By host, the name of the Ansible module that installs its packages.
  returned: when O(decide) is true
  type: dict
groups:
  description: By host, the groups by which plays select their hosts. Without any in check mode.
  returned: when O(decide) is true
  type: dict
warnings_found:
  description: Warnings for the user.
  returned: when O(decide) is true
  type: list
  elements: str
"""
