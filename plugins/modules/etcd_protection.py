#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_protection
short_description: Keep this host's etcd member from beginning a new cluster after a loss of its data
version_added: 2.0.0
description:
  - kubeadm gives the first members of a cluster the flags for a new one. Without its data, such a member begins an
    empty cluster, and can later follow the other members with different data.
  - With O(restart), the module sets C(--initial-cluster-state=existing) in the manifest. The member restarts when etcd
    and the API can spare it. With one or two members, the API stops for some seconds.
  - Otherwise nothing restarts. The module installs a systemd unit that sets this flag as soon as the data is gone, and
    at a boot without the data.
  - If the manifest has the flag, the module only removes that unit.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  restart:
    description: Set the flag now, and restart the member.
    type: bool
    default: false
  timeout_seconds:
    description: How long to wait for another run, and for the restarted member.
    type: int
    default: 300
seealso:
  - module: kubeadm.ha.etcd_static_pod
"""

EXAMPLES = r"""
- name: Protect the member without a restart
  kubeadm.ha.etcd_protection:
"""

RETURN = r"""
restarted:
  description: Whether the member has restarted, or would restart.
  returned: success
  type: bool
  sample: false
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import pod_restart
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import initial_state
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers, etcd_protection
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore_steps


def restart_protected(module: AnsibleModule, manifest: str) -> None:
    """Restart the member with the protected manifest."""
    patience = float(module.params["timeout_seconds"])
    name, cluster = pod_restart.own_member(api_servers.own_name(), patience)
    pod_restart.change_member(
        name,
        cluster,
        module.run_command,
        patience,
        lambda: write_atomic(constants.ETCD_MANIFEST, initial_state.protected(manifest).encode(), 0o600),
        lambda: write_atomic(constants.ETCD_MANIFEST, manifest.encode(), 0o600),
        unavoidable=True,
    )
    # On an etcd host, the next run would otherwise find a difference, and write the manifest again.
    if configuration := read_text(constants.ETCD_CONFIGURATION):
        write_atomic(constants.ETCD_CONFIGURATION, restore_steps.protected_configuration(configuration).encode(), 0o600)


def protect(module: AnsibleModule) -> dict[str, Any]:
    """Protect the member, and return the module's result."""
    manifest = read_text(constants.ETCD_MANIFEST) or ""
    is_planned = module.check_mode and not manifest  # the same run creates the member first
    restarts = module.params["restart"] and (is_planned or etcd_protection.begins_new_cluster(manifest))
    if restarts:
        flag = Change("etcd --initial-cluster-state", "new", "existing", lambda: restart_protected(module, manifest))
        changes = [flag, *etcd_protection.removal(module.run_command)]
    elif etcd_protection.is_missing(manifest):
        changes = [*etcd_protection.watch(module.run_command, manifest, initial_state.protected(manifest))]
    else:
        is_watched = etcd_protection.begins_new_cluster(manifest)
        changes = [] if is_watched else [*etcd_protection.removal(module.run_command)]
    for change in () if module.check_mode else changes:
        change.apply()
    return {"changed": bool(changes), "restarted": restarts, "diff": [change.diff() for change in changes]}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "restart": {"type": "bool", "default": False},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode):
        result = protect(module)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
