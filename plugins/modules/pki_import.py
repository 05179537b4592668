#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pki_import
short_description: Receive the certificates and keys that control planes share
version_added: 0.1.0
description:
  - With O(state=requested), creates a key pair for one transfer, and returns the public key. The private key is in
    memory on this host (C(/run), for root only). It stays until it is used, or until the next request replaces it.
  - With O(state=present), decrypts the files that M(kubeadm.ha.pki_export) encrypted for this key, and writes them.
    Before that, it checks that each key belongs to its certificate, and that the CA is the expected one.
  - If there is a file of another cluster, nothing is written.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
  - kubeadm.ha._shared_files
options:
  state:
    description: Whether to create the key pair, or to write the files.
    type: str
    choices: [requested, present]
    default: present
  host:
    description: The name of this host among the O(kubeadm.ha.pki_export#module:receivers).
    type: str
    required: true
  envelope:
    description: The encrypted files for this host. Required with O(state=present), except in check mode.
    type: str
  ca_hash:
    description: The public key hash of the copied CA. Required with O(envelope).
    type: str
  fingerprints:
    description: The result of M(kubeadm.ha.pki_export). Check mode compares it with the files on this host.
    type: dict
    default: {}
seealso:
  - module: kubeadm.ha.pki_export
"""

EXAMPLES = r"""
- name: Create a key pair
  kubeadm.ha.pki_import:
    state: requested
    host: cp2
  register: request

- name: Write the files that pki_export encrypted on another control plane
  kubeadm.ha.pki_import:
    host: cp2
    envelope: "{{ sealed.envelopes.cp2 }}"
    ca_hash: "{{ sealed.ca_hash }}"
"""

RETURN = r"""
public_key:
  description: The public key for M(kubeadm.ha.pki_export). Empty in check mode.
  returned: with O(state=requested)
  type: str
files:
  description: The files that were written. In check mode, those that would be.
  returned: with O(state=present)
  type: list
  elements: str
"""

import datetime
import os
import stat
from collections.abc import Mapping

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_each, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing

# With systemd, /run is in memory.
RECEIVER_KEY = "/run/kubeadm-ha-receiver.key"


def check_received(pairs: tuple[pki.Pair, ...], texts: Mapping[str, str], ca_hash: str) -> pki.Findings:
    """Check the files from the other control plane.

    Raises:
        Refusal: files are missing or damaged, or belong to another cluster.
    """
    get = pki.judge(pairs, texts, datetime.datetime.now(datetime.timezone.utc))
    problems = get.problems + pki.missing(pairs, texts)
    authority = pairs[0].public
    if get.public_keys.get(authority, ca_hash) != ca_hash:
        found, action = str(get.public_keys[authority]), "Compare this file on all control planes."
        problems.append(Problem("", authority, found, ca_hash, action, "ForeignCluster"))
    refuse(problems)
    return get


def differing(pairs: tuple[pki.Pair, ...], have: Mapping[str, str], get: Mapping[str, str]) -> list[str]:
    """The files to write: those with other contents, and those with too many permissions."""
    return [
        path
        for path in pki.paths(pairs)
        if path not in have
        or have[path] != get.get(path, have[path])
        or stat.S_IMODE(os.stat(path).st_mode) & ~pki.mode(pairs, path)
    ]


def shown(
    pairs: tuple[pki.Pair, ...], paths: list[str], have: Mapping[str, str], get: Mapping[str, str]
) -> dict[str, str]:
    """The diff: names, modes and hashes."""

    def lines(fingerprints: Mapping[str, str], otherwise: str) -> str:
        return "".join(
            f"{path} {pki.mode(pairs, path):04o} {fingerprints.get(path, otherwise)}\n"
            for path in paths
            if otherwise or path in fingerprints
        )

    return difference(pki.FOLDER, lines(have, ""), lines(get, "(to come)"))


def receive(module: AnsibleModule) -> dict[str, object]:
    """Decrypt and write the files. In check mode, only compare them.

    Raises:
        Refusal: the files do not belong on this host.
        ValueError: they cannot be decrypted.
    """
    options = module.params
    pairs = pki.shared_pairs(options["etcd_client"], next_ca=options["next_ca"])
    texts: dict[str, str] = {}
    get = pki.Findings(fingerprints=options["fingerprints"])
    if not module.check_mode:
        if not (options["envelope"] and options["ca_hash"]):
            raise ValueError("envelope and ca_hash: found none, expected the result of pki_export [MissingVariable].")
        private = sealing.take(RECEIVER_KEY)
        texts = sealing.unseal(options["envelope"], private, pki.purpose(options["host"], options["ca_hash"], pairs))
        get = check_received(pairs, texts, options["ca_hash"])
    contents = read_each(pki.paths(pairs))
    have = pki.judge(pairs, contents, datetime.datetime.now(datetime.timezone.utc))
    refuse(pki.foreign(have, get))
    paths = differing(pairs, have.fingerprints, get.fingerprints)
    if not module.check_mode:
        for path in paths:
            write_atomic(path, texts[path].encode(), pki.mode(pairs, path))
    result: dict[str, object] = {"changed": bool(paths), "files": paths}
    if paths:
        result["diff"] = shown(pairs, paths, have.fingerprints, get.fingerprints)
    return result


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["requested", "present"], "default": "present"},
            "host": {"type": "str", "required": True},
            # Ciphertext, and too much of it for a log.
            "envelope": {"type": "str", "no_log": True},
            "ca_hash": {"type": "str"},
            "fingerprints": {"type": "dict", "default": {}},
            **pki.ARGUMENT_SPEC,
        },
        supports_check_mode=True,
    )
    require_cryptography(module, age.IMPORT_ERROR)
    with reported(module):
        if module.params["state"] == "requested":
            module.exit_json(changed=False, public_key="" if module.check_mode else sealing.request(RECEIVER_KEY))
        with alone(module.check_mode):
            result = receive(module)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
