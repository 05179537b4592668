#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_proxy_settings
short_description: Restart kube-proxy with another configuration
version_added: 1.0.0
description:
  - Updates the configuration in kube-proxy's ConfigMap, and lets Kubernetes replace the pods, one node after the other.
    The rules of kube-proxy stay meanwhile.
  - Waits until the new pods are Ready on all Ready nodes. If one of them is not, restores the old configuration, and
    fails. Then no other node gets the new one.
  - Sets C(minReadySeconds) of the DaemonSet to 5, so that a pod that exits at once does not count as Ready.
  - Uses the API server of this control plane.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  configuration:
    description: The complete KubeProxyConfiguration as YAML.
    type: str
    required: true
  timeout_seconds:
    description: How long to wait for the next pod.
    type: int
    default: 60
seealso:
  - module: kubeadm.ha.kubelet_settings
"""

EXAMPLES = r"""
- name: Apply a changed configuration
  kubeadm.ha.kube_proxy_settings:
    configuration: "{{ lookup('ansible.builtin.file', 'kube-proxy.yaml') }}"
"""

RETURN = r"""
changed_objects:
  description: Kind and name of the objects that the module changed, or in check mode would change.
  returned: success
  type: list
  elements: str
  sample: [ConfigMap kube-proxy, DaemonSet kube-proxy]
"""

import hashlib
import time

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document, RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import apply as kube_objects
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.components import SETTINGS_DIGEST, settings_digest

CONFIG_MAP = f"{constants.CONFIG_MAPS}/kube-proxy"
PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dkube-proxy"
# kube-proxy has no readiness probe. With settings that it rejects, its pod is Ready until the kubelet sees it exit.
STEADY_SECONDS = 5


def objects(configuration: str, digest: str) -> list[Document]:
    """The parts of kube-proxy's ConfigMap and DaemonSet that change.

    Kubernetes replaces the pods if their annotation changes. While it differs from that of the ConfigMap, an
    interrupted run has to continue.
    """
    names = {"name": "kube-proxy", "namespace": "kube-system"}
    digests = {"annotations": {SETTINGS_DIGEST: digest} if digest else {}}
    return [
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {**names, **digests},
            "data": {"config.conf": configuration},
        },
        {
            "apiVersion": "apps/v1",
            "kind": "DaemonSet",
            "metadata": names,
            "spec": {"minReadySeconds": STEADY_SECONDS, "template": {"metadata": digests}},
        },
    ]


def digest_of(configuration: str, config_map: Document) -> str:
    """A change of the mode keeps the annotation, so that it can be that of an earlier configuration."""
    digest, present = hashlib.sha256(configuration.encode()).hexdigest()[:12], settings_digest(config_map)
    if config_map["data"]["config.conf"] == configuration:
        return present if present.startswith(digest) else digest
    return f"{digest}-again" if digest == present else digest


def waiting(nodes: list[Document], pods: list[Document], digest: str) -> list[str]:
    """The Ready nodes without a Ready pod that has this digest."""
    ready = {
        node["metadata"]["name"]
        for node in nodes
        if kube_api.describe_node(node)["ready"]
        and node["metadata"].get("labels", {}).get("kubernetes.io/os", "linux") == "linux"  # as in the DaemonSet
    }
    return sorted(
        ready
        - {
            pod["spec"].get("nodeName")
            for pod in pods
            if settings_digest(pod) == digest and "deletionTimestamp" not in pod["metadata"] and kube_api.is_ready(pod)
        }
    )


def left_after(api: kube_api.KubeApi, digest: str, seconds: float) -> list[str]:
    """Wait until all nodes have their new pod; return those that have none while nothing changed for this time."""
    left: list[str] = []
    deadline, steady = time.monotonic() + seconds, 0
    while time.monotonic() < deadline:
        try:
            found = waiting(api.get("/api/v1/nodes")["items"], api.get(PODS)["items"], digest)
        except RequestFailed:
            found = left
        else:
            steady = 0 if found else steady + 1
            if steady > STEADY_SECONDS:
                return []
        if found != left:
            left, deadline = found, time.monotonic() + seconds
        time.sleep(1)
    return left


def keep(api: kube_api.KubeApi, wanted: list[Document], *, check_mode: bool) -> kube_objects.Objects:
    """Apply these objects.

    Raises:
        RequestFailed: the API server refuses them, or does not answer.
    """
    cluster = kube_objects.Objects(api, wanted, check_mode=check_mode)
    cluster.keep()
    if cluster.refused:
        raise RequestFailed("\n".join(cluster.refused))
    return cluster


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "configuration": {"type": "str", "required": True},
            "timeout_seconds": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    text, seconds = module.params["configuration"], module.params["timeout_seconds"]
    with reported(module):
        api = kube_api.local_admin()
        before = api.get(CONFIG_MAP)
        digest = digest_of(text, before)
        cluster = keep(api, objects(text, digest), check_mode=module.check_mode)
        left = left_after(api, digest, seconds) if cluster.changed and not module.check_mode else []
        if left:
            keep(api, objects(before["data"]["config.conf"], settings_digest(before)), check_mode=False)
            raise Refusal([rejected(left, seconds)])
    module.exit_json(changed=bool(cluster.changed), changed_objects=cluster.changed, diff=cluster.diffs)


def rejected(nodes: list[str], seconds: float) -> Problem:
    return Problem(
        host=CLUSTER,
        subject="kube-proxy",
        found=f"no Ready pod with the changed settings on {some(nodes)} after {seconds} s",
        expected="one on each Ready node",
        action="The run has restored the old configuration. See the events and logs of these pods, correct the "
        "settings, and run the same command again.",
        code="SettingsRejected",
    )


if __name__ == "__main__":
    main()
