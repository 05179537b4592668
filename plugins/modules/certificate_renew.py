#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: certificate_renew
short_description: Renew certificates with kubeadm
version_added: 1.0.0
description:
  - Runs C(kubeadm certs renew) for each certificate and kubeconfig on this host that expires soon or has expired. It
    needs the key of the CA on this host, and no API server.
  - Only replaces files. M(kubeadm.ha.static_pod_restart) restarts the programs that read them.
  - Names and key usages are those of the former certificate. Key algorithm and validity period are those of the
    cluster's configuration. If no API server answers, they are kubeadm's defaults.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  days:
    description:
      - Renew certificates that expire within this many days. Those with a short life are renewed when a third of it is
        left.
    type: int
    default: 30
  files:
    description: Renew exactly these certificates and kubeconfigs, whenever they expire.
    type: list
    elements: path
seealso:
  - module: kubeadm.ha.certificate_info
  - module: kubeadm.ha.static_pod_restart
  - module: kubeadm.ha.kubelet_certificate
"""

EXAMPLES = r"""
- name: Renew certificates that expire within two months
  kubeadm.ha.certificate_renew:
    days: 60
"""

RETURN = r"""
renewed:
  description: The files with renewed certificates. In check mode, those that would be renewed.
  returned: success
  type: list
  elements: str
  sample: [/etc/kubernetes/pki/apiserver.crt, /etc/kubernetes/admin.conf]
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import signing
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import certificates
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "days": {"type": "int", "default": expiry.DAYS},
            "files": {"type": "list", "elements": "path"},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode) as lock:
        files = module.params["files"]
        due = certificates.due(module.params["days"]) if files is None else certificates.find()
        due = [one for one in due if files is None or one.path in files]
        names = expiry.renewable_here(due, certificates.authority_keys())
        if names and not module.check_mode:
            signing.renew(Kubeadm(module, lock), names)
    diff = {"before": "", "after": "".join(f"kubeadm certs renew {name}\n" for name in names.values())}
    module.exit_json(changed=bool(names), renewed=[*names], diff=diff)


if __name__ == "__main__":
    main()
