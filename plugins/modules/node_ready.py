#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_ready
short_description: Wait until the node of a rebooted host is Ready
version_added: 1.0.0
description:
  - Waits until the kubelet of this host has registered the present boot, and the node is Ready.
  - After a reboot, a node can be C(Ready) for up to a minute although its kubelet does not run. This module does not
    accept that status, because it is from before the reboot.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  endpoint:
    description: The control plane endpoint, C(host:port).
    type: str
    required: true
  runtime_version:
    description: Also wait until the node reports this release, or this minor version, of its container runtime.
    type: str
    version_added: 1.1.0
  timeout_seconds:
    description: How long to wait.
    type: int
    default: 300
seealso:
  - module: ansible.builtin.reboot
  - module: kubeadm.ha.cluster_health
"""

EXAMPLES = r"""
- name: Wait until the node is Ready again
  kubeadm.ha.node_ready:
    endpoint: 192.0.2.10:6443
"""

RETURN = r"""
name:
  description: The name of the node.
  returned: success
  type: str
  sample: w1
"""

from functools import partial

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Failure, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import awaited_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_releases

BOOT_ID = "/proc/sys/kernel/random/boot_id"


def is_ready(node: Document, boot: str, runtime: str | None = None) -> bool:
    """Whether a Node object is Ready since this boot of its host, with this version of its container runtime."""
    registered = node.get("status", {}).get("nodeInfo", {}).get("bootID")
    found = kube_api.describe_node(node)
    fits = not runtime or runtime_releases.fits(runtime_releases.number(found["runtime"] or ""), runtime)
    return registered == boot and fits and bool(found["ready"])


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "endpoint": {"type": "str", "required": True},
            "runtime_version": {"type": "str"},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    name, boot, seconds = (
        own_node.identity() or "",
        (read_text(BOOT_ID) or "").strip(),
        module.params["timeout_seconds"],
    )
    with reported(module):
        api = kube_api.kubelet_api(module.params["endpoint"], timeout=5.0)
        runtime, path = module.params["runtime_version"], f"/api/v1/nodes/{name}"
        if not module.check_mode and not wait.until(lambda: is_ready(api.get(path), boot, runtime), seconds):
            event = f"the start of its container runtime {runtime}" if runtime else "the reboot"
            found, action = f"not Ready {seconds} s after {event}", "See the kubelet's journal on that host."
            problem = Problem(name, "node", found, "Ready", action, "NodeNotReady")
            network = partial(awaited_pods.of_network, node=name)
            raise Failure(awaited_pods.explain([problem], network, connect=lambda: api))
    module.exit_json(changed=False, name=name)


if __name__ == "__main__":
    main()
