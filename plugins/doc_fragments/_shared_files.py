# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files control planes share. PRIVATE to the collection."""

from __future__ import annotations


class ModuleDocFragment:
    """ARGUMENT_SPEC in module_utils/_pki/files.py."""

    DOCUMENTATION = r"""
options:
  etcd_client:
    description:
      - With external etcd, the paths of its CA, the API server's client certificate and its key, in this order.
        Empty with stacked etcd.
    type: list
    elements: path
    default: []
  next_ca:
    description:
      - Copy the next CA of M(kubeadm.ha.cluster_ca) instead of the files that a new control plane needs.
    type: bool
    default: false
"""
