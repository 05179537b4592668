#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_wipe
short_description: Stop the etcd member of this host so that it can join again
version_added: 0.1.0
description:
  - Stops etcd and, on a control plane, the API server, the controller manager and the scheduler. Moves their manifests
    and the member's data to another folder, and deletes nothing.
  - The host stays a node. The next run of C(site.yml) adds its etcd member again.
  - Fails if the member is a voter in a cluster with a quorum. Remove the member first.
  - Can be interrupted and run again.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  cluster_id:
    description:
      - The id of the cluster, as confirmation. The plan prints it. It is not checked on an etcd host, which has no
        Kubernetes CA.
    type: str
    required: true
  data_dir:
    description: The data directory of the member.
    type: path
    default: /var/lib/etcd
  endpoints:
    description: Client URLs of other members, which are also asked for a quorum.
    type: list
    elements: str
    default: []
  timeout_seconds:
    description: How long to wait until the pods have stopped.
    type: int
    default: 180
seealso:
  - module: kubeadm.ha.etcd_restore
  - module: kubeadm.ha.etcd_member
"""

EXAMPLES = r"""
- name: Stop the member of this host
  kubeadm.ha.etcd_wipe:
    cluster_id: 0123456789ab
"""

RETURN = r"""
kept:
  description: The folder with the manifests, and with the data in C(member).
  returned: when changed, and not in check mode
  type: str
  sample: /var/lib/etcd-before-20260102T030405Z
"""

import os
import shutil
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import manifest_rewrite
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node, static_pods, stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore, restore_steps

PODS = (stopped_pods.ETCD, *stopped_pods.CONTROL_PLANE)
# The manifests and data are moved to this folder, which gets its final name at the end.
FOLDER = "kubeadm.ha-wipe"
LOOK_SECONDS = 3.0


def check(options: dict[str, Any]) -> None:
    """Check that the member may stop.

    Raises:
        Refusal: it belongs to another cluster, or votes in a cluster with a quorum.
    """
    host = own_node.identity() or "this host"
    problems = restore_steps.check_cluster(host, restore.kubernetes_ca(), options["cluster_id"])
    text = read_text(constants.ETCD_MANIFEST)
    if text is not None:
        member = restore_steps.member_of(text, static_pods.flags_of(text))
        if member.data_dir != options["data_dir"]:
            subject, action = "etcd's --data-dir", "Correct the option data_dir."
            problems.append(Problem(host, subject, member.data_dir, options["data_dir"], action, "InvalidVariable"))
        endpoints = sorted({member.local_url, *options["endpoints"]})
        context = restore.client_context()
        agreeing = restore.voters_that_agree(endpoints, context, LOOK_SECONDS)
        if member.name in agreeing:
            found = f"{member.name}, a voter in a cluster with a quorum ({', '.join(agreeing)})"
            action = "Remove it first with the module etcd_member on another host."
            problems.append(Problem(host, "etcd member", found, "a member without a quorum", action, "EtcdMemberInUse"))
    refuse(problems)


def wipe(options: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Stop the pods, move the files, and return the module's result."""
    data, work = options["data_dir"], f"{options['data_dir']}/{FOLDER}"
    own = f"{data}/member"
    # An interrupted restore can leave this folder.
    leftovers = [path for path in (f"{data}/{restore_steps.WORK}",) if os.path.isdir(path)]
    manifests = [*stopped_pods.found_in_place([restore_steps.POD, *PODS]), *stopped_pods.found_aside(PODS)]
    if not (manifests or leftovers or os.path.isdir(own) or os.path.isdir(work)):
        return {"changed": False}
    lines = [*(f"{stopped_pods.manifest(pod)}\n" for pod in PODS if pod in manifests)]
    lines += [f"{path}\n" for path in (own, *leftovers) if os.path.isdir(path)]
    result: dict[str, Any] = {"changed": True, "diff": {"before": "".join(lines), "after": ""}}
    if check_mode:
        return result
    host, patience = own_node.identity() or "this host", float(options["timeout_seconds"])
    if stopped_pods.found_in_place([restore_steps.POD]):
        os.unlink(stopped_pods.manifest(restore_steps.POD))
    stopped_pods.put_aside(PODS)
    stopped_pods.end(host, stopped_pods.CONTROL_PLANE, patience)
    for folder in (data, f"{data}/{restore_steps.WORK}/new"):
        stopped_pods.end(host, [stopped_pods.ETCD], patience, data_dir=folder)
    os.makedirs(work, mode=0o700, exist_ok=True)
    for path in (own, *leftovers):
        if os.path.isdir(path):
            os.rename(path, _free(f"{work}/{os.path.basename(path)}"))
    for pod in stopped_pods.found_aside(PODS):
        # It is on another file system, so it is copied first.
        shutil.copy2(stopped_pods.aside(pod), f"{work}/{pod}.yaml")
        manifest_rewrite.remember(pod)
    stopped_pods.tidy()
    return {**result, "kept": restore.keep(work, data)}


def _free(path: str) -> str:
    """An unused path. etcd may have started again between two attempts."""
    number = 1
    found = path
    while os.path.lexists(found):
        number += 1
        found = f"{path}-{number}"
    return found


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "cluster_id": {"type": "str", "required": True},
            "data_dir": {"type": "path", "default": constants.ETCD_DATA_DIR},
            "endpoints": {"type": "list", "elements": "str", "default": []},
            "timeout_seconds": {"type": "int", "default": 180},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode):
        check(module.params)
        result = wipe(module.params, module.check_mode)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
