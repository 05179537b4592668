# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of certificates and keys on a node: which ones exist, which ones control planes share, and checks. Pure.

The results contain no private key, but the hash of its public key. Source: kubeadm's cmd/kubeadm/app/phases/certs and
phases/copycerts of 1.20.
"""

from __future__ import annotations

import datetime
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .._common.problems import Problem
from . import x509

FOLDER = "/etc/kubernetes/pki"

# The description of an empty file, which a power failure can leave.
EMPTY = "no content"
_RESTORE = "Restore it from a backup or another control plane. If this host is not a node yet, reset it."


@dataclass(frozen=True)
class Pair:
    """A certificate or public key (``.pub``), and its private key.

    Attributes:
        public: path.
        private: path, or None if the key is not on this host.
        authority: the certificate is a CA.
    """

    public: str
    private: str | None
    authority: bool = False

    @property
    def paths(self) -> tuple[str, ...]:
        return (self.public,) if self.private is None else (self.public, self.private)


def authority(name: str, folder: str = FOLDER) -> Pair:
    """A CA with this name of kubeadm."""
    return Pair(f"{folder}/{name}.crt", f"{folder}/{name}.key", authority=True)


def leaf(name: str, folder: str = FOLDER) -> Pair:
    """A certificate with this name of kubeadm."""
    return Pair(f"{folder}/{name}.crt", f"{folder}/{name}.key")


CLUSTER_CA, FRONT_PROXY_CA, ETCD_CA = (authority(name) for name in ("ca", "front-proxy-ca", "etcd/ca"))
# While the cluster's CA is replaced: the CA that will sign. Each control plane has a copy.
NEXT_CA = authority("ca", f"{FOLDER}/next")
# Meanwhile, the controller manager signs with this file, because it accepts only one CA, and ca.crt has two.
SIGNING_CA = f"{FOLDER}/ca-signing.crt"
SERVICE_ACCOUNTS = Pair(f"{FOLDER}/sa.pub", f"{FOLDER}/sa.key")
COMMON = (CLUSTER_CA, SERVICE_ACCOUNTS, FRONT_PROXY_CA)
LEAVES = tuple(
    leaf(name)
    for name in (
        "apiserver",
        "apiserver-kubelet-client",
        "front-proxy-client",
        "etcd/server",
        "etcd/peer",
        "etcd/healthcheck-client",
        "apiserver-etcd-client",
    )
)
SIGNED_BY_CLUSTER_CA = LEAVES[:2]
ALL = (CLUSTER_CA, FRONT_PROXY_CA, ETCD_CA, SERVICE_ACCOUNTS, *LEAVES)


def shared_pairs(etcd_client: Sequence[str] = (), *, next_ca: bool = False) -> tuple[Pair, ...]:
    """The files that are the same on all control planes. Joining control planes get copies of them.

    Args:
        next_ca: only the next CA, of which present control planes get copies.
        etcd_client: with external etcd, the paths of its CA, of the client certificate and of the client's key. Empty
            with stacked etcd, whose CA is shared.

    Raises:
        ValueError: the list is neither empty nor three absolute paths.
    """
    if next_ca:
        return (NEXT_CA,)
    if not etcd_client:
        return (*COMMON, ETCD_CA)
    if len(etcd_client) != 3 or not all(os.path.isabs(path) for path in etcd_client):
        raise ValueError(
            f"client files of external etcd: found {list(etcd_client)}, expected three absolute paths "
            "[InvalidVariable]. Set caFile, certFile and keyFile."
        )
    ca, certificate, key = etcd_client
    return (*COMMON, Pair(ca, None, authority=True), Pair(certificate, key))


# The options for ``shared_pairs``. Documented by the fragment _shared_files.
ARGUMENT_SPEC: dict[str, Any] = {
    "etcd_client": {"type": "list", "elements": "path", "default": []},
    "next_ca": {"type": "bool", "default": False},
}


# The fields of kubeadm's ``etcd.external`` for the CA, the client certificate and its key.
ETCD_CLIENT_FIELDS = ("caFile", "certFile", "keyFile")


def etcd_client_files(external: Mapping[str, Any]) -> list[str]:
    """The client files in kubeadm's ``etcd.external``."""
    return [external[name] for name in ETCD_CLIENT_FIELDS if external.get(name)]


