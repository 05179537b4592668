#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: certificate_request
short_description: Request and install certificates for etcd
version_added: 0.1.0
description:
  - With O(state=requested), returns a request for each certificate that this host needs. These are missing, damaged and
    expired certificates, and those of another CA or without a required name. Missing keys are created.
  - With O(state=present), installs the certificates that M(kubeadm.ha.certificate_issue) has signed. Checks before that
    each certificate has the requested content, the key of this host and the signature of the CA.
  - Valid certificates are not replaced. If this host has another CA than O(ca), the module fails.
  - Keys never leave the host. After an interruption, the next request uses the same key.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._certificates
  - kubeadm.ha._certificates.host
  - kubeadm.ha._certificates.profiles
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  state:
    description: Whether to request certificates, or to install them.
    type: str
    choices: [requested, present]
    default: present
  ca:
    description:
      - The certificate of etcd's CA, PEM. Required with O(state=present), except in check mode.
      - With O(state=requested), the certificates of this host are checked with it. The default is the CA on this host.
    type: str
  certificates:
    description: The issued certificates by profile, PEM.
    type: dict
    default: {}
  renew_days:
    description: Also renew certificates that expire within this many days.
    type: int
    version_added: 1.0.0
    default: 0
seealso:
  - module: kubeadm.ha.certificate_issue
  - module: kubeadm.ha.etcd_authority
"""

EXAMPLES = r"""
- name: Request the certificates of an etcd member
  kubeadm.ha.certificate_request:
    state: requested
    version: 1.36.2
    node_name: etcd2
    address: 192.0.2.22
  register: request

- name: Install the certificates that certificate_issue has signed
  kubeadm.ha.certificate_request:
    version: 1.36.2
    node_name: etcd2
    address: 192.0.2.22
    ca: "{{ issued.ca }}"
    certificates: "{{ issued.certificates.etcd2 }}"
"""

RETURN = r"""
reasons:
  description: By profile, why a new certificate is needed. Valid certificates are left out.
  returned: success
  type: dict
  sample: {etcd-server: no certificate}
