#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: helm_release
short_description: Install, upgrade or uninstall a release of Helm
version_added: 1.1.0
description:
  - Runs Helm 4 on a control plane, and waits until the objects of the release are ready. It stops early if a new
    pod of the release can never start.
  - Changes nothing if the last revision is deployed, and has O(digest).
  - Applies the namespace and the chart's folder C(crds) first. Helm itself never upgrades these definitions.
  - Without O(adopt), it keeps a definition that has another owner and content, and warns of it.
  - Marks an interrupted revision as failed, and upgrades the release. It first waits for a Helm that may still run.
  - Refuses to uninstall a pod network.
  - A diff names the objects and fields that change, and shows no values.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  name:
    description: The name of the release.
    type: str
    required: true
  namespace:
    description: Its namespace.
    type: str
    default: default
  planned:
    description:
      - Only for C(site.yml), a step of its plan. The module then takes all other options from the inventory,
        and copies Helm and the chart from the controller.
    type: dict
  state:
    description: Whether the release exists.
    type: str
    choices: [present, absent]
    default: present
  helm:
    description: The program on this host.
    type: path
    default: helm
  chart:
    description: The chart's archive on this host.
    type: path
  packed_values:
    description: The values, as a JSON object in base64. Use pipelining, or Ansible writes them to a temporary file.
    type: str
  packed_text:
    version_added: 1.1.0
    description:
      - YAML documents in base64, which Helm reads and merges instead of O(packed_values).
      - O(packed_values) then only says which secrets to hide.
    type: str
  digest:
    description: A text that changes with the chart and the values. The default is a digest of both.
    type: str
  namespace_labels:
    description: Labels for the namespace.
    type: dict
    default: {}
  adopt:
    description: Whether to take over existing objects, and to overwrite fields that other programs have changed.
    type: bool
    default: false
  force:
    version_added: 1.1.0
    description:
      - Whether to upgrade a release that has this O(digest) already. This creates its deleted objects again.
      - With O(state=absent), whether to uninstall a pod network, too.
    type: bool
    default: false
  skip_crds:
    version_added: 1.1.0
    description: Whether to leave out the chart's folder C(crds).
    type: bool
    default: false
  wait:
    version_added: 1.1.0
    description: Whether to wait until the objects are ready. Helm always waits for hooks.
    type: bool
    default: true
  timeout_seconds:
    description: How long to wait for the objects.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Install a chart that is on this host
  kubeadm.ha.helm_release:
    name: web
    chart: /srv/web-1.0.0.tgz
    packed_values: "{{ {'replicas': 2} | to_json | b64encode }}"
"""

RETURN = r"""
action:
  description: What the module did, or in check mode would do. Empty if nothing.
  returned: success
  type: str
  sample: upgraded
"""

import base64
import json
from functools import partial

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, reported
from ansible_collections.kubeadm.ha.plugins.module_utils._helm import change, releases
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import awaited_pods, blocked_release
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "namespace": {"type": "str", "default": "default"},
            "planned": {"type": "dict"},
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
            "helm": {"type": "path", "default": "helm"},
            "chart": {"type": "path"},
            "packed_values": {"type": "str", "no_log": True},
            "packed_text": {"type": "str", "no_log": True},
            "digest": {"type": "str"},
            "namespace_labels": {"type": "dict", "default": {}},
            "adopt": {"type": "bool", "default": False},
            "force": {"type": "bool", "default": False},
            "skip_crds": {"type": "bool", "default": False},
            "wait": {"type": "bool", "default": True},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        required_if=[("state", "present", ["chart"])],
        supports_check_mode=True,
    )
    options = module.params
    try:
        values = json.loads(base64.b64decode(options["packed_values"])) if options["packed_values"] else {}
    except ValueError:
        fail(
            module,
            "packed_values: found another value, expected a JSON object in base64 [InvalidVariable]. Correct it.",
        )
    with reported(module), alone(module.check_mode, path=change.LOCK) as lock:
        if options["state"] == "present" and not options["digest"]:
            options["digest"] = releases.digest(module.sha256(options["chart"]), options["packed_text"] or values)
        api = kube_api.local_admin()
        watch = blocked_release.Watch(api, options["namespace"], options["name"])
        release = change.Change(module, api, values, lock, watch.is_blocked)
        try:
            action = release.make()
        except change.WaitFailed as failure:
            release_pods = partial(awaited_pods.of_namespace, namespace=options["namespace"])
            fail(
                module,
                awaited_pods.explain(
                    failure.problems, release_pods, awaited_pods.of_system, hide=release.without_values
                ),
            )
    module.exit_json(changed=bool(action), action=action, diff=release.diffs)


if __name__ == "__main__":
    main()