def etcd_client_of(cluster: Mapping[str, Any]) -> list[str]:
    """The client files of external etcd in a ClusterConfiguration; none with stacked etcd."""
    return etcd_client_files((cluster.get("etcd") or {}).get("external") or {})


def paths(pairs: Sequence[Pair]) -> list[str]:
    """The paths of all files of these pairs."""
    return [path for pair in pairs for path in pair.paths]


SHARED = frozenset(paths(shared_pairs()))
# The files with which an API server connects to etcd hosts.
ETCD_CLIENT = leaf("apiserver-etcd-client")
ETCD_CLIENT_FILES = (ETCD_CA.public, *ETCD_CLIENT.paths)


def etcd_hosts_as_external(endpoints: Sequence[str]) -> dict[str, Any]:
    """kubeadm's ``etcd.external`` for etcd hosts at these client URLs."""
    return {"endpoints": [*endpoints], **dict(zip(ETCD_CLIENT_FIELDS, ETCD_CLIENT_FILES))}


# The files of each etcd host. One of them also has the CA's key.
ETCD_HOST_FILES = tuple(
    path for name in ("etcd/server", "etcd/peer", "etcd/healthcheck-client") for path in leaf(name).paths
) + (ETCD_CA.public, *ETCD_CLIENT.paths)

# kubeadm creates etcd's CA in this folder, and the files are moved afterwards. If the folder exists, the creation was
# interrupted, and an incomplete CA has signed nothing.
ETCD_IN_THE_MAKING = f"{FOLDER}/.etcd-in-the-making"


def preinstalled(*, external_etcd: bool) -> frozenset[str]:
    """The files that a control plane may get before kubeadm runs."""
    return SHARED | frozenset(ETCD_CLIENT_FILES) if external_etcd else SHARED


def mode(pairs: Sequence[Pair], path: str) -> int:
    """The mode of this file, as kubeadm sets it. Only root can read keys."""
    return 0o600 if any(path == pair.private for pair in pairs) else 0o644


def purpose(host: str, ca_hash: str, pairs: Sequence[Pair]) -> dict[str, object]:
    """The purpose of an envelope with these files; see ``sealing``."""
    return {"host": host, "ca": ca_hash, "files": sorted(paths(pairs))}


def incomplete(contents: Mapping[str, str | OSError]) -> list[str]:
    """Incomplete files of an interrupted kubeadm init. The next kubeadm init neither replaces nor accepts them.

    These are keys without their certificates, because kubeadm writes the key first, and pairs with an empty file. A CA
    without its key is complete, because the key may be on another host. If a CA is incomplete, all certificates are.

    Args:
        contents: by path, the content of the files that exist.
    """

    def is_incomplete(pair: Pair) -> bool:
        here = [contents[path] for path in pair.paths if path in contents]
        if any(isinstance(content, str) and not content.strip() for content in here):
            return True
        return len(here) == 1 and not (pair.authority and pair.public in contents)

    found = [pair for pair in ALL if is_incomplete(pair)]
    if any(pair.authority for pair in found):
        found = [pair for pair in ALL if pair in found or pair in LEAVES]
    return [path for path in paths(found) if path in contents]


@dataclass(frozen=True)
class Findings:
    """The result of ``judge``.

    Attributes:
        public_keys: by path, the public key hash of each readable certificate and key.
        fingerprints: by path, a value that changes with the content. For a private key, it is the same hash.
        problems: the problems, without a host.
    """

    public_keys: dict[str, str] = field(default_factory=dict)
    fingerprints: dict[str, str] = field(default_factory=dict)
    problems: list[Problem] = field(default_factory=list)


def judge(pairs: Sequence[Pair], contents: Mapping[str, str | OSError], now: datetime.datetime) -> Findings:
    """Check that files are readable, that keys belong to their certificates, and that CAs have not expired.

    Args:
        pairs: the files to check.
        contents: by path, the content of the files that exist.
        now: UTC.
    """
    found = Findings()
    for pair in pairs:
        public = _look_at_public(pair, contents.get(pair.public), now, found)
        private = _look_at_private(pair.private, contents.get(pair.private), found) if pair.private else None
        if public and private and public != private:
            expected, action = f"the key of {pair.public}", _RESTORE
            if pair in LEAVES:  # each host has its own
                name = os.path.relpath(pair.public, FOLDER)[: -len(".crt")].replace("/", "-")
                action = f"Run `kubeadm certs renew {name}` on this host. It replaces both."
            found.problems.append(Problem("", str(pair.private), "another key", expected, action, "KeyMismatch"))
    return found


