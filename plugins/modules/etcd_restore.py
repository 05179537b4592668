#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_restore
short_description: Restore etcd on this host after its quorum is lost
version_added: 0.1.0
description:
  - Restores etcd as a cluster with this host's member only, from the member's own data or from a snapshot. Afterwards,
    the other hosts have to join again.
  - Checks everything before it stops anything. It fails if the cluster has a quorum, or if the snapshot is damaged or
    belongs to another cluster. It also fails if the host lacks a member's manifest or data, or space for a second copy.
  - A snapshot can also replace the only member if it runs without the cluster's data.
  - Prepares the new data in a temporary static pod with etcd's own image. Only if etcd starts with the new data, it
    replaces the old data. Otherwise the old data and manifests stay, and the message has the end of etcd's log.
  - Never deletes the old data. It renames the folder, so that the name has the time.
  - Sets C(--initial-cluster-state=existing) in etcd's manifest. If etcd loses its data later, it then starts no empty
    cluster.
  - Can be interrupted at any time. The next run continues.
  - Programs that watch the API may have to be restarted. The role C(etcd_restore) does that for Kubernetes' own ones.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
attributes:
  idempotent:
    support: partial
    details: When etcd has a quorum again, the module refuses to run.
options:
  source:
    description: V(data) restores the data of this host's member, and V(snapshot) the file O(snapshot).
    type: str
    choices: [data, snapshot]
    required: true
  snapshot:
    description: The path of an unencrypted snapshot on this host.
    type: path
  cluster_id:
    description:
      - The ID of the cluster, as confirmation. C(recover.yml) prints it.
    type: str
    required: true
  replaces:
    description:
      - The ID of a working etcd cluster, in hexadecimal, as confirmation that the snapshot replaces its data.
      - This host's member has to be the only one. Check mode accepts others, because they can leave afterwards.
    type: str
    version_added: 1.1.0
    default: ''
  name:
    description: The expected name of the member. By default, any name is accepted.
    type: str
    default: ''
  peer_url:
    description: The expected peer URL of the member. By default, any URL is accepted.
    type: str
    default: ''
  data_dir:
    description: The expected data directory of the member. By default, any folder is accepted.
    type: path
    default: ''
  endpoints:
    description: Client URLs of more members to check for a quorum. Those in the data of this host are always checked.
    type: list
    elements: str
    default: []
  etcd_version:
    description: The version of etcd in its image, such as V(3.5.16). Required if the image's tag does not have it.
    type: str
    default: ''
  timeout_seconds:
    description: How long to wait for etcd, the kubelet and the API server in each step.
    type: int
    default: 300
seealso:
  - module: kubeadm.ha.etcd_wipe
"""

EXAMPLES = r"""
- name: Restore the data of this host's member
  kubeadm.ha.etcd_restore:
    source: data
    cluster_id: 0123456789ab

- name: Restore a snapshot
  kubeadm.ha.etcd_restore:
    source: snapshot
    snapshot: /var/backups/kubeadm.ha/etcd.db
    cluster_id: 0123456789ab
"""

RETURN = r"""
made:
  description: The steps of this run. In check mode, those that a run would do.
  returned: success
  type: list
  elements: str
kept:
  description: The folder with the old data.
  returned: when changed, and not in check mode
  type: str
  sample: /var/lib/etcd-before-20260102T030405Z
revision:
  description: The revision of the restored data.
  returned: when changed, and not in check mode
  type: int
key_count:
  description: The number of keys in the restored data.
  returned: when changed, and not in check mode
  type: int
  version_added: 1.0.0
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore_steps
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot.restore import Restorer, Wanted


def restore(module: AnsibleModule) -> dict[str, Any]:
    """Do the remaining steps, and return the module's result."""
    options = module.params
    restorer = Restorer(
        Wanted(
            source=options["source"],
            cluster_id=options["cluster_id"],
            snapshot=options["snapshot"] or "",
            name=options["name"],
            peer_url=options["peer_url"],
            data_dir=options["data_dir"],
            etcd_version=options["etcd_version"],
            endpoints=tuple(options["endpoints"]),
            timeout=float(options["timeout_seconds"]),
            replaces=options["replaces"],
            preview=module.check_mode,
        ),
        lambda: stopped_pods.restart_kubelet("this host", module.run_command),
    )
    restorer.check()
    for warning in restorer.warnings:
        module.warn(warning)
    made = restore_steps.steps(restorer.next_step())
    status = {}
    if not module.check_mode:
        restorer.pull(module)
        restorer.work()
        status = {"kept": restorer.kept, **restorer.status()}
    diff = {"before": "", "after": "".join(f"{step}\n" for step in made)}
    return {"changed": True, "made": made, "diff": diff, **status}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "source": {"type": "str", "choices": ["data", "snapshot"], "required": True},
            "snapshot": {"type": "path"},
            "cluster_id": {"type": "str", "required": True},
            "replaces": {"type": "str", "default": ""},
            "name": {"type": "str", "default": ""},
            "peer_url": {"type": "str", "default": ""},
            "data_dir": {"type": "path", "default": ""},
            "endpoints": {"type": "list", "elements": "str", "default": []},
            "etcd_version": {"type": "str", "default": ""},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        required_if=[["source", "snapshot", ["snapshot"]]],
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode):
        result = restore(module)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
