#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_probe
short_description: Try whether nodes can run a pod
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - Starts a small pod in C(kube-system) on each Ready node, with the image of the node's sandboxes.
  - From the pod's network, it tries cluster DNS, a Service, each API server with the pod's token, and pods on other
    nodes with packets of full size.
  - It does not fail because of a finding. If the run is killed, Kubernetes deletes the pods after some minutes.
  - In check mode, it does nothing.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  step:
    description:
      - On a control plane, V(start) starts the pods, and V(end) deletes them.
      - Between these, V(try) runs on each node, and returns its findings.
    type: str
    choices: [start, try, end]
    required: true
  nodes:
    description: For V(start), the names of the nodes.
    type: list
    elements: str
    default: []
  witnesses:
    description: For V(start), more nodes. Their pods and those of O(nodes) send requests to each other.
    type: list
    elements: str
    default: []
    version_added: 2.0.0
  pod:
    description: For V(try), the entry of this node in RV(pods).
    type: dict
    default: {}
  traffic:
    description: For V(start), whether V(try) also sends requests.
    type: bool
    default: true
  name:
    description: For V(end), the value of RV(name).
    type: str
  timeout_seconds:
    description: How long to wait until the pods run, or until their requests succeed.
    type: int
    default: 90
  ignored:
    description: Codes whose errors are only warnings, and whose warnings are not shown.
    type: list
    elements: str
    default: []
  fatal_warnings:
    description: Codes whose warnings are errors, unless O(ignored) has them.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
"""

EXAMPLES = r"""
- name: Start a pod on a worker
  kubeadm.ha.internal.pod_probe:
    step: start
    nodes: [w1]
  register: started

- name: Delete it
  kubeadm.ha.internal.pod_probe:
    step: end
    name: "{{ started.name }}"
"""

RETURN = r"""
name:
  description: The name of the Job that owns the pods.
  returned: when O(step=start)
  type: str
pods:
  description: By node, the value for O(pod).
  returned: when O(step=start)
  type: dict
errors:
  description: The findings after which a run should not go on, as text.
  returned: success
  type: str
findings:
  description: Each has C(status), C(host), C(subject), C(found), C(expected), C(action) and C(code).
  returned: success
  type: list
  elements: dict
repeated:
  description:
    - The requests that have succeeded only after a failure, for C(health.yml). Its form may change.
  returned: when there are such requests
  type: dict
  version_added: 1.2.0
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import repeated
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, describe
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import probe_pods, probe_traffic, temporary, verdict


def start(options: dict[str, Any]) -> dict[str, Any]:
    api = kube_api.local_admin()
    group = temporary.Group(api)
    nodes = {*options["nodes"], *options["witnesses"]}
    try:
        pods = temporary.with_retries(lambda: probe_pods.start(api, group, nodes, options["timeout_seconds"]))
        if options["traffic"]:
            temporary.with_retries(lambda: probe_pods.add_targets(api, pods, options["witnesses"]))
    except RequestFailed as error:
        pods = {node: {"findings": [probe_pods.not_possible(node, error.reason)]} for node in options["nodes"]}
    return {"name": group.name, "pods": pods}


def attempt(options: dict[str, Any]) -> dict[str, Any]:
    pod = options["pod"]
    if "peers" not in pod:
        return {"findings": pod.get("findings", [])}
    return {"findings": probe_traffic.send(pod, options["timeout_seconds"])}


def end(options: dict[str, Any]) -> dict[str, Any]:
    remaining_nodes, action = (
        temporary.Group(kube_api.local_admin(), options["name"]).end(),
        "See the kubelet's journal.",
    )
    problems = (
        Problem(node, "probe pod", "that it has not ended in time", "that it ends", action, "PodsNotEnding")
        for node in remaining_nodes
    )
    return {"findings": [verdict.record(verdict.WARN, problem) for problem in problems]}


def main() -> None:
    steps = {"start": start, "try": attempt, "end": end}
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": [*steps], "required": True},
            "nodes": {"type": "list", "elements": "str", "default": []},
            "witnesses": {"type": "list", "elements": "str", "default": []},
            "pod": {"type": "dict", "default": {}},
            "traffic": {"type": "bool", "default": True},
            "name": {"type": "str"},
            "timeout_seconds": {"type": "int", "default": 90},
            "ignored": {"type": "list", "elements": "str", "default": []},
            "fatal_warnings": {"type": "list", "elements": "str", "default": []},
        },
        required_if=[("step", "end", ["name"])],
        supports_check_mode=True,
    )
    result: dict[str, Any] = {"name": "", "pods": {}, "findings": []}
    with reported(module):
        if not module.check_mode:
            result |= steps[module.params["step"]](module.params)
    if probes := repeated.noted():
        result["repeated"] = {"node": own_node.identity(), "probes": probes}
    result["findings"] = verdict.escalate(result["findings"], module.params["fatal_warnings"])
    errors, warnings = verdict.sort_out(result["findings"], module.params["ignored"])
    for problem in warnings:
        module.warn(str(problem))
    module.exit_json(changed=False, errors=describe(errors), **result)


if __name__ == "__main__":
    main()
