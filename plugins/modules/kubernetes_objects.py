#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubernetes_objects
short_description: Apply objects to the cluster
version_added: 0.1.0
description:
  - Applies objects with server-side apply through the API server of this control plane. Fields that other managers set
    stay.
  - Uses a dry run of the server to find out whether anything changes. It ignores the C(status) of objects.
  - Applies namespaces first, then definitions of custom resources, and waits until the server accepts these resources.
    It continues after an error, and reports all errors at the end.
  - Does not delete objects that you remove from O(objects).
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  objects:
    description: The objects, each with C(apiVersion), C(kind) and C(metadata).
    type: list
    elements: dict
    default: []
  packed_objects:
    description:
      - More objects, as a JSON list in base64. Ansible does not log this value, because manifests are large and can
        have secrets.
    type: str
"""

EXAMPLES = r"""
- name: Create a namespace
  kubeadm.ha.kubernetes_objects:
    objects:
      - apiVersion: v1
        kind: Namespace
        metadata:
          name: monitoring

- name: Apply a manifest
  kubeadm.ha.kubernetes_objects:
    packed_objects: >-
      {{ lookup('ansible.builtin.file', 'monitoring.yml') | from_yaml_all | list | to_json | b64encode }}
"""

RETURN = r"""
changed_objects:
  description: Kind and name of the objects that the module changed, or in check mode would change.
  returned: success
  type: list
  elements: str
"""

import base64
import json

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, reported
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import apply as kube_objects
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "objects": {"type": "list", "elements": "dict", "default": []},
            "packed_objects": {"type": "str", "no_log": True},
        },
        supports_check_mode=True,
    )
    packed = module.params["packed_objects"]
    try:
        wanted = module.params["objects"] + (json.loads(base64.b64decode(packed)) if packed else [])
    except ValueError:
        fail(
            module, "packed_objects: found another value, expected a JSON list in base64 [InvalidVariable]. Correct it."
        )
    if module.check_mode and not kube_api.has_admin():
        # There is no cluster yet. A run creates it before this module, so none of these objects exists.
        module.exit_json(
            changed=True,
            changed_objects=[kube_objects.title(each) for each in wanted],
            diff=[kube_objects.difference(None, each) for each in wanted],
        )
    with reported(module):
        cluster = kube_objects.Objects(kube_api.local_admin(), wanted, check_mode=module.check_mode)
        cluster.keep()
    if cluster.refused:
        fail(module, "\n".join(cluster.refused), changed=bool(cluster.changed), changed_objects=cluster.changed)
    module.exit_json(changed=bool(cluster.changed), changed_objects=cluster.changed, diff=cluster.diffs)


if __name__ == "__main__":
    main()
