# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of modules that run kubeadm init or join. PRIVATE to the collection."""

from __future__ import annotations


class ModuleDocFragment:
    """NODE_SPEC in module_utils/_kubeadm/config.py."""

    DOCUMENTATION = r"""
options:
  node_ip:
    description:
      - The kubelet's C(--node-ip), with which it registers the node. One address, or one of IPv4 and one of IPv6 with a
        comma between them. If it is empty, the kubelet chooses an address.
      - A C(node-ip) or a C(cloud-provider) in C(kubeletExtraArgs) of O(node) replaces it.
    type: str
  ignore_preflight_errors:
    description: Names of kubeadm's preflight checks whose errors it ignores.
    type: list
    elements: str
    default: []
  patches:
    description:
      - Patches for the files that kubeadm generates, by their file names, such as C(kube-apiserver0+merge.yaml). Each
        one is text or YAML.
      - The module writes them to C(/etc/kubernetes/patches), and deletes other patches there.
    type: dict
    default: {}
  kubelet_patch:
    description: Fields of the KubeletConfiguration for this node only. They become one more patch. Needs kubeadm 1.25.
    type: dict
    default: {}
  kubelet_defaults:
    description: The reservations and times for a shutdown that the plan gives this node. They become a patch, too.
    type: dict
    version_added: 2.0.0
"""
