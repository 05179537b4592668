#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_config
short_description: Write a configuration file for kubeadm
version_added: 0.1.0
deprecated:
  removed_in: 99.0.0
  why: The collection no longer uses it. Ansible requires a version here, but no removal is planned.
  alternative: M(kubeadm.ha.kubeadm_init) and M(kubeadm.ha.kubeadm_join) need no file.
description:
  - Converts a configuration with the fields of C(kubeadm.k8s.io/v1beta4) for a version of kubeadm.
  - Refuses unknown fields and wrong values. For O(kind=reset) and O(kind=upgrade), only kubeadm checks them.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  kind:
    description: The command of kubeadm. V(reset) and V(upgrade) need kubeadm 1.31.
    type: str
    choices: [init, join, reset, upgrade]
    default: init
  version:
    description: The version of kubeadm. The default is that on the host.
    type: str
  path:
    description: Where to write the file, with mode 0600. By default, none is written.
    type: path
  cluster:
    description: The ClusterConfiguration.
    type: dict
    default: {}
  node:
    description: The configuration of the command. Set C(no_log) on the task if it has tokens or keys.
    type: dict
    default: {}
  kubelet:
    description: The KubeletConfiguration.
    type: dict
    default: {}
  kube_proxy:
    description: The KubeProxyConfiguration.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Write a configuration for kubeadm
  kubeadm.ha.kubeadm_config:
    cluster:
      kubernetesVersion: v1.34.3
      controlPlaneEndpoint: 192.0.2.10:6443
    path: /root/kubeadm.yaml
"""

RETURN = r"""
api_version:
  description: The API of the file.
  returned: success
  type: str
  sample: kubeadm.k8s.io/v1beta4
content:
  description: The text of the file, without tokens and keys.
  returned: success
  type: str
arguments:
  description: The settings that this kubeadm accepts only as arguments.
  returned: success
  type: list
  elements: str
"""

from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import old_names, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference, file_change
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, flags


def render(options: Mapping[str, Any], kubeadm: versions.Version) -> list[config.Document]:
    """Return the documents for this command of kubeadm.

    Raises:
        Refusal: this kubeadm would not accept them.
    """
    kind, node = options["kind"], dict(options["node"])
    if kind == "init":
        return config.render_init(config.Description.from_options(options), kubeadm)
    if kind == "join":
        return config.render_join(config.Description(node=node), kubeadm)
    if versions.config_api(kubeadm) != "v1beta4":
        action = "Use the arguments of the command."
        raise Refusal([Problem("", f"kind {kind}", f"kubeadm {kubeadm}", "at least 1.31", action, "InvalidVariable")])
    if node.get("criSocket"):
        node["criSocket"] = versions.cri_socket(node["criSocket"], kubeadm)
    return [{**node, "apiVersion": "kubeadm.k8s.io/v1beta4", "kind": f"{kind.title()}Configuration"}]


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **config.ARGUMENT_SPEC,
            "kind": {"type": "str", "choices": ["init", "join", "reset", "upgrade"], "default": "init"},
            "version": {"type": "str"},
            "path": {"type": "path"},
        },
        supports_check_mode=True,
    )
    module.warn(old_names.warning("module kubeadm_config", "kubeadm.ha.kubeadm_init or kubeadm.ha.kubeadm_join"))
    options = module.params
    module.no_log_values.update(config.secrets([options["node"]]))
    with reported(module):
        kubeadm = versions.parse(options["version"]) if options["version"] else Kubeadm(module).version
        content = config.dump(render(options, kubeadm))
        changes = list(file_change(options["path"], content, 0o600)) if options["path"] else []
        if not module.check_mode:
            for change in changes:
                change.apply()
    module.exit_json(
        changed=bool(changes),
        api_version=f"kubeadm.k8s.io/{versions.config_api(kubeadm)}",
        content=content,
        arguments=[
            *config.arguments(options["node"], kubeadm),
            *flags(skip_phases=options["node"].get("skipPhases") or ()),
        ],
        # The former file can have other tokens, which Ansible would not hide.
        diff=[difference(change.subject, change.before and "another file", content) for change in changes],
    )


if __name__ == "__main__":
    main()
