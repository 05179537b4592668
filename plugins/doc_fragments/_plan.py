# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options for the hosts of a plan. PRIVATE to the collection."""

from __future__ import annotations


class ModuleDocFragment:
    """Options that several plans have: CLUSTER_OPTIONS in plugin_utils/_frame/action.py."""

    DOCUMENTATION = r"""
options:
  control_plane:
    description: The control planes.
    type: list
    elements: str
    required: true
  workers:
    description: The workers.
    type: list
    elements: str
    required: true
  load_balancers:
    description: The load balancers of the API servers.
    type: list
    elements: str
    required: true
  etcd:
    description: The etcd hosts, if etcd runs on separate hosts.
    type: list
    elements: str
    default: []
  scope:
    description: The hosts that this run may change.
    type: list
    elements: str
    required: true
  looked_since:
    description:
      - When the run started to examine the hosts, in seconds since the epoch. The check of the clocks allows for the
        time since then.
    type: float
  network_objects:
    description: Names of the objects in the pod network's manifests, from M(kubeadm.ha.internal.cluster_plan).
    type: list
    elements: str
    default: []
"""