def _look_at_public(pair: Pair, content: str | OSError | None, now: datetime.datetime, found: Findings) -> str | None:
    """The public key hash of a certificate or public key, or None."""
    path = pair.public
    if content is None:
        return None
    if isinstance(content, OSError):
        found.problems.append(_unreadable(path, content))
        return None
    try:
        if path.endswith(".pub"):
            found.public_keys[path] = found.fingerprints[path] = x509.public_key_hash(content)
            return found.public_keys[path]
        certificates = x509.parse_all(content)
    except (x509.MalformedCertificate, x509.MalformedKey) as error:
        found.problems.append(Problem("", path, _cut(content, error), "a complete file", _RESTORE, "DamagedFile"))
        return None
    found.public_keys[path] = certificates[0].public_key_hash
    found.fingerprints[path] = " ".join(certificate.fingerprint for certificate in certificates)
    if pair.authority and not certificates[0].not_before <= now <= certificates[0].not_after:
        found.problems.append(_not_valid(path, certificates[0], now))
    return certificates[0].public_key_hash


def _look_at_private(path: str, content: str | OSError | None, found: Findings) -> str | None:
    """The public key hash of a private key, or None."""
    if content is None:
        return None
    if isinstance(content, OSError):
        found.problems.append(_unreadable(path, content))
        return None
    try:
        public = x509.private_key_hash(content)
    except x509.MalformedKey as error:
        found.problems.append(Problem("", path, _cut(content, error), "a complete file", _RESTORE, "DamagedFile"))
        return None
    if public is not None:
        found.public_keys[path] = found.fingerprints[path] = public
    return public


def _cut(content: str, error: ValueError) -> str:
    return str(error) if content.strip() else EMPTY


def _unreadable(path: str, error: OSError) -> Problem:
    found = f"an unreadable file ({error.strerror or error})"
    return Problem("", path, found, "a readable file", _RESTORE, "UnreadableFile")


def _not_valid(path: str, certificate: x509.Certificate, now: datetime.datetime) -> Problem:
    ended = certificate.not_after < now
    moment = certificate.not_after if ended else certificate.not_before
    action = "Correct the clock of this host."
    if ended:
        action = (
            "Check the clock of this host. To replace the CA, follow Kubernetes' guide to the manual rotation of CAs."
        )
    return Problem(
        host="",
        subject=path,
        found=f"a CA that {'expired' if ended else 'starts'} on {moment:%Y-%m-%d %H:%M} UTC",
        expected="a valid CA",
        action=action,
        code="CertificateExpired" if ended else "ClockSkew",
    )


def missing(pairs: Sequence[Pair], contents: Mapping[str, object]) -> list[Problem]:
    """Missing files that joining control planes need."""
    return [
        Problem(
            host="",
            subject=path,
            found="no file",
            expected="a file, because joining control planes need a copy",
            action="Restore it until the join has finished.",
            code="MissingFiles",
        )
        for path in paths(pairs)
        if path not in contents
    ]


def foreign(have: Findings, get: Findings) -> list[Problem]:
    """Files of this host that have another key than the new ones.

    Other differences are no problem: damaged files and renewed certificates may be replaced.
    """
    return [
        Problem(
            host="",
            subject=path,
            found=f"the public key {have.public_keys[path]}",
            expected=get.public_keys[path],
            action="This host has files of another cluster. Reset it, or remove it from the inventory.",
            code="ForeignCluster",
        )
        for path in get.public_keys
        if have.public_keys.get(path, get.public_keys[path]) != get.public_keys[path]
    ]


_HASH_SCHEME = "sha256:"
_CLUSTER_ID_DIGITS = 12


def cluster_id(ca: str | None) -> str:
    """The short id of a cluster, which users type: the first twelve digits of its discovery hash.

    Args:
        ca: public key hash of the cluster's CA, ``sha256:…``.

    Returns:
        The digits in lower case, or empty without a CA.
    """
    return (ca or "").removeprefix(_HASH_SCHEME)[:_CLUSTER_ID_DIGITS]
