#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: offline_bundle
short_description: List or download everything that an inventory needs from the internet
version_added: 1.1.0
description:
  - Lists the programs, packages, images, manifests and charts of the inventory. It runs on the controller, and contacts
    no host. The controller must run Linux, because kubeadm names the images.
  - With O(state=present), it downloads what the folder C(cluster_bundle) lacks. This needs skopeo and apt. It deletes
    nothing, and continues after an interruption.
  - kubeadm, Helm and the charts are also downloaded for the list and in check mode, to the cache of the controller.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  state:
    description: Whether to only list, or to download.
    type: str
    choices: [listed, present]
    default: listed
  systems:
    description: The systems of the hosts, such as V(debian-12). Required for a download. The list assumes V(debian-12).
    type: list
    elements: str
    default: []
  architectures:
    description: The architectures of the hosts. The default is C(cluster_architecture) of each host, or V(amd64).
    type: list
    elements: str
    default: []
  upgrade_from:
    description: The version that the cluster has now. All steps from it to the version of the inventory are included.
    type: str
    default: ""
  versions:
    description: Releases of the minor versions between. The default is the newest of each.
    type: list
    elements: str
    default: []
  etcd_image:
    description: The image with which old etcd members restart before the next minor version of etcd.
    type: str
    default: ""
  sources:
    description: By system, lines of a C(sources.list) instead of the system's own servers.
    type: dict
    default: {}
  push:
    description: Whether to also copy each image to the first mirror of its registry in C(cluster_registry_mirrors).
    type: bool
    default: false
  dest:
    description: A file for the list as JSON, with O(state=listed).
    type: path
"""

EXAMPLES = r"""
- name: List what the inventory needs
  kubeadm.ha.offline_bundle:
    systems: [debian-12]
  run_once: true
"""

RETURN = r"""
artifacts:
  description:
    - Each with its C(kind) and C(name). It can also have C(version), C(architecture), C(system), C(source), C(sha256)
      and C(checksum_url).
  returned: success
  type: list
  elements: dict
fetched:
  description: The new files of the bundle.
  returned: with O(state=present)
  type: list
  elements: str
pushed:
  description: The images that the mirrors did not have.
  returned: with O(state=present)
  type: list
  elements: str
"""
