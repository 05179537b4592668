# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that a renewal, or a stage of a new CA, writes on one host. Pure."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal.writes import SMALL_FILES, Writes

from . import ca_rotation
from .renewal import Work

_OF_KUBELET = os.path.dirname(constants.KUBELET_CERTIFICATE)


def by_renewal(work: Work) -> Writes:
    writes = _by_kubeadm(work.kubeadm)
    writes.replaced += _with_keys(work.requests)
    if work.kubelet:
        writes.folders[_OF_KUBELET] = SMALL_FILES
    if expiry.KUBELET_SERVING.public in work.kubelet:
        writes.replaced += expiry.KUBELET_SERVING.paths
    if work.needs_token:
        writes.replaced.append(constants.BOOTSTRAP_CONF)
    return writes


def by_stage(stage: int, change: ca_rotation.Step, trust: ca_rotation.Trust) -> Writes:
    """Leave out the files that an interrupted run of this stage has completed."""
    signs_api_server = "certificates_ca_api_servers" in change.groups
    writes = _by_kubeadm([*change.renew, *([ca_rotation.API_SERVER] if signs_api_server else [])])
    gets_unknown_ca = "certificates_ca_first_stage" in change.groups
    changes_cas = gets_unknown_ca or change.ca != "".join(authority.pem for authority in trust.ca)
    hashes = {authority.public_key_hash for authority in trust.ca}
    writes.replaced += [
        path for path, trusted in trust.trusted.items() if path.endswith(".conf") and (changes_cas or trusted != hashes)
    ]
    if changes_cas:
        writes.replaced.append(constants.CLUSTER_CA)
        if trust.signs:
            # The controller manager gets another signing file in the first stage, and loses it in the last one.
            other = str(pki.CLUSTER_CA.private) if stage == ca_rotation.SIGN else constants.POD_MANIFESTS[1]
            writes.replaced += [pki.SIGNING_CA, other]
    if change.kubelet:
        writes.folders[_OF_KUBELET] = SMALL_FILES
    if "certificates_token" in change.groups:
        writes.replaced.append(constants.BOOTSTRAP_CONF)
    return writes


def _by_kubeadm(paths: Collection[str]) -> Writes:
    """kubeadm empties a file before it writes it, so a full disk would destroy a certificate."""
    return Writes(overwritten=_with_keys(paths), folders={os.path.dirname(path): SMALL_FILES for path in paths})


def _with_keys(paths: Iterable[str]) -> list[str]:
    pairs = {pair.public: pair.paths for pair in pki.LEAVES}
    return [file for path in paths for file in pairs.get(path, (path,))]
