#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: replacement_record
short_description: Record how far a replacement of hosts has come
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Keeps the record in the ConfigMap C(kube-system/kubeadm-ha-replacement), through the API server of this control
    plane.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description:
      - V(begin) creates the record, and V(end) deletes it.
      - V(leaving), V(reinstalled) and V(done) set the stage of the O(hosts). The first one also saves the labels and
        taints of their nodes.
      - V(labels) gives the saved labels and taints to the O(nodes).
      - V(taints) changes nothing, and returns the taints of the nodes of the O(hosts).
    type: str
    choices: [begin, leaving, reinstalled, taints, labels, done, end]
    required: true
  entries:
    description: For V(begin), the entry of each host.
    type: dict
    default: {}
  hosts:
    description: Inventory names.
    type: list
    elements: str
    default: []
  nodes:
    description: For V(labels), the name of the node that follows each host.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Record that the workers leave
  kubeadm.ha.internal.replacement_record:
    step: leaving
    hosts: [w1, w2]
"""

RETURN = r"""
taints:
  description: The taints to register with, if there are any, by the host that follows each of the O(hosts).
  returned: for V(taints)
  type: dict
"""

from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_marks, records, replacement

PATIENCE_SECONDS = 60
PAUSE_SECONDS = 1.0
NODES = "/api/v1/nodes"


def with_marks(api: kube_api.KubeApi, entry: Document) -> Document:
    """A run that continues keeps the marks from before the drain."""
    node = api.find(f"{NODES}/{entry['node']}") if entry["node"] and "marks" not in entry else None
    return {**entry, "marks": node_marks.of(node, is_same_place=not entry["spare"])} if node else entry


def give_marks(api: kube_api.KubeApi, name: str, marks: Document) -> None:
    node = api.get(f"{NODES}/{name}")
    api.request("PATCH", f"{NODES}/{name}", node_marks.patch(node, marks), "application/merge-patch+json")


def taints_for_successors(api: kube_api.KubeApi, entries: Mapping[str, Document]) -> dict[str, list[Document]]:
    marks = {entry["spare"] or host: with_marks(api, entry).get("marks") for host, entry in entries.items()}
    return {host: node_marks.to_register(found) for host, found in marks.items() if found and found["taints"]}


def advance(options: Mapping[str, Any]) -> Document:
    """Do one step, and return its result. It can be repeated after an error.

    Raises:
        Refusal: someone has deleted the record during the run.
        RequestFailed: the API server does not answer, or has rejected a change.
    """
    api, step = kube_api.local_admin(), options["step"]
    record = records.read(api, replacement.RECORD)
    if {*options["hosts"], *options["nodes"]} - record.keys():
        subject, action = f"ConfigMap {replacement.RECORD}", "It was deleted during the run. Run health.yml."
        refuse([Problem(CLUSTER, subject, "none", "the record of this run", action, "UnfinishedReplacement")])
    if step == "taints":
        entries = {host: record[host] for host in options["hosts"]}
        return {"changed": False, "taints": taints_for_successors(api, entries)}
    if step == "labels":
        for host, name in options["nodes"].items():
            if "marks" in record[host]:
                give_marks(api, name, record[host]["marks"])
        return {"changed": True}
    if step in ("begin", "end"):
        record = replacement.with_hosts(record, options["entries"])
    for host in options["hosts"]:
        entry = with_marks(api, record[host]) if step == replacement.LEAVING else record[host]
        record[host] = replacement.at_stage(entry, step)
    records.write(api, replacement.RECORD, record)
    return {"changed": True}


def main() -> None:
    steps = ["begin", "leaving", "reinstalled", "taints", "labels", "done", "end"]
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": steps, "required": True},
            "entries": {"type": "dict", "default": {}},
            "hosts": {"type": "list", "elements": "str", "default": []},
            "nodes": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    if module.check_mode:
        module.exit_json(changed=module.params["step"] != "taints", taints={})
    with reported(module):
        result = wait.result(
            lambda: advance(module.params),
            PATIENCE_SECONDS,
            PAUSE_SECONDS,
            done=lambda _result: True,
            repeats=lambda error: error.status in (0, 409, 429) or error.status >= 500,
        )
    module.exit_json(**result)


if __name__ == "__main__":
    main()
