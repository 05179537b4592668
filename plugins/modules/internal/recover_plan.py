#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: recover_plan
short_description: Diagnose a broken cluster, and plan its recovery
version_added: 1.0.0
description:
  - Compares the results of M(kubeadm.ha.node_info) for all hosts with the inventory. Prints and returns a diagnosis,
    the actions in their order, and what C(site.yml) does afterwards.
  - A host is dead if neither it nor its etcd member answers, and its node is not Ready. It makes no difference which
    control plane was the first.
  - Checks the quorum for each removal of an etcd member.
  - With O(apply), it fails if there are errors, and reports all of them at once.
  - Runs on the controller and changes nothing.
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
    required: true
  apply:
    description:
      - Whether this run does the actions. Without it, and in check mode, all hosts are in the group C(cluster_dead), so
        that the run changes nothing.
    type: bool
    default: false
  confirm:
    description: The ID of the cluster, to confirm a restore after the loss of its quorum.
    type: str
    default: ''
  snapshot:
    description: Whether to restore a snapshot. Otherwise, the run uses the data of a surviving member.
    type: bool
    default: false
  private_key:
    description:
      - Whether there is a private key for the snapshot. Then the snapshot is encrypted, and on the controller.
      - Without a key, the snapshot is not encrypted, and is on the host that restores it.
    type: bool
    default: false
  survivor:
    description: The host whose data the run restores. The default is the one with the longest raft log.
    type: str
    default: ''
  forget:
    description: Names of dead members and nodes that are not in the inventory, and that the run may remove.
    type: list
    elements: str
    default: []
  sources:
    description:
      - For C(recover.yml). It has the paths C(snapshot) and C(private_key), and in C(observation) the name of the
        variable with the result of M(kubeadm.ha.internal.cluster_restore).
      - With it, a restore builds the control plane again from the inventory. Without it, the actions replace etcd's
        data under the present manifests, with the role C(etcd_restore).
    type: dict
    version_added: 1.1.0
  waivers:
    description: By code, why the user accepts such findings of the health report. They do not fail the run.
    type: dict
    default: {}
    version_added: 2.0.0
  repaired:
    description:
      - For C(recover.yml). It has C(faults) and C(skipped_hosts) of the result from before the repair.
      - With it, the module only returns RV(cases), each with whether it is repaired now.
    type: dict
    version_added: 2.0.0
seealso:
  - module: kubeadm.ha.internal.cluster_plan
"""

EXAMPLES = r"""
- name: Diagnose the cluster
  kubeadm.ha.internal.recover_plan:
    control_plane: [cp1, cp2, cp3]
    workers: [w1]
    load_balancers: [lb1]
    scope: [cp1, cp2, cp3, w1, lb1]
    observation: node
  run_once: true
"""

RETURN = r"""
cluster_id:
  description: The ID of the cluster. It is empty if no host has its CA.
  returned: success
  type: str
  sample: 3f2a9c41d07b
ca:
  description: Public key hash of its CA.
  returned: success
  type: str
cases:
  description:
    - The problems, each with its C(kind), C(subject), C(evidence) and C(remedy), and whether this run repairs it
      (C(repaired)).
  returned: success
  type: list
  elements: dict
findings:
  description: The findings of M(kubeadm.ha.internal.health_report) that have not passed, in the same form.
  returned: success
  type: list
  version_added: 1.1.0
  elements: dict
actions:
  description:
    - The actions in their order, each with its C(kind), C(subject), C(title), and the host on which it runs (C(on)).
  returned: success
  type: list
  elements: dict
applied:
  description: Whether this run does the actions.
  returned: success
  type: bool
api_host:
  description: The control plane whose API server has the list of nodes.
  returned: success
  type: str
etcd_host:
  description: The host whose etcd member has the list of members.
  returned: success
  type: str
members:
  description: Decimal IDs of the members to remove, in this order.
  returned: success
  type: list
  elements: str
nodes:
  description: Names of the nodes to delete.
  returned: success
  type: list
  elements: str
pod_ranges:
  description: By host whose bridge has a former pod range, the range of its Node object.
  returned: success
  type: dict
  version_added: 1.2.0
config_maps:
  description:
    - The C(phases) of kubeadm that create missing ConfigMaps on C(api_host), with its C(node_name), C(address) and
      C(external_etcd). Empty if there are none.
  returned: success
  type: dict
  version_added: 1.1.0
snapshot:
  description: The path on C(etcd_host) of the snapshot before the first change. It is empty without changes.
  returned: success
  type: str
encryption:
  description:
    - The C(public_key) for the copies of etcd that the repair keeps. It is empty if the inventory has no key.
    - It also has the C(path) and the C(host) of the encrypted snapshot, which is taken instead of RV(snapshot).
  returned: success
  type: dict
  version_added: 2.0.0
endpoints:
  description: Client URLs of the healthy members that stay.
  returned: success
  type: list
  elements: str
source:
  description: The source of a restore, V(data) or V(snapshot).
  returned: success
  type: str
survivors:
  description:
    - After the loss of the quorum, the C(host), C(member_id), raft C(index) and C(data_dir) of each member with data.
  returned: success
  type: list
  elements: dict
skipped_hosts:
  description: Hosts to which this run no longer connects.
  returned: success
  type: list
  elements: str
kept:
  description:
    - Healthy nodes and etcd hosts that need no changes. They are in the group C(cluster_kept).
  returned: success
  type: list
  elements: str
places:
  description: The C(name), C(peer_url), local C(client_url) and C(data_dir) of each host that will have an etcd member.
  returned: success
  type: dict
groups:
  description: The groups of each host that the plays of the run use.
  returned: success
  type: dict
restore:
  description:
    - The C(source) of a restore, its C(age_seconds), its C(differences) from the restored cluster, and the C(steps).
    - The other fields are for the plays of C(recover.yml).
  returned: with O(sources), if a restore is possible
  type: dict
  version_added: 1.1.0
returned:
  description: For the plays of C(recover.yml). The plan for hosts that have missed a restore.
  returned: with O(sources), for a repair
  type: dict
  version_added: 1.1.0
faults:
  description: For the plays of C(recover.yml). What a second diagnosis must not find after the repair.
  returned: for a repair
  type: dict
  version_added: 2.0.0
refusals:
  description: The errors of the plan.
  returned: success
  type: list
  elements: str
warnings_found:
  description: Warnings for the user.
  returned: success
  type: list
  elements: str
anchor:
  description: Deprecated. The same as RV(api_host).
  returned: success
  type: str
  version_added: 1.1.0
speaker:
  description: Deprecated. The same as RV(etcd_host).
  returned: success
  type: str
  version_added: 1.1.0
passed_over:
  description: Deprecated. The same as RV(skipped_hosts).
  returned: success
  type: list
  version_added: 1.1.0
  elements: str
"""
