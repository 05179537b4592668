#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_ca
short_description: Replace the cluster's CA on a node
version_added: 1.0.0
description:
  - With O(state=next), creates another CA on a control plane, in C(/etc/kubernetes/pki/next). The cluster does not use
    it yet.
  - With O(state=present), writes O(ca) to C(ca.crt) and to the kubeconfigs in C(/etc/kubernetes), and restarts the
    kubelet. Pods continue to run. M(kubeadm.ha.static_pod_restart) restarts the control plane.
  - On a control plane, it also installs the key of the first CA. While C(ca.crt) has several CAs, the controller
    manager signs with C(ca-signing.crt), because it accepts only one.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  state:
    description: Whether to create the next CA, or to use these CAs.
    type: str
    choices: [next, present]
    default: present
  ca:
    description:
      - The CAs that this node trusts, PEM. The first one signs certificates. Repeated ones are left out.
      - Required with O(state=present).
    type: str
seealso:
  - module: kubeadm.ha.cluster_ca_published
  - module: kubeadm.ha.certificate_renew
"""

EXAMPLES = r"""
- name: Create another CA
  kubeadm.ha.cluster_ca:
    state: next
  register: next

- name: Trust it, too
  kubeadm.ha.cluster_ca:
    ca: "{{ lookup('ansible.builtin.file', 'ca.crt') ~ '\n' ~ next.ca }}"
"""

RETURN = r"""
ca:
  description: With O(state=next), the certificate of the next CA. Otherwise, the CAs that this node trusts. PEM.
  returned: success
  type: str
files:
  description: The files that were written. In check mode, those that would be.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import cluster_ca
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers, stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509


def create(module: AnsibleModule, lock: int | None) -> dict[str, Any]:
    """Create the next CA if this host has none."""
    missing = not cluster_ca.next_ca()
    if missing and not module.check_mode:
        cluster_ca.create(Kubeadm(module, lock))
    return {"ca": cluster_ca.next_ca(), "files": [*pki.NEXT_CA.paths] if missing else []}


def use(module: AnsibleModule) -> dict[str, Any]:
    """Trust these CAs, and sign with the first one."""
    ca = "".join({one.public_key_hash: one.pem for one in x509.parse_all(module.params["ca"])}.values())
    files = {path: text for path, text in cluster_ca.wanted(ca).items() if text != read_text(path)}
    if not module.check_mode:
        cluster_ca.write(files)
        if {constants.CLUSTER_CA, constants.KUBELET_CONF} & {*files}:
            stopped_pods.restart_kubelet(api_servers.own_name(), module.run_command)
        cluster_ca.tidy(ca)
    return {"ca": ca, "files": [*files]}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["next", "present"], "default": "present"},
            "ca": {"type": "str"},
        },
        required_if=[["state", "present", ["ca"]]],
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode) as lock:
        result = create(module, lock) if module.params["state"] == "next" else use(module)
    diff = {"before": "", "after": "".join(f"{path} written\n" for path in result["files"])}
    module.exit_json(changed=bool(result["files"]), diff=diff, **result)


if __name__ == "__main__":
    main()
