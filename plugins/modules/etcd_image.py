#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_image
short_description: Restart this host's etcd member with another image
version_added: 1.0.0
description:
  - Pulls the image if the container runtime does not have it.
  - Changes the image in the manifest of etcd's static pod. Waits until the member is healthy with the new version.
    Otherwise, restores the old manifest and fails.
  - Holds the collection's lock in etcd meanwhile, and restarts the member only while the others keep the quorum. A
    cluster with one or two members has no quorum without this host. The module accepts this.
  - The next C(kubeadm upgrade) writes the manifest again, with the image of its Kubernetes version if that is newer.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  image:
    description: The image, with the version of etcd as its tag.
    type: str
    required: true
  restart:
    description: If false, the module only pulls the image.
    type: bool
    default: true
  timeout_seconds:
    description: How long to wait for the lock, and again for the member.
    type: int
    default: 300
seealso:
  - module: kubeadm.ha.etcd_static_pod
  - module: kubeadm.ha.kubeadm_upgrade
"""

EXAMPLES = r"""
- name: Run a patch release of etcd before an upgrade to the next minor version
  kubeadm.ha.etcd_image:
    image: quay.io/coreos/etcd:v3.5.26
"""

RETURN = r"""
before:
  description: The image in the manifest before.
  returned: when O(restart) is true
  type: str
  sample: registry.k8s.io/etcd:3.5.24-0
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ETCD_MANIFEST
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import pod_restart
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import static_pod as etcd_pod
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import images


def restart(module: AnsibleModule, manifest: str, image: str) -> None:
    """Restart the member with the image if its manifest has another one, and wait until it is healthy.

    Raises:
        Refusal: the others have no quorum, another run holds the lock, or the member has another version.
        RequestFailed: see ``pod_restart.change_member``.
        OSError: this host has no client certificate for etcd.
    """
    patience = float(module.params["timeout_seconds"])
    name, cluster = pod_restart.own_member("", patience)
    wanted = static_pods.with_image(manifest, image)
    if wanted != manifest:
        pod_restart.change_member(
            name,
            cluster,
            module.run_command,
            patience,
            lambda: write_atomic(ETCD_MANIFEST, wanted.encode(), 0o600),
            lambda: write_atomic(ETCD_MANIFEST, manifest.encode(), 0o600),
            unavoidable=True,
        )
    # An interrupted run may have changed the manifest just now.
    cluster.wait(lambda members: outdated(name, etcd_pod.version_of(image), members))


def outdated(name: str, version: str, members: list[Member]) -> Problem | None:
    """The problem that this member does not run the version, or None."""
    own = membership.find(members, name=name)
    if own and own.healthy and own.version == version:
        return None
    found = f"version {own.version or 'unknown'}, {membership.state(own)}" if own else "none"
    action = "See the kubelet's journal, and etcd's log in /var/log/pods."
    return Problem(name, "etcd member", found, f"version {version}, healthy", action, "EtcdVersion")


def act(module: AnsibleModule) -> dict[str, Any]:
    """Pull the image, restart the member with it if it must, and return the module's result."""
    image = module.params["image"]
    if not etcd_pod.version_of(image):
        expected = "an image with the version of etcd as its tag, such as v3.5.26"
        raise Refusal([Problem("", "image", image, expected, "Correct it.", "InvalidVariable")])
    pulled = images.pull(module, image, "Set upgrade_etcd_image to an image of this version that the host can pull.")
    if not module.params["restart"]:
        return {"changed": pulled}
    manifest = read_text(ETCD_MANIFEST)
    if manifest is None:
        action = "Run this module on a host with an etcd member."
        raise Refusal([Problem("", ETCD_MANIFEST, "none", "a manifest", action, "NoEtcdMember")])
    before = static_pods.image_of(manifest)
    if not module.check_mode:
        restart(module, manifest, image)
    return {"changed": pulled or before != image, "before": before, "diff": difference(ETCD_MANIFEST, before, image)}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "image": {"type": "str", "required": True},
            "restart": {"type": "bool", "default": True},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode):
        result = act(module)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
