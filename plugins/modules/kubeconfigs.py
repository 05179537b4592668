#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeconfigs
short_description: Write kubeconfigs of the administrator and of users on the controller
version_added: 0.1.0
description:
  - Creates private keys on the controller, lets the cluster sign certificates for them, and writes kubeconfigs with
    mode 0600. The keys do not leave the controller, and C(admin.conf) stays on the control planes.
  - Binds users to ClusterRoles. It deletes its bindings if they are no longer in O(users).
  - Keeps a kubeconfig of the same cluster and user until it has to be renewed. If a file belongs to another cluster or
    user, the module renames it with the date instead of overwriting it. It does not delete kubeconfigs of former users.
  - Runs on the controller. For signatures and bindings, it runs M(kubeadm.ha.user_access) on a control plane.
requirements:
  - cryptography on the controller
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  path:
    description: The path of the administrator's kubeconfig.
    type: path
    required: true
  endpoint:
    description: The control plane endpoint, C(host:port). If it is empty, the kubeconfigs name one of O(nodes).
    type: str
    required: true
  nodes:
    description:
      - The nodes, as M(kubeadm.ha.cluster_health) returns them. Without O(endpoint), the module chooses a control
        plane, and keeps it while it is Ready.
    type: dict
    version_added: 1.1.0
    default: {}
  ca_hash:
    description:
      - The public key hash of the cluster's CA. The module uses it to find kubeconfigs of other clusters.
      - It is empty if there is no cluster yet, for example in check mode. Then every existing kubeconfig belongs to
        another cluster.
    type: str
  trusted_ca:
    description: All CAs that the cluster trusts, PEM, to replace kubeconfigs with others. Empty if it has only one.
    type: str
    version_added: 1.0.0
    default: ""
  cluster:
    description: The cluster's name.
    type: str
    default: kubernetes
  user:
    description: The administrator's name in the API server's audit log.
    type: str
    default: kubeadm-ha-admin
  users:
    description: Users who are not administrators, as in C(cluster_users).
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The user's name.
        type: str
        required: true
      groups:
        description: The user's groups. Groups of Kubernetes, such as C(system:masters), are not allowed.
        type: list
        elements: str
      days:
        description: The lifetime of the certificate in days. If it is not set, the cluster decides.
        type: int
      path:
        description: The path of the user's kubeconfig. The default is C(NAME.kubeconfig) in the folder of O(path).
        type: path
      bindings:
        description: The user's roles, each with a C(cluster_role), and a C(namespace) if it is only for that one.
        type: list
        elements: dict
      reuse_name:
        description: Whether the plan of C(site.yml) accepts the name of a former user. This module accepts each name.
        type: bool
        version_added: 2.0.0
  user_bindings:
    description: The present bindings, as M(kubeadm.ha.cluster_health) returns them.
    type: list
    elements: dict
    default: []
  only_renew:
    description: Whether to create no missing kubeconfig, and to leave the bindings of users as they are.
    type: bool
    default: false
    version_added: 1.1.0
  renew_days:
    description:
      - How many days before its end to renew a certificate. If its lifetime is less than three times as long, the
        module renews it after two thirds of its lifetime.
    type: int
    default: 30
  oidc:
    description: The value of C(cluster_oidc). With it, the module writes a kubeconfig for all users to C(PATH-oidc).
    type: dict
    version_added: 1.1.0
    default: {}
"""

EXAMPLES = r"""
- name: Write a kubeconfig next to the inventory, and one for a developer
  kubeadm.ha.kubeconfigs:
    path: "{{ inventory_dir }}/kubeconfig"
    endpoint: 192.0.2.10:6443
    users:
      - name: jane
        groups: [developers]
        bindings:
          - cluster_role: edit
            namespace: shop
"""

RETURN = r"""
path:
  description: The path of the administrator's kubeconfig.
  returned: success
  type: str
reasons:
  description: By user, why the module wrote a kubeconfig, or in check mode would write one.
  returned: success
  type: dict
  sample:
    jane: the file does not exist
"""
