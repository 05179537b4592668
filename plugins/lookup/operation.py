# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: operation
short_description: The hosts on which a playbook of this collection makes its plan
version_added: 1.1.0
description: Returns a host pattern. This plugin is internal, and can change in any release.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
options:
  turns:
    description:
      - Instead, return these hosts of the run in the order of its plan, or the V(sizes) of its batches of workers.
    type: str
    choices: [resumed, servers, workers, load_balancers, sizes]
  _terms:
    description: The name of the playbook.
"""

EXAMPLES = r"""
- name: Print the hosts of upgrade.yml
  ansible.builtin.debug:
    msg: "{{ lookup('kubeadm.ha.operation', 'upgrade') }}"
"""

from typing import Any

from ansible.plugins.lookup import LookupBase

from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations import run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.frame.records import OPERATIONS


class LookupModule(LookupBase):
    """See DOCUMENTATION."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[Any]:
        if part := kwargs.get("turns"):
            return [[*run_notes.read("turns").get(part, ())] or ([1] if part == "sizes" else ["all:!all"])]
        return [OPERATIONS[name].widened(run_notes.read().get("widened", False)).hosts for name in terms]