requests:
  description: By profile, the request (PKCS #10, PEM). Empty in check mode.
  returned: with O(state=requested)
  type: dict
public_keys:
  description: By profile, the public key hash of each key on this host.
  returned: success
  type: dict
  sample: {etcd-server: "sha256:..."}
ca_hash:
  description: Public key hash of etcd's CA on this host, or empty.
  returned: success
  type: str
files:
  description: The written files. In check mode, the files that would be written.
  returned: success
  type: list
  elements: str
"""

import datetime
import os
import stat
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_each, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import certificates
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import requests as certificate_requests
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import Pair
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.profiles import (
    ARGUMENT_SPEC,
    HOST_SPEC,
    PROFILES,
    PROFILES_SPEC,
    Claims,
    Host,
    authority_pair,
    check_host,
    claims_of,
)

Contents = Mapping[str, "str | OSError"]


@dataclass(frozen=True)
class Part:
    """One certificate of this host, with its wanted content and its state."""

    name: str
    pair: Pair
    wanted: Claims
    look: certificate_requests.Look


@dataclass(frozen=True)
class File:
    """A file to write.

    Attributes:
        text: its content. Empty in check mode if it does not exist yet.
        before: description of the present file.
        after: description of the new file.
    """

    path: str
    mode: int
    text: str
    before: str
    after: str


def observe(options: Mapping[str, Any], now: datetime.datetime) -> tuple[list[Part], Contents]:
    """The state of the certificates, and the content of the files by path.

    Raises:
        Refusal: the host has no valid name or address, or only the user may replace a file.
    """
    version, host = versions.parse(options["version"]), Host.from_options(options)
    profiles = [PROFILES[name] for name in dict.fromkeys(options["profiles"])]
    problems = check_host("", host, profiles)
    refuse(problems)
    ca_path = authority_pair(options["directory"]).public
    pairs = {profile: profile.pair(options["directory"]) for profile in profiles}
    contents = read_each([ca_path, *(path for pair in pairs.values() for path in pair.paths)])
    parts = []
    ca = certificate_requests.find_ca(options["ca"], ca_path, contents)
    for profile, pair in pairs.items():
        wanted = claims_of(profile, host, version)
        try:
            look = certificate_requests.look(pair, contents, wanted, ca, now, options["renew_days"])
            parts.append(Part(profile.name, pair, wanted, look))
        except Refusal as refusal:
            problems += refusal.problems
    refuse(problems)
    return parts, contents


def request(module: AnsibleModule) -> dict[str, Any]:
    """Create missing keys, and a request for each certificate that is needed.

    Raises:
        Refusal: see ``observe``.
    """
    parts, contents = observe(module.params, datetime.datetime.now(datetime.timezone.utc))
    needed = [part for part in parts if part.look.reason]
    files = [
        File(str(part.pair.private), 0o600, "" if module.check_mode else certificates.new_key(), "", "a new key")
        for part in needed
        if not part.look.key_hash
    ]
    keys = {**contents, **{file.path: file.text for file in files}}
    requests = {
        part.name: certificates.request(str(keys[str(part.pair.private)]), part.wanted)
        for part in needed
        if not module.check_mode
    }
    return {**finish(module, parts, contents, files), "requests": requests}


def install(module: AnsibleModule) -> dict[str, Any]:
    """Check all issued certificates, then write them.

    Raises:
        Refusal: a certificate is missing or not valid.
        ValueError: the CA is missing.
    """
    options, now = module.params, datetime.datetime.now(datetime.timezone.utc)
    if not (options["ca"] or module.check_mode):
        raise ValueError(
            "ca: found no value, expected the certificate of etcd's CA [MissingVariable]. Use the ca that "
            "certificate_issue returns."
        )
    parts, contents = observe(options, now)
    path = authority_pair(options["directory"]).public
    files, problems = [], []
    if certificate_requests.ca_is_needed(options["ca"], path, contents, now):
        files.append(File(path, 0o644, options["ca"] or "", "", "etcd's CA"))
    for part in parts:
        if not part.look.reason:
            continue
        pem = options["certificates"].get(part.name)
        if module.check_mode and not pem:
            files.append(File(part.pair.public, 0o644, "", part.look.description, str(part.wanted)))
            continue
        try:
            description = certificate_requests.check_issued(pem, part.look, options["ca"], part.wanted, now)
            files.append(File(part.pair.public, 0o644, str(pem), part.look.description, description))
        except certificates.Unusable as error:
            expected = f"a certificate for {part.wanted}"
            action = "Repeat the request with state=requested, and sign it with certificate_issue."
            problems.append(Problem("", part.pair.public, str(error), expected, action, "CertificateRequest"))
    refuse(problems)
    return finish(module, parts, contents, files)


def finish(module: AnsibleModule, parts: list[Part], contents: Contents, files: list[File]) -> dict[str, Any]:
    """Write the files, make keys readable by root only, and return the result."""
    written = {file.path for file in files}
    for part in parts:
        path = str(part.pair.private)
        if path in contents and path not in written and stat.S_IMODE(os.stat(path).st_mode) & 0o077:
            files.append(File(path, 0o600, str(contents[path]), "readable by others", "readable by root only"))
    if not module.check_mode:
        for file in files:
            write_atomic(file.path, file.text.encode(), file.mode)
    ca_path = authority_pair(module.params["directory"]).public
    result: dict[str, Any] = {
        "changed": bool(files),
        "files": [file.path for file in files],
        "reasons": {part.name: part.look.reason for part in parts if part.look.reason},
        "ca_hash": certificate_requests.ca_hash(ca_path, read_each([ca_path])),
        "public_keys": public_keys(parts),
    }
    if files:
        before = "".join(f"{file.path} {file.before}\n" for file in files if file.before)
        after = "".join(f"{file.path} {file.mode:04o} {file.after}\n" for file in files)
        result["diff"] = difference(module.params["directory"], before, after)
    return result


def public_keys(parts: list[Part]) -> dict[str, str]:
    """By profile, the public key hashes of the keys on this host."""
    now_here = read_each(str(part.pair.private) for part in parts)
    hashes = {part.name: certificates.key_hash(now_here.get(str(part.pair.private))) for part in parts}
    return {name: found for name, found in hashes.items() if found}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **ARGUMENT_SPEC,
            **HOST_SPEC,
            **PROFILES_SPEC,
            "state": {"type": "str", "choices": ["requested", "present"], "default": "present"},
            "ca": {"type": "str"},
            "certificates": {"type": "dict", "default": {}},
            "renew_days": {"type": "int", "default": 0},
        },
        supports_check_mode=True,
    )
    require_cryptography(module, certificates.IMPORT_ERROR)
    with reported(module), alone(module.check_mode):
        result = request(module) if module.params["state"] == "requested" else install(module)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
