#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: snapshot_key
short_description: Encrypt the key of a snapshot for a host
version_added: 0.1.0
deprecated:
  removed_in: 99.0.0
  why: The collection no longer uses it. Ansible requires a version here, but no removal is planned.
  alternative: Use M(kubeadm.ha.open_snapshot).
description:
  - Runs on the controller. Decrypts the key of a snapshot, and encrypts it for M(kubeadm.ha.cluster_snapshot_open).
  - The private key stays on the controller.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  path:
    description: The path of the snapshot on the controller.
    type: path
    required: true
  private_key:
    description: The path of the private key on the controller.
    type: path
    required: true
  passphrase:
    description: The passphrase of a private key in PEM.
    type: str
    default: ""
  receiver:
    description: The public key from M(kubeadm.ha.cluster_snapshot_open).
    type: str
    default: ""
  cluster_id:
    description: The expected ID of the cluster.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Encrypt the key of the snapshot for this host
  kubeadm.ha.snapshot_key:
    path: /srv/snapshots/kubernetes-0123456789ab-20261120T200000Z.snapshot
    private_key: /root/snapshot.key
    receiver: "{{ request.public_key }}"
  register: key
"""

RETURN = r"""
envelope:
  description: The key, encrypted for the host. It is empty without O(receiver).
  returned: success
  type: str
header:
  description: The header of format 1, or the manifest of format 2.
  returned: success
  type: dict
"""
