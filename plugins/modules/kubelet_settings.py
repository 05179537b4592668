#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubelet_settings
short_description: Restart the kubelet with another configuration
version_added: 1.0.0
description:
  - Writes C(/var/lib/kubelet/config.yaml), restarts the kubelet, and waits until it serves and its node is Ready.
    Otherwise, restores the old files, restarts the kubelet again, and fails.
  - Also restarts a kubelet that started before the last change of this file.
  - Pods continue to run.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  configuration:
    description: The complete KubeletConfiguration as YAML.
    type: str
    required: true
  patch:
    description:
      - The fields of O(configuration) that only this node has. They are written to C(/etc/kubernetes/patches), so that
        upgrades keep them. An empty mapping removes this patch. By default, it stays as it is.
    type: dict
    version_added: 1.1.0
  endpoint:
    description: The control plane endpoint, C(host:port).
    type: str
    required: true
  removed_patches:
    description:
      - Names of files in C(/etc/kubernetes/patches). The module deletes those for the kubelet when it is healthy.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  removed_flags:
    description: Names of flags, such as V(max-pods), to remove from C(/var/lib/kubelet/kubeadm-flags.env).
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  timeout_seconds:
    description: How long to wait for the kubelet and its node.
    type: int
    default: 60
seealso:
  - module: kubeadm.ha.control_plane_settings
"""

EXAMPLES = r"""
- name: Apply a changed configuration
  kubeadm.ha.kubelet_settings:
    configuration: "{{ lookup('ansible.builtin.file', 'kubelet.yaml') }}"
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

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import (
    JsonClient,
    RequestFailed,
    unverified_context,
    url,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._host import facts, guarded, own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._host.programs import FLAGS_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import kubelet_flags, patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._security import node

PATH = constants.KUBELET_CONFIGURATION


def serves(configuration: str) -> bool:
    """Whether the kubelet accepts requests. It does this after it has read its configuration.

    Raises:
        RequestFailed: it does not answer.
    """
    fields = yaml_text.load(configuration, PATH)
    host = "127.0.0.1" if fields.get("address") in (None, "", "0.0.0.0", "::") else fields["address"]
    address = url(host, fields.get("port") or constants.KUBELET_PORTS[1])
    try:
        JsonClient(address, unverified_context(), 5.0).request("GET", "/healthz")
    except RequestFailed as error:
        return bool(error.status)  # it refuses anonymous requests
    return True


def apply(module: AnsibleModule, name: str, before: str, after: str, flags: list[str]) -> None:
    """Run the kubelet with the new configuration and without these flags, or else as before.

    Raises:
        Refusal: the kubelet or its node is not healthy with the new one.
    """
    api, seconds = kube_api.kubelet_api(module.params["endpoint"]), module.params["timeout_seconds"]

    def is_healthy() -> bool:
        return serves(after) and bool(kube_api.describe_node(api.get(f"/api/v1/nodes/{name}"))["ready"])

    mode = 0o600 if node.BENCHMARK in node.recorded() else 0o644
    arguments = read_text(FLAGS_FILE) or ""

    def write(configuration: str, new_arguments: str) -> None:
        # After an interruption, the time of the first file shows that the kubelet needs a restart.
        write_atomic(PATH, configuration.encode(), mode)
        if flags:
            write_atomic(FLAGS_FILE, new_arguments.encode(), mode)

    write(after, kubelet_flags.without(arguments, flags))
    problem = Problem(
        host=name,
        subject="kubelet",
        found=f"an unhealthy kubelet {seconds} s after its settings changed",
        expected="a healthy one",
        action="The run has restored its old configuration, and the next hosts keep theirs. See the kubelet's "
        "journal, correct the settings, and run the same command again.",
        code="SettingsRejected",
    )
    undo = partial(write, before, arguments)
    guarded.kubelet(name, module.run_command, seconds, api, works=is_healthy, put_back=undo, problems=lambda: [problem])


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "configuration": {"type": "str", "required": True},
            "patch": {"type": "dict"},
            "endpoint": {"type": "str", "required": True},
            "removed_patches": {"type": "list", "elements": "str", "default": []},
            "removed_flags": {"type": "list", "elements": "str", "default": []},
            "timeout_seconds": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    name, after = own_node.identity() or "", module.params["configuration"]
    with reported(module), alone(module.check_mode):
        before = read_text(PATH) or ""
        present = dict(kubelet_flags.parse(read_text(FLAGS_FILE) or ""))
        flags = [flag for flag in module.params["removed_flags"] if flag in present]
        changed = before != after or bool(flags) or facts.kubelet_is_outdated()
        if changed and not module.check_mode:
            apply(module, name, before, after, flags)
        kept = [] if module.params["patch"] is None else patches.node_changes(module.params["patch"])
        kept += patches.removal([file for file in module.params["removed_patches"] if file.startswith(patches.KUBELET)])
        for change in () if module.check_mode else kept:
            change.apply()
    diff = difference(PATH, before, after)
    others = [change.diff() for change in kept]
    others += [difference(f"kubelet --{flag}", "set\n", "") for flag in flags]  # a value can be a secret
    module.exit_json(changed=changed or bool(kept), name=name, diff=[diff, *others] if others else diff)


if __name__ == "__main__":
    main()
