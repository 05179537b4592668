#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: bundle_images
short_description: Import images of a bundle into containerd, and keep them there
version_added: 1.1.0
description:
  - Copies the archives of those images from C(cluster_bundle) that the host lacks, and imports them with their digests.
  - Pins the images, so that the kubelet does not delete them. Old versions of containerd ignore this. So the host also
    keeps the archives in C(/var/lib/kubeadm.ha/images), and imports missing images at each boot and each minute.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  files:
    description: The paths of archives in the bundle. The plans of C(site.yml) and C(upgrade.yml) return them.
    type: list
    elements: str
    default: []
  images:
    description: The images, instead of O(files).
    type: list
    elements: dict
    default: []
    suboptions:
      key:
        description: The name of its files on this host.
        type: str
        required: true
      names:
        description: Its complete names. The last one has the digest.
        type: list
        elements: str
        required: true
      archive:
        description: An OCI archive on this host, which the module moves. Without it, containerd must have the image.
        type: path
      sha256:
        description: The checksum of the archive.
        type: str
  exclusive:
    description: Whether to unpin all other images, and to delete their archives.
    type: bool
    default: false
  socket:
    description: The socket of containerd, with or without C(unix://).
    type: str
    default: /run/containerd/containerd.sock
"""

EXAMPLES = r"""
- name: Give this host one image
  kubeadm.ha.bundle_images:
    files: [images/amd64/registry.k8s.io_pause_3.10.1.tar]
"""

RETURN = r"""
lacking:
  description: The keys of the images whose archive the host needs.
  returned: success
  type: list
  elements: str
"""

import os

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, reported
from ansible_collections.kubeadm.ha.plugins.module_utils._offline import images
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import socket_path


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "files": {"type": "list", "elements": "str", "default": []},
            "images": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {
                    "key": {"type": "str", "required": True, "no_log": False},
                    "names": {"type": "list", "elements": "str", "required": True},
                    "archive": {"type": "path"},
                    "sha256": {"type": "str"},
                },
                "required_together": [("archive", "sha256")],
            },
            "exclusive": {"type": "bool", "default": False},
            "socket": {"type": "str", "default": "/run/containerd/containerd.sock"},
        },
        supports_check_mode=True,
    )
    wanted, held, applies = module.params["images"], images.held(), not module.check_mode
    if any(image["key"] != os.path.basename(image["key"]) or not image["names"] for image in wanted):
        fail(module, "images: found an invalid entry, expected a file name and names [InvalidVariable]. Correct it.")
    store = images.Images(module, socket_path(module.params["socket"]))
    new = [image for image in wanted if not image["names"][-1].endswith(f"@{held.get(image['key'])}")]
    obsolete_keys = sorted(held.keys() - {image["key"] for image in wanted}) if module.params["exclusive"] else []
    with reported(module):
        lacking = [image["key"] for image in new if applies and not store.keep(image)]
        changes = [*store.guard()] if wanted else []
        if applies:
            for key in obsolete_keys:
                store.release(key)
            for change in changes:
                change.apply()
            if wanted:
                lacking += sorted({*store.restore()} & {image["key"] for image in wanted})
    diff = [difference(f"image {image['key']}", "", image["names"][-1]) for image in new if image["key"] not in lacking]
    diff += [
        *(difference(f"image {key}", held[key], "") for key in obsolete_keys),
        *(change.diff() for change in changes),
    ]
    module.exit_json(changed=bool(diff), lacking=lacking, diff=diff)


if __name__ == "__main__":
    main()
