#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pki_export
short_description: Encrypt the certificates and keys that control planes share
version_added: 0.1.0
description:
  - Run it on a control plane. It reads the files that a new control plane needs. These are the CAs of the cluster, the
    front proxy and etcd, and the key pair for service accounts. With external etcd, it reads the client's files instead
    of etcd's CA.
  - Checks that each key belongs to its certificate, and encrypts the files for each receiver. The controller passes
    them on, and cannot read them.
  - Changes nothing.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
  - kubeadm.ha._shared_files
attributes:
  idempotent:
    support: partial
    details: Nothing changes, but the encrypted files are different each time.
options:
  receivers:
    description:
      - The public key from M(kubeadm.ha.pki_import) for each host. Hosts without one get nothing.
    type: dict
    default: {}
seealso:
  - module: kubeadm.ha.pki_import
"""

EXAMPLES = r"""
- name: Encrypt the shared certificates for two hosts
  kubeadm.ha.pki_export:
    receivers:
      cp2: "{{ hostvars.cp2.request.public_key }}"
      cp3: "{{ hostvars.cp3.request.public_key }}"
  register: sealed
"""

RETURN = r"""
envelopes:
  description: The encrypted files for each host, in the age format.
  returned: success, empty in check mode
  type: dict
ca_hash:
  description: The public key hash of the copied CA.
  returned: when this host has one
  type: str
fingerprints:
  description: A hash for each path. For a private key, it is the hash of the public key.
  returned: success
  type: dict
"""

import datetime

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_each
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing


def export(module: AnsibleModule) -> dict[str, object]:
    """Encrypt the files for each receiver.

    Raises:
        Refusal: files are missing or damaged.
        ValueError: the public key of a receiver is not valid.
    """
    pairs = pki.shared_pairs(module.params["etcd_client"], next_ca=module.params["next_ca"])
    contents = read_each(pki.paths(pairs))
    if module.check_mode and not contents:
        return {"envelopes": {}, "ca_hash": None, "fingerprints": {}}  # the cluster does not exist yet
    found = pki.judge(pairs, contents, datetime.datetime.now(datetime.timezone.utc))
    problems: list[Problem] = found.problems + pki.missing(pairs, contents)
    refuse(problems)
    ca_hash = found.public_keys[pairs[0].public]
    texts = {path: str(content) for path, content in contents.items()}
    envelopes = {
        host: sealing.seal(texts, key, pki.purpose(host, ca_hash, pairs))
        for host, key in module.params["receivers"].items()
        if key and not module.check_mode
    }
    return {"envelopes": envelopes, "ca_hash": ca_hash, "fingerprints": found.fingerprints}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "receivers": {"type": "dict", "default": {}},
            **pki.ARGUMENT_SPEC,
        },
        supports_check_mode=True,
    )
    require_cryptography(module, age.IMPORT_ERROR)
    with reported(module):
        result = export(module)
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
