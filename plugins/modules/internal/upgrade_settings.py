#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_settings
short_description: Carry the settings of a cluster through an upgrade
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - Before the upgrade, it asks the new programs whether they accept the present flags and feature gates. Each runs in a
    pod on this control plane, which ends at once. In check mode, no pod runs.
  - It stores changes by hand of CoreDNS and kube-proxy. M(kubeadm.ha.kubeadm_upgrade) applies them again.
  - Run it on each control plane, before the new kubeadm is installed.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description:
      - V(pull) only pulls the O(images), on any node. A failure is a warning, because the kubelet tries again.
      - V(require) pulls them, and fails if it cannot.
      - V(coredns) tries the Corefile in a pod with the CoreDNS among the O(images).
      - V(end) applies the stored changes a last time, and deletes their record.
    type: str
    choices: [pull, require, coredns, begin, end]
    default: begin
  images:
    description: The images for the steps V(pull), V(require) and V(coredns).
    type: list
    elements: str
    default: []
  questions:
    description: Each has an C(image), a C(command) with flags, and the C(place) of these flags for messages.
    type: list
    elements: dict
    default: []
  patches:
    description:
      - Patches of kubeadm by file name, as JSON.
      - The host gets those that keep a change by hand, and change nothing else.
    type: str
  ignored:
    description: Codes whose errors are only warnings, and whose warnings are not shown.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Ask the next API server about a flag
  kubeadm.ha.internal.upgrade_settings:
    questions:
      - image: registry.k8s.io/kube-apiserver:v1.33.4
        command: [kube-apiserver, --cloud-provider=external]
        place: flags of kube-apiserver
"""

RETURN = r"""
kept:
  description: The add-ons whose changes by hand are stored.
  returned: success
  type: list
  elements: str
  sample: [coredns]
"""

import json
from dataclasses import replace

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import upgrade_command
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import trial
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import rewrites
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import components, dns, kept_changes
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import images
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import new_programs, verdict

_COREDNS_SECONDS = 300


def pull(module: AnsibleModule) -> list[str]:
    """Return the images that the host did not have."""
    pulled: list[str] = []
    if {"imagepull", "all"} & {name.lower() for name in module.params["ignored"]}:
        return pulled
    try:
        for image in module.params["images"]:
            if images.pull(module, image, "Make it available to all nodes.", required=False):
                pulled.append(image)
    except Refusal as refusal:
        if module.params["step"] == "require":
            raise
        module.warn(str(replace(refusal.problems[0], host=own_node.identity() or "")))
    return pulled


def try_coredns(module: AnsibleModule, api: kube_api.KubeApi) -> None:
    configuration, listed = own_node.cluster_configuration(api), module.params["images"]
    version = components.image_version(upgrade_command.image_of("kube-apiserver", listed))
    stays = version is not None and dns.stays_in_upgrade(configuration, version.minor)
    image = "" if stays else upgrade_command.image_of("coredns", listed)
    if not module.check_mode:
        trial.expect_start_after_upgrade(api, image, own_node.identity() or "", _COREDNS_SECONDS)


def begin(module: AnsibleModule, api: kube_api.KubeApi) -> list[str]:
    """Return the paths of what changes."""
    options = module.params
    if options["questions"] and not module.check_mode:
        findings = new_programs.run(api, own_node.identity() or "", options["questions"])
        errors, warnings = verdict.sort_out(findings, options["ignored"])
        refuse(errors)
        for problem in warnings:
            module.warn(str(problem))
    changes = rewrites.observe(api, json.loads(options["patches"] or "{}"))
    files = [file for change in changes.values() for file in patches.added(change.files)]
    stored = kept_changes.stored(api)
    current_patches = {
        name: change.patch for name, change in changes.items() if name in kept_changes.ADDONS and not change.error
    }
    kept = {name: patch for name, patch in {**stored, **current_patches}.items() if patch}
    has_new_patches = kept != stored
    if not module.check_mode:
        for file in files:
            file.apply()
        if has_new_patches:
            kept_changes.store(api, kept)
    paths = [file.subject for file in files]
    return [*paths, kept_changes.PATH] if has_new_patches else paths


def end(module: AnsibleModule, api: kube_api.KubeApi) -> list[str]:
    if not api.find(kept_changes.PATH):
        return []
    if not module.check_mode:
        kept_changes.apply(api)
        api.delete(kept_changes.PATH)
    return [kept_changes.PATH]


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": ["pull", "require", "coredns", "begin", "end"], "default": "begin"},
            "images": {"type": "list", "elements": "str", "default": []},
            "questions": {"type": "list", "elements": "dict", "default": []},
            "patches": {"type": "str", "no_log": True},
            "ignored": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    with reported(module):
        if module.params["step"] == "coredns":
            try_coredns(module, kube_api.local_admin())
            module.exit_json(changed=False, kept=[])
        if module.params["step"] in ("pull", "require"):
            diff = [difference(image, "", "pulled") for image in pull(module)]
            module.exit_json(changed=bool(diff), diff=diff, kept=[])
        api, begins = kube_api.local_admin(), module.params["step"] == "begin"
        changed = begin(module, api) if begins else end(module, api)
        diff = [difference(path, "", "written" if begins else "deleted") for path in changed]
        module.exit_json(changed=bool(changed), diff=diff, kept=sorted(kept_changes.stored(api)))


if __name__ == "__main__":
    main()
