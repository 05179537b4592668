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
  added_patches:
    description:
      - Patches of kubeadm by file name, as JSON. The module writes those for the kubelet when it is healthy.
        O(configuration) must have their fields.
    type: str
    version_added: 2.0.0
  added_flags:
    description:
      - Flags for that file, such as V(--max-pods=50). They replace those with the same names.
      - The kubelet reads C(--node-labels) only when it registers, so the module also gives the node these labels.
    type: list
    elements: str
    default: []
    version_added: 2.0.0
  defaults:
    description:
      - The reservations and the times for a shutdown in O(configuration) that the user has not set. They become a
        patch, so that upgrades keep them. By default, this patch stays as it is.
    type: dict
    version_added: 2.0.0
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

import json
from functools import partial

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change, difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import (
    JsonClient,
    RequestFailed,
    unverified_context,
    url,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import facts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import kubelet_flags, patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node, static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._node.programs import FLAGS_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._security import node
from ansible_collections.kubeadm.ha.plugins.module_utils._system import logind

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


def overridden(flags: dict[str, str]) -> list[str]:
    """Return the names of those flags that the running kubelet has with another value."""
    running = next((found for _pid, found in static_pods.processes("kubelet")), flags)
    return [name for name, value in flags.items() if running.get(name) != value]


def apply(module: AnsibleModule, name: str, before: str, after: str, new_arguments: str) -> None:
    """Run the kubelet with the new configuration and the new text of its flags, or else as before.

    Raises:
        Refusal: the kubelet or its node is not healthy with the new one.
    """
    api, seconds = kube_api.kubelet_api(module.params["endpoint"]), module.params["timeout_seconds"]

    flags = dict(flag[2:].partition("=")[::2] for flag in module.params["added_flags"])

    def is_healthy() -> bool:
        is_ready = kube_api.describe_node(api.get(f"/api/v1/nodes/{name}"))["ready"]
        return serves(after) and bool(is_ready) and not overridden(flags)

    mode = 0o600 if node.BENCHMARK in node.recorded() else 0o644
    arguments = read_text(FLAGS_FILE) or ""

    former_defaults = patches.as_now(patches.DEFAULTS)

    def write(configuration: str, text_of_flags: str, others: list[Change]) -> None:
        # After an interruption, the time of the first file shows that the kubelet needs a restart.
        write_atomic(PATH, configuration.encode(), mode)
        if new_arguments != arguments:
            write_atomic(FLAGS_FILE, text_of_flags.encode(), mode)
        for change in others:
            change.apply()

    # Only their patch tells the defaults from values that a person has written into the configuration.
    write(after, new_arguments, patches.default_changes(module.params["defaults"]))
    problem = Problem(
        host=name,
        subject="kubelet",
        found=f"an unhealthy kubelet {seconds} s after its settings changed",
        expected="a healthy one",
        action="The run has restored its old configuration, and the next hosts keep theirs. See the kubelet's "
        "journal, correct the settings, and run the same command again.",
        code="SettingsRejected",
    )

    def problems() -> list[Problem]:
        action = "Remove it from /etc/default/kubelet or the unit, which have precedence. The kubelet runs as before."
        return [
            Problem(name, f"kubelet --{flag}", "another value", "that of the inventory", action, "SettingsRejected")
            for flag in overridden(flags)
        ] or [problem]

    undo = partial(write, before, arguments, [former_defaults])
    guarded.kubelet(name, module.run_command, seconds, api, works=is_healthy, put_back=undo, problems=problems)


def label(module: AnsibleModule, name: str) -> None:
    """Give the node the labels of a new flag ``--node-labels``."""
    texts = (flag.partition("=")[2] for flag in module.params["added_flags"] if flag.startswith("--node-labels="))
    if labels := dict(pair.partition("=")[::2] for text in texts for pair in text.split(",") if pair):
        api, patch = kube_api.kubelet_api(module.params["endpoint"]), {"metadata": {"labels": labels}}
        api.request("PATCH", f"/api/v1/nodes/{name}", patch, "application/merge-patch+json")


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "configuration": {"type": "str", "required": True},
            "patch": {"type": "dict"},
            "endpoint": {"type": "str", "required": True},
            "removed_patches": {"type": "list", "elements": "str", "default": []},
            "removed_flags": {"type": "list", "elements": "str", "default": []},
            "added_patches": {"type": "str", "no_log": True},
            "added_flags": {"type": "list", "elements": "str", "default": []},
            "defaults": {"type": "dict"},
            "timeout_seconds": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    options = module.params
    name, after = own_node.identity() or "", options["configuration"]
    with reported(module), alone(module.check_mode):
        before, arguments = read_text(PATH) or "", read_text(FLAGS_FILE) or ""
        new_arguments = kubelet_flags.changed(arguments, options["removed_flags"], options["added_flags"])
        flags = sorted(
            {flag for flag, _value in {*kubelet_flags.parse(arguments)} ^ {*kubelet_flags.parse(new_arguments)}}
        )
        restarts = before != after or bool(flags) or facts.kubelet_is_outdated()
        links = [] if options["defaults"] is None else [*logind.changes()]
        kept = [] if options["patch"] is None else patches.node_changes(options["patch"])
        kept += patches.default_changes(options["defaults"])
        kept += patches.update(
            options["removed_patches"], json.loads(options["added_patches"] or "{}"), patches.KUBELET
        )
        if not module.check_mode:
            for change in links:
                change.apply()
            label(module, name)  # after an interruption, only the missing flag would show that they are due
            if restarts:
                apply(module, name, before, after, new_arguments)
            for change in kept:
                change.apply()
    diff = difference(PATH, before, after)
    others = [change.diff() for change in (*links, *kept)]
    others += [difference(f"kubelet --{flag}", "", "changed") for flag in flags]  # a value can be a secret
    module.exit_json(changed=restarts or bool(others), name=name, diff=[diff, *others] if others else diff)


if __name__ == "__main__":
    main()
