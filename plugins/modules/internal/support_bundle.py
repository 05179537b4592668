#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: support_bundle
short_description: Collect logs and configurations for a support case
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - Writes one archive on the controller, in three steps. It has the health report, and the allowed files, journals and
    objects of the cluster. Each host removes the secrets from its text. Nothing changes on the hosts.
  - The contents are in no result. Between the steps, they are in Ansible's temporary folder on the controller.
  - In check mode, it collects and writes nothing.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  step:
    description:
      - V(start) returns the hosts to collect from.
      - V(collect) reads one host. Run it for one host at a time. It needs C(no_log), because Ansible's connections
        print what they receive. Use pipelining, so that O(passwords) are in no temporary file.
      - V(write) writes the archive.
    type: str
    choices: [start, collect, write]
    required: true
  directory:
    description: The folder for the archive on the controller. V(start) and V(write) need it.
    type: path
  report:
    description: The report of M(kubeadm.ha.internal.health_report). V(start) and V(write) need it.
    type: dict
  passwords:
    description: More texts that V(collect) removes. It adds the passwords in the inventory's variables for the host.
    type: list
    elements: str
    default: []
  api:
    description: Whether V(collect) also reads this host's API server, unless that of an earlier host has answered.
    type: bool
    default: false
seealso:
  - module: kubeadm.ha.internal.health_report
"""

EXAMPLES = r"""
- name: Choose the hosts
  kubeadm.ha.internal.support_bundle:
    step: start
    directory: reports
    report: "{{ health.report }}"
  run_once: true
  register: bundle

- name: Collect
  kubeadm.ha.internal.support_bundle:
    step: collect
    api: "{{ item in groups.control_plane }}"
  loop: "{{ bundle.hosts }}"
  delegate_to: "{{ item }}"
  run_once: true
  no_log: true
  vars:
    ansible_pipelining: true

- name: Write the archive
  kubeadm.ha.internal.support_bundle:
    step: write
    directory: reports
    report: "{{ health.report }}"
  run_once: true
"""

RETURN = r"""
hosts:
  description: The hosts of the play that answer, the most important first. Empty in check mode.
  returned: after V(start)
  type: list
  elements: str
path:
  description: The archive.
  returned: after V(write), but not in check mode
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import bundle


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": ["start", "collect", "write"], "required": True},
            "directory": {"type": "path"},
            "report": {"type": "dict"},
            "passwords": {"type": "list", "elements": "str", "default": [], "no_log": True},
            "api": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    module.exit_json(changed=False, **bundle.collect(module.params["passwords"], module.params["api"]))


if __name__ == "__main__":
    main()
