#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: certificate_issue
short_description: Sign requests for etcd certificates on the host with its CA
version_added: 0.1.0
description:
  - Signs the requests that M(kubeadm.ha.certificate_request) has returned on other hosts. The key of etcd's CA stays on
    this host.
  - O(hosts) defines the names and addresses in the certificates. The module signs nothing and fails if a request has
    other content, no valid signature or another host's key. The same applies to two hosts with the same name or
    address.
  - Fails if the CA has expired, or if its key is missing or belongs to another CA.
  - Changes nothing on this host.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._certificates
  - kubeadm.ha._certificates.profiles
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
attributes:
  idempotent:
    support: partial
    details: Nothing changes, but each certificate is a new one.
options:
  hosts:
    description:
      - By host, its C(node_name) and C(address). See the options of M(kubeadm.ha.certificate_request). Other keys are
        ignored.
      - Take the values from the inventory or the plan. Do not use values that the hosts return.
    type: dict
    default: {}
  local:
    description: By host, its value of O(kubeadm.ha.certificate_request#module:local).
    type: dict
    default: {}
  requests:
    description:
      - By host, the value of RV(kubeadm.ha.certificate_request#module:requests).
    type: dict
    default: {}
seealso:
  - module: kubeadm.ha.certificate_request
  - module: kubeadm.ha.etcd_authority
"""

EXAMPLES = r"""
- name: Sign the requests of two hosts
  kubeadm.ha.certificate_issue:
    version: 1.36.2
    hosts:
      etcd2: {node_name: etcd2, address: 192.0.2.22}
      etcd3: {node_name: etcd3, address: 192.0.2.23}
    requests:
      etcd2: "{{ hostvars.etcd2.request.requests }}"
      etcd3: "{{ hostvars.etcd3.request.requests }}"
  register: issued
"""

RETURN = r"""
certificates:
  description: By host and profile, the certificate (PEM).
  returned: success, empty in check mode
  type: dict
ca:
  description: The certificate of etcd's CA (PEM).
  returned: success, empty in check mode if there is none
  type: str
ca_hash:
  description: Its public key hash.
  returned: success, empty in check mode if there is none
  type: str
"""

import datetime

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_each
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import authority as certificate_authority
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import certificates
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import requests as certificate_requests
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.profiles import (
    ARGUMENT_SPEC,
    PROFILES_SPEC,
    Host,
    authority_pair,
)


def issue(module: AnsibleModule) -> dict[str, object]:
    """Sign the requests.

    Raises:
        Refusal: the CA cannot sign, or a request is not valid.
    """
    options, pair = module.params, authority_pair(module.params["directory"])
    contents = read_each(pair.paths)
    if module.check_mode:
        content = contents.get(pair.public, "")
        ca = content if isinstance(content, str) else ""
        return {"certificates": {}, "ca": ca, "ca_hash": certificate_requests.ca_hash(pair.public, contents)}
    now = datetime.datetime.now(datetime.timezone.utc)
    authority = certificate_authority.load_authority(pair, contents, now)
    certificates = certificate_authority.issue_all(
        authority,
        {host: asked or {} for host, asked in options["requests"].items()},
        {
            host: Host.from_options({**described, "local": options["local"].get(host)})
            for host, described in options["hosts"].items()
            if isinstance(described, dict)
        },
        options["profiles"],
        versions.parse(options["version"]),
        now,
    )
    ca_hash = authority.certificate.identity.public_key_hash
    return {"certificates": certificates, "ca": authority.pem, "ca_hash": ca_hash}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **ARGUMENT_SPEC,
            **PROFILES_SPEC,
            "hosts": {"type": "dict", "default": {}},
            "local": {"type": "dict", "default": {}},
            "requests": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    require_cryptography(module, certificates.IMPORT_ERROR)
    with reported(module):
        result = issue(module)
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
