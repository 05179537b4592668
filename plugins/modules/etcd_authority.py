#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_authority
short_description: Create etcd's CA on this host
version_added: 0.1.0
description:
  - Runs C(kubeadm init phase certs) to create etcd's CA, and the certificates of this host for etcd and its clients.
    Valid files are not replaced.
  - An existing CA is used. The module fails if this CA has expired, or if its key is missing or belongs to another CA.
  - kubeadm writes to another folder first. The old files stay until all new ones exist, so the module can be
    interrupted.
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
  ca_hashes:
    description:
      - Public key hashes of the CAs on other hosts of this etcd, which M(kubeadm.ha.certificate_request) returns. Empty
        ones are ignored. If other hosts have a CA, no new one is created, and this host must have the same.
    type: list
    elements: str
    default: []
seealso:
  - module: kubeadm.ha.certificate_issue
"""

EXAMPLES = r"""
- name: Create etcd's CA, and the certificates of this host
  kubeadm.ha.etcd_authority:
    version: 1.36.2
    node_name: etcd1
    address: 192.0.2.21
"""

RETURN = r"""
ca_hash:
  description: Public key hash of etcd's CA. Empty in check mode if it does not exist yet.
  returned: success
  type: str
reasons:
  description: By phase of kubeadm, why it was run. In check mode, why it would run.
  returned: success
  type: dict
  sample: {etcd-ca: no certificate}
"""

import datetime
import os
import shutil
from collections.abc import Iterable, Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_each, read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone, shown
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import authority as certificate_authority
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import certificates
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import requests as certificate_requests
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import ETCD_IN_THE_MAKING, Pair, mode, paths
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.profiles import (
    ARGUMENT_SPEC,
    HOST_SPEC,
    PROFILES,
    PROFILES_SPEC,
    Host,
    authority_pair,
    check_host,
    claims_of,
)

CA_PHASE = "etcd-ca"
# Without this setting, kubeadm looks for a container runtime and fails if it finds two. Certificates do not need one.
_ANY_SOCKET = "unix:///run/containerd/containerd.sock"


def rendered(options: Mapping[str, Any], directory: str, kubeadm: versions.Version) -> list[dict[str, Any]]:
    """The configuration with which this kubeadm creates certificates in a directory."""
    host = Host.from_options(options)
    local = {profile.more_names: host.more_names(profile) for profile in PROFILES.values() if profile.serves}
    description = kubeadm_config.Description(
        cluster={
            "kubernetesVersion": f"v{versions.parse(options['version'])}",
            "certificatesDir": directory,
            "etcd": {"local": local},
        },
        node={
            "nodeRegistration": {"name": host.node_name, "criSocket": _ANY_SOCKET},
            "localAPIEndpoint": {"advertiseAddress": host.address},
        },
    )
    return kubeadm_config.render_init(description, kubeadm)


def making(directory: str) -> str:
    """The folder to which kubeadm writes new files. If it exists, an incomplete CA may be replaced."""
    return f"{directory}/{os.path.basename(ETCD_IN_THE_MAKING)}"


def pair_of(phase: str, directory: str) -> Pair:
    return authority_pair(directory) if phase == CA_PHASE else PROFILES[phase].pair(directory)


def needed(options: Mapping[str, Any], now: datetime.datetime) -> dict[str, str]:
    """Why each phase of kubeadm has to run.

    Raises:
        Refusal: the CA of this host is not valid, or other hosts have another one.
    """
    version, host = versions.parse(options["version"]), Host.from_options(options)
    refuse(check_host("", host, [*PROFILES.values()]))
    directory, profiles = options["directory"], [PROFILES[name] for name in dict.fromkeys(options["profiles"])]
    ca_pair, pairs = authority_pair(directory), [profile.pair(directory) for profile in profiles]
    contents = read_each(paths([ca_pair, *pairs]))
    interrupted = os.path.exists(making(directory))
    reason = certificate_authority.ca_has_to_be_made(
        ca_pair, pairs, contents, options["ca_hashes"], interrupted=interrupted, now=now
    )
    ca = None if reason else certificate_requests.find_ca(None, ca_pair.public, contents)
    reasons = {CA_PHASE: reason}
    for profile, pair in zip(profiles, pairs):
        reasons[profile.name] = certificate_requests.look(
            pair, contents, claims_of(profile, host, version), ca, now
        ).reason
    return {phase: reason for phase, reason in reasons.items() if reason}


def make(
    kubeadm: Kubeadm, kubeadm_version: versions.Version, phases: Iterable[str], options: Mapping[str, Any]
) -> None:
    """Run these phases of kubeadm in another folder, and move the files when all of them exist.

    kubeadm fails if a certificate or its key is missing, and a running member needs its files at any time.
    """
    directory, phases = options["directory"], list(phases)
    aside = making(directory)
    shutil.rmtree(aside, ignore_errors=True)  # exists only after an interrupted run
    os.makedirs(f"{aside}/etcd", mode=0o700)
    os.chmod(aside, 0o700)
    if CA_PHASE not in phases:
        for path, link in zip(authority_pair(directory).paths, authority_pair(aside).paths):
            os.symlink(path, link)
    config = kubeadm_config.dump(rendered(options, aside, kubeadm_version))
    for phase in phases:
        kubeadm.run(["init", "phase", "certs", phase], config=config)
    for phase in phases:
        pair = pair_of(phase, directory)
        for path, made in reversed([*zip(pair.paths, pair_of(phase, aside).paths)]):
            write_atomic(path, (read_text(made) or "").encode(), mode([pair], path))


def provide(module: AnsibleModule, lock: int | None) -> dict[str, Any]:
    """Run the phases of kubeadm that are needed.

    Raises:
        Refusal: see ``needed``.
    """
    options, now = module.params, datetime.datetime.now(datetime.timezone.utc)
    directory = options["directory"]
    reasons = needed(options, now)
    result: dict[str, Any] = {"changed": bool(reasons), "reasons": reasons}
    if reasons:
        kubeadm = Kubeadm(module, lock)
        kubeadm_version = kubeadm.version if kubeadm.installed else versions.parse(options["version"])
        result["diff"] = shown(
            f"kubeadm init phase certs {', '.join(reasons)}", rendered(options, directory, kubeadm_version)
        )
        if not module.check_mode:
            make(kubeadm, kubeadm_version, reasons, options)
    if not module.check_mode:
        shutil.rmtree(making(directory), ignore_errors=True)  # exists only after an interrupted run
    ca_path = authority_pair(directory).public
    return {**result, "ca_hash": certificate_requests.ca_hash(ca_path, read_each([ca_path]))}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **ARGUMENT_SPEC,
            **HOST_SPEC,
            **PROFILES_SPEC,
            "ca_hashes": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    require_cryptography(module, certificates.IMPORT_ERROR)
    with reported(module), alone(module.check_mode) as lock:
        result = provide(module, lock)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
