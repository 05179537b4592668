#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubelet_restart
short_description: Clear the caches of API objects on this node, while no API server answers
version_added: 0.1.0
description:
  - Restarts the kubelet, then stops kube-proxy and CoreDNS. The kubelet starts them again when an API server answers.
    Other containers continue to run, and the rules of kube-proxy stay.
  - Run it after all API servers have stopped, and before the first one starts with restored data. Then no program on
    the node has a revision in its cache that etcd no longer has.
  - Does nothing if an API server answers at O(endpoint), or if no kubelet runs.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
attributes:
  idempotent:
    support: partial
    details: While no API server answers, each execution restarts the kubelet.
options:
  endpoint:
    description: The control plane endpoint, C(host:port).
    type: str
    required: true
seealso:
  - module: kubeadm.ha.control_plane_pods
"""

EXAMPLES = r"""
- name: Clear the caches before a restored API server starts
  kubeadm.ha.kubelet_restart:
    endpoint: 192.0.2.10:6443
"""

RETURN = r"""
programs:
  description: Programs that the module restarted, or in check mode would restart.
  returned: success
  type: list
  elements: str
  sample: [kubelet, kube-proxy]
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node, stopped_pods

KUBELET = "kubelet"
# Programs from kubeadm that watch the API in pods.
WATCHERS = ("kube-proxy", "coredns")


def api_answers(endpoint: str) -> bool:
    """Whether an API server answers. A load balancer without an API server closes the connection."""
    try:
        kube_api.cluster_info(f"https://{endpoint}", 5.0)
    except RequestFailed:
        return False
    return True


def main() -> None:
    module = AnsibleModule(
        argument_spec={"endpoint": {"type": "str", "required": True}},
        supports_check_mode=True,
    )
    host = own_node.identity() or "this host"
    programs = [name for name in (KUBELET, *WATCHERS) if stopped_pods.runs(name)]
    if KUBELET not in programs or api_answers(module.params["endpoint"]):
        programs = []
    if programs and not module.check_mode:
        with reported(module):
            # The kubelet comes first. With the pods still in its cache, it would start them again immediately.
            stopped_pods.restart_kubelet(host, module.run_command)
            stopped_pods.end(host, WATCHERS, 60.0)
    diff = {"before": "", "after": "".join(f"restart {name}\n" for name in programs)}
    module.exit_json(changed=bool(programs), programs=programs, diff=diff)


if __name__ == "__main__":
    main()
