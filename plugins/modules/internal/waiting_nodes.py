#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: waiting_nodes
short_description: Let the scheduler prefer other nodes than those that still wait for their drain
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Gives these nodes the taint C(kubeadm.ha/awaits-drain:PreferNoSchedule), and removes it from all others.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  names:
    description: The nodes that wait.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Remove the taint from all nodes
  kubeadm.ha.internal.waiting_nodes:
    names: []
"""

RETURN = "#"

from collections.abc import Collection

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api

TAINT = {"key": constants.AWAITS_DRAIN, "effect": "PreferNoSchedule"}
PATIENCE_SECONDS = 60


def mark(api: kube_api.KubeApi, names: Collection[str], *, check_mode: bool) -> dict[str, bool]:
    """Return the changed nodes, and whether each one has the taint now."""
    changed = {}

    def attempt() -> bool:
        for node in api.nodes():
            name, taints = node["metadata"]["name"], node["spec"].get("taints") or []
            if (TAINT in taints) == (name in names):
                continue
            wanted = [*taints, TAINT] if name in names else [taint for taint in taints if taint != TAINT]
            # With this version, the API refuses the patch if a controller has changed the taints meanwhile.
            patch = {"metadata": {"resourceVersion": node["metadata"]["resourceVersion"]}, "spec": {"taints": wanted}}
            if not check_mode:
                api.request("PATCH", f"/api/v1/nodes/{name}", patch, "application/merge-patch+json")
            changed[name] = name in names
        return True

    wait.result(attempt, PATIENCE_SECONDS, repeats=lambda _error: True)
    return changed


def main() -> None:
    module = AnsibleModule(
        argument_spec={"names": {"type": "list", "elements": "str", "required": True}}, supports_check_mode=True
    )
    with reported(module):
        changed = mark(kube_api.local_admin(30), {*module.params["names"]}, check_mode=module.check_mode)
    before, after = ("\n".join(name for name, has in changed.items() if has == wanted) for wanted in (False, True))
    module.exit_json(changed=bool(changed), diff=difference(f"nodes with the taint {TAINT['key']}", before, after))


if __name__ == "__main__":
    main()
