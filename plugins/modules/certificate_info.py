#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: certificate_info
short_description: List the certificates of a host with their expiry dates
version_added: 1.0.0
description:
  - Reads the certificate files of kubeadm, the kubelet and etcd. Also reads the certificates that the servers of this
    host present.
  - Changes nothing and returns no secret.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
seealso:
  - module: kubeadm.ha.certificate_renew
"""

EXAMPLES = r"""
- name: List the certificates of this host
  kubeadm.ha.certificate_info:
  register: found
"""

RETURN = r"""
certificates:
  description: The certificates in files, soonest expiry first. Each has C(path), C(begins) and C(ends) (UTC).
  returned: success
  type: list
  elements: dict
  sample:
    - path: /etc/kubernetes/pki/apiserver.crt
      begins: "2026-01-12T09:30:00Z"
      ends: "2027-01-12T09:30:00Z"
served:
  description: The certificates that servers present, likewise. Their C(path) is C(port) and the port's number.
  returned: success
  type: list
  elements: dict
authority_keys:
  description: The private keys of CAs on this host.
  returned: success
  type: list
  elements: str
  sample: [/etc/kubernetes/pki/ca.key]
outdated_pods:
  description: Static pods that started before the last change of a certificate that they read.
  returned: success
  type: list
  elements: str
member:
  description: The C(name) and the C(address) of the etcd member in this host's manifest. Empty if there is none.
  returned: success
  type: dict
cluster_ca:
  description:
    - The CAs in C(ca.crt) (C(ca)) and the one that will replace it (C(next)), PEM. They are empty on other hosts.
    - The hashes of the CAs in other files (C(trusted)), by path. The key identifiers of the CAs that signed
      certificates (C(signers)), by path.
    - The name of this C(node). From its own API server, the cluster's C(nodes), and the CAs in C(cluster-info)
      (C(published)).
  returned: success
  type: dict
self_hosted:
  description: Whether the host shows that the control plane is self-hosted; see M(kubeadm.ha.self_hosting).
  returned: success
  type: bool
  version_added: 1.1.0
node:
  description: The name of the host's node. Empty if the kubelet has no certificate.
  returned: success
  type: str
  version_added: 1.1.0
now:
  description: The time on this host's clock (UTC).
  returned: success
  type: str
"""

import datetime
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import cluster_ca, pod_restart
from ansible_collections.kubeadm.ha.plugins.module_utils._node import certificates, own_node, self_hosted, static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry


def member() -> dict[str, str]:
    """Name and address of this host's etcd member, which its certificates contain."""
    flags = static_pods.flags_of(read_text(constants.ETCD_MANIFEST) or "")
    address = urlsplit(flags.get("initial-advertise-peer-urls", "").partition(",")[0]).hostname
    return {"name": flags["name"], "address": address} if address and "name" in flags else {}


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    with reported(module):
        module.exit_json(
            changed=False,
            certificates=[one.as_dict() for one in certificates.find()],
            served=[one.as_dict() for one in certificates.served()],
            authority_keys=certificates.authority_keys(),
            outdated_pods=pod_restart.outdated(),
            node=own_node.identity() or "",
            member=member(),
            cluster_ca=cluster_ca.look(),
            self_hosted=self_hosted.found(),
            now=datetime.datetime.now(datetime.timezone.utc).strftime(expiry.TIME),
        )


if __name__ == "__main__":
    main()
