#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_snapshot_info
short_description: Show and check what is in a snapshot
version_added: 0.1.0
deprecated:
  removed_in: 99.0.0
  why: The collection no longer uses it. Ansible requires a version here, but no removal is planned.
  alternative: Use M(kubeadm.ha.open_snapshot) in check mode, or C(etcdutl snapshot status).
description:
  - Reads a snapshot of etcd, or the database of a member that does not run. Fails if it is damaged, or not as expected.
  - Of an encrypted snapshot of format 1, it reads the header. Only the private key can show that this is the original.
  - Format 2 shows nothing without the private key. The module then fails if an option expects something.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  path:
    description: The path of the file on this host.
    type: path
    required: true
  cluster_id:
    description: The expected ID of the cluster.
    type: str
    default: ""
  kube_system_uid:
    description: The expected UID of the namespace kube-system.
    type: str
    default: ""
  least_revision:
    description: Snapshots with an earlier revision are refused.
    type: int
    default: 0
  keys:
    description: Keys that must be in etcd. They are not checked in an encrypted file.
    type: list
    elements: str
    default: []
  prefix:
    description: The prefix of the API server's keys in etcd.
    type: str
    default: /registry
"""

EXAMPLES = r"""
- name: Refuse a snapshot of another cluster, or an old one
  kubeadm.ha.cluster_snapshot_info:
    path: /var/backups/kubeadm.ha/before.db
    cluster_id: 0123456789ab
    least_revision: 81234
"""

RETURN = r"""
path:
  description: The path of the file.
  returned: success
  type: str
encrypted:
  description: Whether the file is encrypted.
  returned: success
  type: bool
size_bytes:
  description: The size of the file.
  returned: success
  type: int
cluster_id:
  description: The ID of the cluster. It is empty if the snapshot does not show it.
  returned: unless the file has format 2
  type: str
kube_system_uid:
  description: The UID of the namespace kube-system.
  returned: unless the file has format 2
  type: str
sha256:
  description: The checksum of the database.
  returned: unless the file has format 2
  type: str
revision:
  description: The last revision.
  returned: unless the file has format 2
  type: int
keys:
  description: The number of keys.
  returned: unless the file has format 2
  type: int
revisions:
  description: The number of stored changes.
  returned: for a file that is not encrypted
  type: int
compacted_revision:
  description: The revision of the last compaction, or 0.
  returned: for a file that is not encrypted
  type: int
consistent_index:
  description: The last applied entry of raft's log.
  returned: for a file that is not encrypted
  type: int
digest:
  description: The checksum at the end of the file, or empty.
  returned: for a file that is not encrypted
  type: str
cluster_version:
  description: The version of the etcd cluster.
  returned: for a file that is not encrypted
  type: str
members:
  description: The C(id), C(name), C(peer_urls), C(client_urls) and C(learner) of each member.
  returned: for a file that is not encrypted
  type: list
  elements: dict
header:
  description: C(cluster_name), C(kubernetes_version), C(taken_at), C(files), C(etcd) and C(sealed_for).
  returned: for format 1
  type: dict
"""

import os
from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, old_names
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import unreadable
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import contents, format1


def observe(options: Mapping[str, Any]) -> dict[str, Any]:
    """Return the module's result.

    Raises:
        Refusal: the file is damaged, or not as expected.
        AgeError: an encrypted file is damaged.
        OSError: it cannot be read.
    """
    path, missing_keys, action = options["path"], set(), "Use another snapshot."
    result: dict[str, Any] = {"path": path, "encrypted": True, "size_bytes": os.path.getsize(path)}
    if header := format1.read_header(path):
        result |= {name: header[name] for name in ("cluster_id", "kube_system_uid")}
        result |= {name: header["etcd"][name] for name in ("sha256", "revision", "keys")}
        result["header"] = format1.shown(header)
    elif age.is_encrypted(path):
        action = "Format 2 needs the private key. Use kubeadm.ha.open_snapshot in check mode."
    else:
        result, values = contents.read(path, options["prefix"], options["keys"])
        result["encrypted"], missing_keys = False, {*options["keys"]} - {*values}
    problems = [
        Problem("", f"{path}: {name}", result.get(name) or "none", options[name], action, "ForeignCluster")
        for name in ("cluster_id", "kube_system_uid")
        if options[name] not in ("", result.get(name))
    ]
    if result.get("revision", 0) < options["least_revision"]:
        revision, wanted = str(result.get("revision", "none")), f"at least {options['least_revision']}"
        problems.append(Problem("", f"{path}: revision", revision, wanted, action, "SnapshotIncomplete"))
    problems += [Problem("", f"{path}: key {key}", "none", "one", action, "SnapshotIncomplete") for key in missing_keys]
    refuse(problems)
    return result


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "path": {"type": "path", "required": True},
            "cluster_id": {"type": "str", "default": ""},
            "kube_system_uid": {"type": "str", "default": ""},
            "least_revision": {"type": "int", "default": 0},
            "keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
            "prefix": {"type": "str", "default": "/registry"},
        },
        supports_check_mode=True,
    )
    module.warn(old_names.warning("module cluster_snapshot_info", "kubeadm.ha.open_snapshot in check mode"))
    with reported(module):
        try:
            result = observe(module.params)
        except OSError as error:
            module.fail_json(msg=unreadable(error))
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
