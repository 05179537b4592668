# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options for connections to etcd. PRIVATE to the collection."""

from __future__ import annotations


class ModuleDocFragment:
    """Options of module_utils/etcd_cluster.EtcdCluster."""

    DOCUMENTATION = r"""
options:
  endpoints:
    description:
      - Client URLs of members. The module tries one after the other until one answers.
      - If this host's member listens on C(::1) instead of C(127.0.0.1), the module uses that address.
    type: list
    elements: str
    default: [https://127.0.0.1:2379]
  ca_file:
    description: The CA that signed etcd's certificates.
    type: path
    default: /etc/kubernetes/pki/etcd/ca.crt
  cert_file:
    description: A client certificate that etcd trusts.
    type: path
    default: /etc/kubernetes/pki/etcd/healthcheck-client.crt
  key_file:
    description: The key of that certificate. It is read on the host and stays there.
    type: path
    default: /etc/kubernetes/pki/etcd/healthcheck-client.key
"""
