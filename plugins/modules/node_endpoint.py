#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_endpoint
short_description: Let the kubeconfigs and the kubelet of this node use another control plane endpoint
version_added: 1.1.0
description:
  - First checks that an API server of this cluster answers there, with a certificate for this name.
  - Changes the server in kubeadm's kubeconfigs. The kubelet, the controller manager and the scheduler of a control
    plane keep their own API server.
  - Restarts the kubelet, and waits until it reports to the cluster. Otherwise, restores its kubeconfig, and fails.
    Containers continue to run.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  endpoint:
    description: The new control plane endpoint, C(host:port).
    type: str
    required: true
  timeout_seconds:
    description: How long to wait for the endpoint, and again for the kubelet.
    type: int
    default: 60
seealso:
  - module: kubeadm.ha.cluster_endpoint
"""

EXAMPLES = r"""
- name: Use the virtual IP
  kubeadm.ha.node_endpoint:
    endpoint: 192.0.2.10:6443
"""

RETURN = r"""
files:
  description: The kubeconfigs that the module changed, or in check mode would change.
  returned: success
  type: list
  elements: str
  sample: [/etc/kubernetes/kubelet.conf]
"""

import os
import stat

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed, split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded, pod_restart
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import facts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import endpoint_use
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node


def write(path: str, server: str) -> None:
    text = kubeconfig.with_server(read_text(path) or "", server)
    before = os.stat(path)
    write_atomic(path, text.encode(), stat.S_IMODE(before.st_mode))
    if path == constants.ADMIN_CONF:
        # kube-vip takes only its credentials from this file. A newer file would mean that it needs a restart.
        os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def move(module: AnsibleModule, servers: dict[str, str], targets: dict[str, str]) -> None:
    """Give these kubeconfigs their new servers, and restart the programs that use them.

    Raises:
        Refusal: the endpoint does not answer, or a program does not work with it.
    """
    name, endpoint, seconds = own_node.identity() or "", module.params["endpoint"], module.params["timeout_seconds"]
    api, subject = kube_api.kubelet_api(endpoint, 5.0), f"control plane endpoint {endpoint}"
    try:
        wait.result(lambda: api.get("/version"), seconds, repeats=lambda _error: True)
    except RequestFailed as error:
        action = "This host and the next ones keep their endpoint. Check load balancer and firewalls, and run again."
        problem = Problem(name, subject, str(error), "an API server of this cluster", action, "EndpointUnreachable")
        raise Refusal([problem]) from error
    for path in targets.keys() - {constants.KUBELET_CONF}:
        write(path, targets[path])
    for path, pod in endpoint_use.OF_PODS.items():
        if path in targets:
            pod_restart.restart(pod, name, module.run_command, seconds)
    if constants.KUBELET_CONF not in targets:
        return
    former = servers[constants.KUBELET_CONF]
    write_atomic(endpoint_use.FORMER, former.encode(), 0o644)
    write(constants.KUBELET_CONF, targets[constants.KUBELET_CONF])

    def put_back() -> None:
        write(constants.KUBELET_CONF, former)
        os.remove(endpoint_use.FORMER)

    action = f"It uses {former} again, and so do the next hosts. See its journal, and run again."
    found = f"no report of the kubelet within {seconds} s"
    problem = Problem(name, subject, found, "a renewed lease", action, "SettingsRejected")
    guarded.kubelet(name, module.run_command, seconds, api, put_back=put_back, problems=lambda: [problem])
    os.remove(endpoint_use.FORMER)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "endpoint": {"type": "str", "required": True},
            "timeout_seconds": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode):
        split_endpoint(module.params["endpoint"])
        own_server = facts.control_plane()["server"] if os.path.exists(constants.POD_MANIFESTS[0]) else ""
        servers = endpoint_use.servers()
        targets = endpoint_use.targets(servers, module.params["endpoint"], own_server)
        if targets and not module.check_mode:
            move(module, servers, targets)
    diffs = [difference(path, f"server: {servers[path]}", f"server: {server}") for path, server in targets.items()]
    module.exit_json(changed=bool(targets), files=[*targets], diff=diffs)


if __name__ == "__main__":
    main()
