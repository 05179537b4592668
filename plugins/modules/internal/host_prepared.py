#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: host_prepared
short_description: Record that a host is prepared
version_added: 1.0.0
description:
  - Internal. It can change in any release.
  - Records the settings of the run and the state of the host's files, programs and services, in
    C(/var/lib/kubeadm.ha/prepared.json).
  - M(kubeadm.ha.node_info) compares them in the next run. A host without differences is not prepared again.
  - Run it after all roles that prepare the host have succeeded.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  settings:
    description:
      - All settings of the host, as a JSON object. P(kubeadm.ha.host_settings#lookup) collects them.
      - The record holds a salted digest of each, and no value.
    type: str
    required: true
  plan:
    description: What the plan gives to the roles. M(kubeadm.ha.internal.cluster_plan) returns it.
    type: list
    elements: str
    default: []
  upgraded:
    description:
      - The parts of the host that a run has upgraded. The module then updates only their entries of the record, which
        are versions and sources, with the programs, files and services.
      - Other differences stay, and a host without a record gets none. O(plan) has no effect.
    type: list
    elements: str
    choices: [kubernetes, network, container_runtime]
    version_added: 1.2.0
"""

EXAMPLES = r"""
- name: Record that the host is prepared
  kubeadm.ha.internal.host_prepared:
    settings: "{{ lookup('kubeadm.ha.host_settings', cluster_plan_check.collection) | string }}"
"""

RETURN = r"""
differences:
  description:
    - What had changed since the last record. Empty where there was no record.
    - With O(upgraded), the entries that the module has updated.
  returned: success
  type: list
  elements: str
  sample: [/etc/containerd/config.toml]
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._facts import preparation


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "settings": {"type": "str", "required": True, "no_log": True},
            "plan": {"type": "list", "elements": "str", "default": []},
            "upgraded": {"type": "list", "elements": "str", "choices": [*preparation.UPGRADED_ENTRIES]},
        },
        supports_check_mode=True,
    )
    settings, plan = module.params["settings"], module.params["plan"]
    if module.params["upgraded"]:
        updated = preparation.record_upgrade(settings, module.params["upgraded"], check_mode=module.check_mode)
        module.exit_json(changed=bool(updated), differences=updated)
    before = preparation.compare(settings) or {"differences": [], "plan": None}
    changed = before != {"differences": [], "plan": plan}
    if changed and not module.check_mode:
        preparation.write(settings, plan)
    module.exit_json(changed=changed, differences=before["differences"])


if __name__ == "__main__":
    main()
