#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_endpoint
short_description: Let kube-proxy and kubeadm's ConfigMaps use another control plane endpoint
version_added: 1.1.0
description:
  - Changes the ConfigMap C(kube-proxy), and replaces its pods, one node at a time. It does not wait for nodes that are
    not Ready. It changes nothing while the controller manager or the scheduler has no leader.
  - Then changes C(cluster-info) and C(kubeadm-config), which joining hosts and upgrades read.
  - Run it on a control plane, after M(kubeadm.ha.node_endpoint) has run on all nodes.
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
    description: How long to wait for these leaders, and for each pod of kube-proxy.
    type: int
    default: 120
seealso:
  - module: kubeadm.ha.node_endpoint
"""

EXAMPLES = r"""
- name: Use the virtual IP
  kubeadm.ha.cluster_endpoint:
    endpoint: 192.0.2.10:6443
"""

RETURN = r"""
changed_objects:
  description: Kind and name of the objects that the module changed, or in check mode would change.
  returned: success
  type: list
  elements: str
  sample: [ConfigMap kube-proxy, ConfigMap cluster-info, ConfigMap kubeadm-config]
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import awaited_pods, components
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import leaders, published_endpoint


def expect_leaders(api: kube_api.KubeApi, seconds: int) -> None:
    """Refuse unless the controller manager and the scheduler have leaders.

    Without them, a deleted pod of kube-proxy would get no successor.
    """
    if not wait.until(lambda: not components.without_leader(api), seconds, pause=1.0):
        refuse(leaders.missing(components.without_leader(api)))


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "endpoint": {"type": "str", "required": True},
            "timeout_seconds": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    endpoint = module.params["endpoint"]
    changes: list[Change] = []
    with reported(module):
        split_endpoint(endpoint)
        changes += published_endpoint.changes(kube_api.local_admin(), endpoint, module.params["timeout_seconds"])
        if changes and not module.check_mode:
            kube_api.kubelet_api(endpoint).get("/version")
            with awaited_pods.explaining(awaited_pods.of_system):
                expect_leaders(kube_api.local_admin(), module.params["timeout_seconds"])
                for change in changes:
                    change.apply()
    subjects = [change.subject for change in changes]
    module.exit_json(changed=bool(changes), changed_objects=subjects, diff=[change.diff() for change in changes])


if __name__ == "__main__":
    main()
