#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_ca_published
short_description: Publish the CAs that a control plane trusts
version_added: 1.0.0
description:
  - Run it on a control plane after M(kubeadm.ha.cluster_ca) and a restart of all control planes. It updates the CAs in
    C(cluster-info), for joining nodes, and in C(extension-apiserver-authentication), for additional API servers.
  - Waits until the controller manager has given the CAs to pods. Then restarts the DaemonSets and Deployments of the
    system, such as kube-proxy, CoreDNS and the pod network. These have a priority class whose name begins with
    C(system-). Many programs read the CA only when they start.
  - Warns of other pods that started before, and may not trust a new CA.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  timeout_seconds:
    description: How long to wait for the controller manager, and again for the restarted pods.
    type: int
    default: 300
seealso:
  - module: kubeadm.ha.cluster_ca
"""

EXAMPLES = r"""
- name: Publish the CAs of this control plane
  kubeadm.ha.cluster_ca_published:
"""

RETURN = r"""
objects:
  description: The objects that were changed. In check mode, those that would be.
  returned: success
  type: list
  elements: str
  sample: [ConfigMap kube-public/cluster-info, DaemonSet kube-system/kube-proxy]
former_pods:
  description: Pods with a token for the API that started before the present CAs were published, as C(namespace/name).
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import awaited_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.published_ca import PublishedCA

_SHOWN = 10


def not_restarted(pods: list[str]) -> Problem:
    """The warning that these pods may not trust the new CA."""
    found = ", ".join(pods[:_SHOWN]) + (f" and {len(pods) - _SHOWN} more" if len(pods) > _SHOWN else "")
    action = "If they use the Kubernetes API, restart them before the last stage."
    return Problem(CLUSTER, "pods that started before the new CA was published", found, "none", action, "FormerCA")


def main() -> None:
    module = AnsibleModule(
        argument_spec={"timeout_seconds": {"type": "int", "default": 300}},
        supports_check_mode=True,
    )
    with reported(module):
        published = PublishedCA(kube_api.local_admin(), read_text(constants.CLUSTER_CA) or "")
        objects = published.differing()
        if not module.check_mode:
            with awaited_pods.explaining(awaited_pods.of_system):
                published.publish(module.params["timeout_seconds"])
        former = published.former_pods()
        if former and published.several:
            module.warn(str(not_restarted(former)))
    diff = {"before": "", "after": "".join(f"{name} updated\n" for name in objects)}
    module.exit_json(changed=bool(objects), objects=objects, former_pods=former, diff=diff)


if __name__ == "__main__":
    main()
