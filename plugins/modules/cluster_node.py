#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_node
short_description: Delete a node from the cluster
version_added: 0.1.0
description:
  - Deletes a Node object through the API server of this control plane. Before Kubernetes 1.22, also deletes its entry
    in kubeadm's C(ClusterStatus).
  - With the hardened profile, the cluster then approves no further serving certificate for the kubelet of this node.
  - Changes nothing on the node's host. If its kubelet still runs, it registers the node again after a restart.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  name:
    description: The full name of the node.
    type: str
    required: true
  state:
    description: The wanted state of the node.
    type: str
    choices: [absent]
    default: absent
  timeout_seconds:
    description: How long to retry if the API server does not answer, and how long to wait for finalizers.
    type: int
    default: 60
seealso:
  - module: kubeadm.ha.node_drain
"""

EXAMPLES = r"""
- name: Delete the node of a lost host
  kubeadm.ha.cluster_node:
    name: w3
    state: absent
"""

RETURN = r"""
node:
  description:
    - The deleted node with C(ready), C(control_plane), C(address), C(kubelet), C(runtime) and C(pod_cidr). Empty
      if it did not exist.
  returned: success
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, wait, yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_obstacles

PAUSE_SECONDS = 1.0
CLUSTER_STATUS = "ClusterStatus"


def without_node(status: str, name: str) -> str:
    """Remove one node from kubeadm's ClusterStatus, which lists the API servers by node.

    Source: apis/kubeadm/v1beta2 (types.go) and util/config/cluster.go of kubeadm 1.20.

    Args:
        status: its text.
        name: the full name of the node.
    """
    document = yaml_text.load(status, CLUSTER_STATUS)
    (document.get("apiEndpoints") or {}).pop(name, None)
    return yaml_text.rewrite(status, document)


class Removal:
    """The removal of one node, in one or more attempts.

    Attributes:
        node: the deleted node; see ``client.describe_node``.
        diffs: the changes of all attempts, by subject.
    """

    def __init__(self, name: str) -> None:
        self._name = name
        self.node: Document = {}
        self.has_finalizers = False
        self.diffs: dict[str, Document] = {}

    def attempt(self, api: kube_api.KubeApi, *, check_mode: bool) -> None:
        """Delete what still exists.

        Raises:
            RequestFailed: the API server does not answer, or has rejected the change.
        """
        path = f"/api/v1/nodes/{self._name}"
        node = api.find(path)
        self._forget(api, check_mode=check_mode)
        self._revoke(api, check_mode=check_mode)
        if node is None:
            return
        self.node = kube_api.describe_node(node)
        self.has_finalizers = bool(node["metadata"].get("finalizers"))
        self._note(f"node {self._name}", "".join(f"{key}: {value}\n" for key, value in self.node.items()), "")
        if not check_mode:
            api.delete(path)

    def _forget(self, api: kube_api.KubeApi, *, check_mode: bool) -> None:
        """Remove the node from kubeadm's ClusterStatus."""
        config_map = api.find(constants.KUBEADM_CONFIG) or {}
        data = config_map.get("data") or {}
        status = data.get(CLUSTER_STATUS, "")
        without = without_node(status, self._name)
        if without == status:
            return
        self._note(f"ConfigMap kube-system/kubeadm-config, {CLUSTER_STATUS}", status, without)
        if not check_mode:
            # The ConfigMap contains the version that was read, so the API server rejects the change after another one.
            api.replace(constants.KUBEADM_CONFIG, {**config_map, "data": {**data, CLUSTER_STATUS: without}})

    def _revoke(self, api: kube_api.KubeApi, *, check_mode: bool) -> None:
        """The kubelet's credentials outlast its node, and another host can get its address."""
        config_map = api.find(constants.KUBELET_NAMES) or {}
        names = {**config_map.get("data", {})}
        if self._name in names:
            self._note(f"names in the certificate of the kubelet {self._name}", f"{names.pop(self._name)}\n", "")
            if not check_mode:
                api.replace(constants.KUBELET_NAMES, {**config_map, "data": names})

    def _note(self, header: str, before: str, after: str) -> None:
        self.diffs[header] = difference(header, before, after)


def wait_for_finalizers(name: str, seconds: float) -> None:
    """Wait until the deleted node is gone.

    Raises:
        Refusal: finalizers still keep it.
    """
    node = wait.result(
        lambda: kube_api.local_admin().find(f"/api/v1/nodes/{name}"),
        seconds,
        PAUSE_SECONDS,
        done=lambda found: found is None,
        repeats=lambda error: error.status in (0, 429) or error.status >= 500,
    )
    refuse(node_obstacles.finalizers(node) if node else ())


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "state": {"type": "str", "choices": ["absent"], "default": "absent"},
            "timeout_seconds": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    options: dict[str, Any] = module.params
    removal = Removal(options["name"])
    with reported(module):
        wait.result(
            lambda: removal.attempt(kube_api.local_admin(), check_mode=module.check_mode),
            options["timeout_seconds"],
            PAUSE_SECONDS,
            done=lambda _result: True,
            # The API server does not answer for a moment, or there was another change at the same time.
            repeats=lambda error: error.status in (0, 409, 429) or error.status >= 500,
        )
        if removal.has_finalizers and not module.check_mode:
            wait_for_finalizers(options["name"], options["timeout_seconds"])
    diffs = list(removal.diffs.values())
    module.exit_json(changed=bool(diffs), node=removal.node, diff=diffs)


if __name__ == "__main__":
    main()
