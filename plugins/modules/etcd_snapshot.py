#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_snapshot
short_description: Take an unencrypted snapshot of etcd
version_added: 0.1.0
description:
  - Does the same as C(etcdctl snapshot save), but does not need C(etcdctl). The file gets mode 0600.
  - By default, the member that sends the data first has to answer a read that needs the quorum. Then no confirmed
    change is missing.
  - The snapshot contains all Secrets of the cluster. M(kubeadm.ha.cluster_snapshot) takes an encrypted one.
extends_documentation_fragment:
  - kubeadm.ha._etcd
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
author:
  - The kubeadm.ha developers (@kubeadm-ha)
attributes:
  idempotent:
    support: none
    details: Each run takes a new snapshot.
options:
  dest:
    description: The path of the snapshot on this host. A missing folder is created for root only.
    type: path
    required: true
  force:
    description: Whether to replace a file at O(dest). Otherwise the module refuses it.
    type: bool
    default: false
    version_added: 2.0.0
  quorum:
    description:
      - Whether etcd needs its quorum. V(false) also takes the data of a single member. If several members answer, the
        one with the latest revision is used.
    type: bool
    default: true
  timeout_seconds:
    description: How long to wait for each answer of etcd.
    type: int
    default: 30
seealso:
  - module: kubeadm.ha.cluster_snapshot
"""

EXAMPLES = r"""
- name: Take a snapshot before a change
  kubeadm.ha.etcd_snapshot:
    dest: /var/backups/kubeadm.ha/before.db
  register: snapshot
"""

RETURN = r"""
path:
  description: The path of the snapshot.
  returned: success
  type: str
endpoint:
  description: The client URL of the member that sent the data.
  returned: success
  type: str
quorum:
  description: Whether the member had contact to the quorum.
  returned: success
  type: bool
revision:
  description: The snapshot contains at least this revision.
  returned: success
  type: int
size_bytes:
  description: The size of the snapshot.
  returned: success, not in check mode
  type: int
sha256:
  description: The checksum of the database.
  returned: success, not in check mode
  type: str
keys:
  description: The number of keys in the snapshot.
  returned: success, not in check mode
  type: int
cluster_id:
  description: The ID of the cluster. It is empty if the snapshot does not show it.
  returned: success, not in check mode
  type: str
kube_system_uid:
  description: The UID of the namespace kube-system. It is empty if the snapshot does not show it.
  returned: success, not in check mode
  type: str
"""

import contextlib
import os
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import replacing
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import cluster as etcd_cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import contents, destination, stream


def take(options: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Take a snapshot. In check mode, only check if that is possible.

    Raises:
        RequestFailed: etcd does not answer.
        Refusal: there is not enough space, another run writes the same file, or the snapshot is damaged.
        OSError: the file cannot be written.
    """
    dest, timeout = options["dest"], float(options["timeout_seconds"])
    context = etcd.client_context(options["ca_file"], options["cert_file"], options["key_file"])
    source = stream.choose(
        etcd.on_this_host(options["endpoints"]), context, timeout, quorum=options["quorum"], hashes=True
    )
    refuse(stream.space_problems(dest, source.database_bytes))
    result = {"path": dest, "endpoint": source.endpoint, "quorum": source.quorum, "revision": source.revision}
    if check_mode:
        return result
    with replacing(dest) as file:
        size, pieces = stream.receive(source, context, timeout)
        file.writelines(pieces)
    with contextlib.suppress(Refusal):  # the checksum is right, so an unknown format must not stop a recovery
        found, _values = contents.read(dest)
        result |= {name: found[name] for name in ("sha256", "keys", "cluster_id", "kube_system_uid")}
    return {**result, "size_bytes": size}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **etcd_cluster.ARGUMENT_SPEC,
            "dest": {"type": "path", "required": True},
            "force": {"type": "bool", "default": False},
            "quorum": {"type": "bool", "default": True},
            "timeout_seconds": {"type": "int", "default": 30},
        },
        supports_check_mode=True,
    )
    dest = module.params["dest"]
    before = "a file" if os.path.lexists(dest) else ""
    with reported(module):
        destination.check_free(dest, force=module.params["force"])
        result = take(module.params, check_mode=module.check_mode)
    module.exit_json(changed=True, diff=difference(dest, before, "a snapshot of etcd, 0600"), **result)


if __name__ == "__main__":
    main()
