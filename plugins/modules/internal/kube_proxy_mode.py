#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_proxy_mode
short_description: Change the mode of kube-proxy, one node at a time
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - Does one step of a change between the modes C(iptables), C(ipvs) and C(nftables).
  - The ConfigMap C(kubeadm-ha-proxy-mode) lists the nodes that wait, so that another run can continue.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description:
      - V(begin) changes kube-proxy's ConfigMap, and restarts no pod. Then all nodes wait.
      - V(restart) replaces the pod of a node that waits.
      - V(clean) waits for the rules of the new pod, removes those of the other modes, and connects to a Service. It
        runs on the node, and all other steps run on a control plane. With Calico 3.32 or later, it also waits for
        calico-node, which changes its data plane.
      - V(done) records that the node no longer waits.
      - V(undo) is V(begin) with the former configuration.
    type: str
    choices: [begin, restart, clean, done, undo]
    required: true
  configuration:
    description: For V(begin), the complete KubeProxyConfiguration as YAML.
    type: str
  node:
    description: For V(restart), V(clean) and V(done), the name of the node.
    type: str
  timeout_seconds:
    description: How long to wait for the new pod, and for its rules.
    type: int
    default: 120
seealso:
  - module: kubeadm.ha.kube_proxy_settings
"""

EXAMPLES = r"""
- name: Remove what an earlier mode has left on this node
  kubeadm.ha.internal.kube_proxy_mode:
    step: clean
    node: w1
"""

RETURN = r"""
changes:
  description: What the module changed, or in check mode would change.
  returned: success
  type: list
  elements: str
  sample: [rules of iptables-nft, ipset KUBE-CLUSTER-IP, link kube-ipvs0]
"""

import time

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import awaited_pods, probes
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import pods, proxy_mode
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi, is_ready, local_admin
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import calico, proxy_rules
from ansible_collections.kubeadm.ha.plugins.module_utils._node import pod_logs

STEADY_SECONDS = 5  # kube-proxy has no readiness probe
SERVICE_SECONDS = 20


def wait_for_rules(module: AnsibleModule, api: KubeApi, node: str, mode: str) -> None:
    """Wait until kube-proxy runs steadily, and has written the rules of this mode.

    An exit ends the wait at once, because kube-proxy may already have removed the former rules.
    """
    found, since = "no answer of the API", time.monotonic()

    def is_decided() -> bool:
        nonlocal found, since
        pod = next(iter(proxy_mode.pods_on(api, node)), {})
        if not is_ready(pod):
            has_exited = proxy_mode.has_exited(pod)
            found, since = "an exit" if has_exited else f"no running pod ({pods.reason(pod)})", time.monotonic()
            return has_exited
        found = "" if proxy_rules.are_written(module.run_command, mode) else "no rules"
        return not found and time.monotonic() - since >= STEADY_SECONDS

    wait.until(is_decided, module.params["timeout_seconds"], 1)
    if found:
        action = f"Its log ends with: {pod_logs.last_message('kube-proxy') or 'nothing'}"
        subject, expected = f"kube-proxy in the mode {mode}", "a running pod and its rules"
        raise Refusal([Problem(node, subject, found, expected, action, "SettingsRejected")])


def old_rules(module: AnsibleModule, api: KubeApi, node: str) -> list[Change]:
    def node_ports() -> set[tuple[str, int]]:
        ports = (port for service in api.each("/api/v1/services") for port in service["spec"].get("ports", ()))
        return {(port["protocol"], port["nodePort"]) for port in ports if "nodePort" in port}

    # A kubelet may read the ConfigMap only when its API server knows the new pod.
    mode = proxy_mode.mode_of(wait.result(lambda: proxy_mode.configured(api), 30, repeats=lambda _error: True))
    wait_for_rules(module, api, node, mode)
    return [*proxy_rules.of_other_modes(module.run_command, mode, node_ports)]


def try_service(api: KubeApi, node: str) -> None:
    service = api.get("/api/v1/namespaces/default/services/kubernetes")["spec"]
    address, port = service["clusterIP"], service["ports"][0]["port"]
    error = wait.result(lambda: probes.connection(address, port, 6), SERVICE_SECONDS, 1, done=lambda error: not error)
    refuse(probes.problems(node, probes.SERVICE, {address: error}))


def wait_for_calico(module: AnsibleModule, api: KubeApi, node: str) -> None:
    """Wait until Calico has settled. Only warn otherwise, because the probe pod decides whether the node works."""
    if not calico.wait_until_settled(api, node, module.params["timeout_seconds"]):
        for problem in awaited_pods.report(api, awaited_pods.of_network(api, node)):
            module.warn(str(problem))


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": ["begin", "restart", "clean", "done", "undo"], "required": True},
            "configuration": {"type": "str"},
            "node": {"type": "str"},
            "timeout_seconds": {"type": "int", "default": 120},
        },
        required_if=[
            ("step", "begin", ["configuration"]),
            *(("step", step, ["node"]) for step in ("restart", "clean", "done")),
        ],
        supports_check_mode=True,
    )
    step, node = module.params["step"], module.params["node"]
    with reported(module):
        api = probes.as_kubelet(20) if step == "clean" else local_admin(20)
        steps = {
            "begin": lambda: [*proxy_mode.begin(api, module.params["configuration"])],
            "restart": lambda: [*proxy_mode.restart(api, node, module.params["timeout_seconds"])],
            "clean": lambda: old_rules(module, api, node),
            "done": lambda: [*proxy_mode.passed(api, node)],
            "undo": lambda: [*proxy_mode.undo(api)],
        }
        changes = steps[step]()
        if not module.check_mode:
            for change in changes:
                change.apply()
        if step == "clean" and not module.check_mode:
            wait_for_calico(module, api, node)
            try_service(api, node)  # before the removal, the old rules could have answered
    module.exit_json(
        changed=bool(changes),
        changes=[change.subject for change in changes],
        diff=[change.diff() for change in changes],
    )


if __name__ == "__main__":
    main()
