#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_manifests
short_description: Apply and remove the entries of cluster_manifests
version_added: 1.2.0
description:
  - Internal. It can change in any release.
  - Does what C(site.yml) has planned for C(cluster_manifests), through the API server of this control
    plane. It also records the charts that are installed only once.
  - Uses server-side apply. Namespaces and definitions of custom resources come first.
  - Diffs name the fields that change, but show no values.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  planned:
    description: The return value C(manifests) of M(kubeadm.ha.internal.cluster_plan).
    type: dict
    required: true
  early:
    description: Whether to apply the entries that come before the charts, instead of all others.
    type: bool
    default: false
  packed_entries:
    description: The action plugin sets it from the inventory, so that no variable of the run has the objects.
    type: str
seealso:
  - module: kubeadm.ha.kubernetes_objects
"""

EXAMPLES = r"""
- name: Apply the manifests that the plan has chosen
  kubeadm.ha.internal.cluster_manifests:
    planned: "{{ cluster_plan_made.manifests }}"
  delegate_to: "{{ cluster_plan_made.api_host }}"
  run_once: true
  when: cluster_plan_made.manifests is truthy
  vars:
    ansible_pipelining: true
"""

RETURN = r"""
changed_objects:
  description: Kind and name of the objects that the module changed, or in check mode would change.
  returned: success
  type: list
  elements: str
  sample: [Application root]
changed_by_entry:
  description: The same for each entry that the module has applied, by its name.
  returned: success, with a running cluster
  type: dict
"""

import base64
import json
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    Refusal,
    describe,
    some,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._helm import redaction
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import apply, client
from ansible_collections.kubeadm.ha.plugins.module_utils._manifests.change import Change, Manifest


def _apply_steps(change: Change, planned: dict[str, Any], entries: dict[str, Manifest], *, is_early: bool) -> None:
    if not is_early:
        change.hand_over(planned["charts"])
    change.apply([entries[step["name"]] for step in planned["steps"] if step["action"] != "remove"])
    # Removals come last, because an object may have moved to another entry.
    for step in reversed(planned["steps"]):
        if step["action"] == "remove":
            change.remove(entries[step["name"]])


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "planned": {"type": "dict", "required": True},
            "early": {"type": "bool", "default": False},
            "packed_entries": {"type": "str", "no_log": True},
        },
        supports_check_mode=True,
    )
    planned = module.params["planned"]
    entries = {
        entry["name"]: Manifest(**entry) for entry in json.loads(base64.b64decode(module.params["packed_entries"]))
    }
    if module.check_mode and planned["is_new_cluster"]:
        objects = [wanted for manifest in entries.values() for wanted in manifest.objects]
        diffs = [redaction.difference(apply.title(wanted), None, wanted) for wanted in objects]
        module.exit_json(changed=True, changed_objects=[apply.title(wanted) for wanted in objects], diff=diffs)
    with reported(module):
        change = Change(client.local_admin(35), check_mode=module.check_mode)  # a webhook may take 30 s
        try:
            _apply_steps(change, planned, entries, is_early=module.params["early"])
        except Refusal as refusal:
            if not change.objects or module.check_mode:
                raise
            message = f"{describe(refusal.problems)}\nBefore this error, the run has changed {some(change.objects)}."
            fail(module, message, changed=True, changed_objects=change.objects, diff=change.diffs)
    if change.untouched:
        action = "They stay as they are, because their entry has once. Check that they have the fields that you need."
        found = f"that {some(change.untouched)} existed already"
        module.warn(str(Problem(CLUSTER, "cluster_manifests", found, "new objects", action, "UnappliedChange")))
    changed = bool(change.objects) or change.changes_record
    module.exit_json(
        changed=changed, changed_objects=change.objects, changed_by_entry=change.by_entry, diff=change.diffs
    )


if __name__ == "__main__":
    main()
