#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: static_pod_restart
short_description: Restart static pods that run with former certificates
version_added: 1.0.0
description:
  - Finds static pods that started before the last change of a certificate, key or kubeconfig that they read. Restarts
    them one by one, etcd first, and waits until each is healthy.
  - Restarts a healthy etcd member only while the other members have a quorum. Restarts a ready API server only while
    another one is ready. A single control plane has no others, so its API stops for some seconds.
  - A cluster with one or two etcd members has no quorum during the restart of one. The module accepts this.
  - Holds the collection's lock in etcd during each restart, unless the API server of this host is not ready.
  - Starts etcd, the API server, the controller manager and the scheduler if they do not run. Waits until they are
    healthy.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  timeout_seconds:
    description: How long to wait before each restart for other hosts, and after it for the pod.
    type: int
    default: 240
seealso:
  - module: kubeadm.ha.certificate_renew
"""

EXAMPLES = r"""
- name: Restart what runs with former certificates
  kubeadm.ha.static_pod_restart:
"""

RETURN = r"""
pods:
  description: The pods that were restarted. In check mode, those that would be.
  returned: success
  type: list
  elements: str
  sample: [etcd, kube-apiserver, kube-controller-manager, kube-scheduler]
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import pod_restart
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers


def main() -> None:
    module = AnsibleModule(
        argument_spec={"timeout_seconds": {"type": "int", "default": 240}},
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode):
        pods = pod_restart.outdated()
        if not module.check_mode:
            host, patience = api_servers.own_name(), module.params["timeout_seconds"]
            for pod in pods:
                pod_restart.restart(pod, host, module.run_command, patience)
            pod_restart.wait_until_healthy(host, patience)
    diff = {"before": "", "after": "".join(f"restart {pod}\n" for pod in pods)}
    module.exit_json(changed=bool(pods), pods=pods, diff=diff)


if __name__ == "__main__":
    main()
