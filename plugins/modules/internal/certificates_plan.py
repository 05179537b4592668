#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: certificates_plan
short_description: Plan the renewal of certificates
version_added: 1.0.0
description:
  - Prints the certificates that M(kubeadm.ha.certificate_info) found on all hosts, soonest expiry first, and how those
    that expire soon are renewed.
  - Fails with every reason at once if they cannot be renewed.
  - Runs on the controller.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  hosts:
    description: Inventory names of the hosts.
    type: list
    elements: str
    required: true
  look:
    description: Name of the variable in which each host registered its M(kubeadm.ha.certificate_info).
    type: str
    required: true
  observation:
    description:
      - Name of the variable in which each host registered its M(kubeadm.ha.node_info) with C(health).
      - With it, the module only refuses what keeps the pods of these hosts from restarting, and returns the warnings.
    type: str
    version_added: 1.1.0
  days:
    description: Renew certificates that expire within this many days.
    type: int
    default: 30
  renew:
    description: Whether this run renews them. Otherwise, hosts that do not answer cause only a warning.
    type: bool
    default: false
  renewed:
    description: Whether this run has renewed them. Then the module fails if any is left.
    type: bool
    default: false
  rotate_ca:
    description: The ID of the cluster's CA, if this run does the next stage of its replacement and renews nothing else.
    type: str
    default: ""
  rotated:
    description: The stage that this run has done. Then the module fails if it is unfinished.
    type: int
    default: 0
  kubeconfigs:
    description: Kubeconfigs on the controller. Missing files are left out.
    type: list
    elements: path
    default: []
"""

EXAMPLES = r"""
- name: List certificates and plan their renewal
  kubeadm.ha.internal.certificates_plan:
    hosts: "{{ ansible_play_hosts_all }}"
    look: found
  run_once: true
"""

RETURN = r"""
certificates:
  description: Every certificate with its C(host), C(path), C(begins) and C(ends) (UTC), soonest expiry first.
  returned: success
  type: list
  elements: dict
hosts:
  description:
    - The hosts that this run changes, by inventory name. Each has the C(groups) of the plays for it, and the
      certificates to renew. C(kubeadm), C(requests) and C(kubelet) show how each one is renewed.
    - With O(rotate_ca), also the C(ca) that the host has to trust (PEM). C(other_ca) has the certificates that another
      CA has signed. C(kubelet_other_ca) is true if the kubelet's certificate is one of them.
  returned: success
  type: dict
stage:
  description: The next stage of a replacement of the cluster's CA, 1 to 3.
  returned: success
  type: int
ca_id:
  description: The ID of the cluster's CA, which O(rotate_ca) takes. During a replacement, that of the former one.
  returned: success
  type: str
  sample: 3f8a6c01d2e4
ca_host:
  description: The control plane that has or creates the new CA in the first stage.
  returned: success
  type: str
rotates:
  description: Whether this run does a stage of the replacement.
  returned: success
  type: bool
summary:
  description: What the run has done, if it succeeds.
  returned: success
  type: str
  version_added: 1.1.0
signer:
  description: The host that signs requests for certificates of etcd. Empty if there is none.
  returned: success
  type: str
members:
  description: By inventory name, C(node_name) and C(address) for the certificates of etcd.
  returned: success
  type: dict
warnings_found:
  description: What a person has to do.
  returned: success
  type: list
  elements: str
"""
