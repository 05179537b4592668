#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_obstacles
short_description: Fail if nodes cannot be deleted, or cannot register
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Looks for finalizers and for the permissions of joining hosts.
  - Asks the API server of this control plane in dry runs.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  leaving:
    description: The names of the nodes that the run deletes.
    type: list
    elements: str
    default: []
  joining:
    description: The names of the nodes that join.
    type: list
    elements: str
    default: []
  ignored:
    description: The codes that are only warnings.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Check that the node can be deleted
  kubeadm.ha.internal.node_obstacles:
    leaving: [w3]
"""

RETURN = "#"

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import permissions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_obstacles
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import verdict

PATIENCE_SECONDS = 30
PAUSE_SECONDS = 1.0


def obstacles(leaving: list[str], joining: list[str]) -> list[Problem]:
    api = kube_api.local_admin()
    problems = [problem for name in leaving for problem in node_obstacles.of_deletion(api, name)]
    problems += [problem for name in joining for problem in node_obstacles.of_registration(api, name)]
    if joining:
        problems += node_obstacles.of_token(api)
        missing = [key for key in permissions.forbidden(api) if key in permissions.OF_JOINS]
        problems += [permissions.NEEDS[key].problem for key in missing]
    return problems


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "leaving": {"type": "list", "elements": "str", "default": []},
            "joining": {"type": "list", "elements": "str", "default": []},
            "ignored": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    with reported(module):
        problems = wait.result(
            lambda: obstacles(module.params["leaving"], module.params["joining"]),
            PATIENCE_SECONDS,
            PAUSE_SECONDS,
            done=lambda _problems: True,
            repeats=lambda error: error.status in (0, 429) or error.status >= 500,
        )
        errors, warnings = verdict.unless_ignored(problems, module.params["ignored"])
        refuse(errors)
    for warning in warnings:
        module.warn(str(warning))
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()
