# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options that plans had in release 0.1. PRIVATE to the collection."""

from __future__ import annotations


class ModuleDocFragment:
    """OPTIONS in plugin_utils/_input/old_plans.py."""

    DOCUMENTATION = r"""
options:
  variables:
    description:
      - Deprecated. C(cluster_*) variables by name, for all hosts. Set them in the inventory instead.
    type: dict
  labels:
    description:
      - Deprecated. Labels by host. Set C(cluster_node_labels) instead.
    type: dict
    default: {}
  taints:
    description:
      - Deprecated. Taints by host. Set C(cluster_node_taints) instead.
    type: dict
    default: {}
  schedulable:
    description:
      - Deprecated. Whether a control plane accepts workloads, by host.
        Set C(cluster_control_plane_schedulable) instead.
    type: dict
    default: {}
  external_etcd:
    description:
      - Deprecated. V(true) plans for external etcd. Set C(cluster_etcd_topology) instead.
    type: bool
    default: false
  skip_phases:
    description:
      - Deprecated. Phases that kubeadm init skips. Set C(cluster_kubeadm_skip_phases) instead.
    type: list
    elements: str
    default: []
"""
