# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: operation
short_description: The hosts on which a playbook of this collection makes its plan
version_added: 1.1.0
description: Internal. It can change in any release. Returns a host pattern.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
options:
  turns:
    description:
      - Instead, return these hosts of the run in the order of its plan, or the V(sizes) of its batches of workers.
    type: str
    choices: [resumed, hosts, servers, workers, load_balancers, sizes, in_place, in_place_sizes]
  note:
    description:
      - Instead, return the V(unmanaged_pods) that the plan lets drains delete, or whether it V(forces_drains).
    type: str
    choices: [unmanaged_pods, forces_drains, writes]
    version_added: 2.0.0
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

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.records import OPERATIONS

_NO_HOSTS = "all:!all"


class LookupModule(LookupBase):
    """See DOCUMENTATION."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[Any]:
        if part := kwargs.get("turns"):
            return [_from_drain_order(part)]
        if note := kwargs.get("note"):
            return [run_notes.current().get(note)]
        is_widened = run_notes.current().get("widened", False)
        return [OPERATIONS[name].widened(is_widened).hosts for name in terms]


def _from_drain_order(part: str) -> list[Any]:
    """Return a value for ``hosts`` or ``serial`` of a play. It is never empty, which Ansible refuses for ``hosts``."""
    if values := list(run_notes.read(run_notes.DRAIN_ORDER).get(part, ())):
        return values
    return [1] if part.endswith("sizes") else [_NO_HOSTS]
