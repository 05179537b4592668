# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On a host that needs certificates of etcd's CA: find missing ones, and check those that the CA has issued."""

from __future__ import annotations

import datetime
from collections.abc import Mapping
from dataclasses import dataclass

from .._common.problems import Problem, Refusal
from . import certificates, expiry
from . import files as pki
from . import x509 as plain
from .certificates import Certificate, Cut, Unusable
from .profiles import Claims

_GIVE_CA = "Use the CA that certificate_issue returns."


@dataclass(frozen=True)
class Look:
    """The state of a certificate and its key.

    Attributes:
        reason: why a new certificate is needed, or empty.
        key_hash: the public key hash of the key, or empty if a new key is needed.
        description: of the present certificate, or empty.
    """

    reason: str
    key_hash: str = ""
    description: str = ""


def look(
    pair: pki.Pair,
    contents: Mapping[str, str | OSError],
    wanted: Claims,
    ca: Certificate | None,
    now: datetime.datetime,
    renew_days: int = 0,
) -> Look:
    """Check whether a certificate and its key match their profile.

    Args:
        pair: the paths of both files.
        contents: the contents of existing files, by path.
        wanted: the names and usages that the certificate needs.
        ca: etcd's CA, if it is known.
        now: UTC.
        renew_days: also renew a certificate that expires within this many days.

    Raises:
        Refusal: a file is unreadable or has another type of key. Only the user may replace it.
    """
    if certificates.IMPORT_ERROR:
        return _look_without_library(pair, contents, now)
    own_key = _key_hash(str(pair.private), contents)
    text = _text(pair.public, contents)
    if text is None:
        return Look("no certificate", own_key)
    try:
        certificate = certificates.read(text)
    except Cut as error:
        return Look(f"an incomplete certificate ({error})", own_key)
    if not own_key:
        reasons = ["no key"]
    else:
        reasons = faults(certificate, own_key, ca, wanted, now) if ca else ["no CA to verify the certificate"]
    life = certificate.identity
    if not reasons and expiry.Expiry.of(pair.public, life).is_due(now, renew_days):
        reasons = [f"a certificate that expires on {life.not_after:%Y-%m-%d %H:%M} UTC"]
    return Look(next(iter(reasons), ""), own_key, certificates.shown(certificate))


def _look_without_library(pair: pki.Pair, contents: Mapping[str, str | OSError], now: datetime.datetime) -> Look:
    """The same with the standard library only. Check mode needs it on hosts without cryptography."""
    found = pki.judge((pair,), contents, now)
    absent = [f"no {kind}" for path, kind in zip(pair.paths, ("certificate", "key")) if path not in contents]
    reasons = absent + [problem.found for problem in found.problems]
    return Look(next(iter(reasons), ""), found.public_keys.get(str(pair.private), ""))


def _key_hash(path: str, contents: Mapping[str, str | OSError]) -> str:
    try:
        return certificates.key_hash(_text(path, contents))
    except Unusable as error:
        action = "Remove the file, and run again. A new key is created."
        raise Refusal([Problem("", path, str(error), certificates.GOOD_KEY, action, "UnsupportedKey")]) from None


def _text(path: str, contents: Mapping[str, str | OSError]) -> str | None:
    content = contents.get(path)
    if isinstance(content, OSError):
        found, action = f"an unreadable file ({content.strerror or content})", "Check the file, and remove it."
        raise Refusal([Problem("", path, found, "a readable file", action, "UnreadableFile")])
    return content


def faults(
    certificate: Certificate, key_hash: str, ca: Certificate, wanted: Claims, now: datetime.datetime
) -> list[str]:
    """All reasons to replace a certificate. More names than wanted are no reason.

    Args:
        certificate: the certificate to check.
        key_hash: the public key hash of the host's private key.
        ca: the CA that clients and servers trust.
        wanted: the names and usages that the certificate needs.
        now: UTC, from this host's clock.
    """
    found = []
    claims, life = certificate.claims, certificate.identity
    if life.public_key_hash != key_hash:
        found.append("a certificate of another key")
    if not certificates.signed_by(certificate, ca):
        found.append("a certificate of another CA")
    if now < life.not_before - certificates.CLOCKS:
        found.append(f"a certificate that starts on {life.not_before:%Y-%m-%d %H:%M} UTC")
    if now > life.not_after:
        found.append(f"a certificate that expired on {life.not_after:%Y-%m-%d %H:%M} UTC")
    if not claims.names >= wanted.names:
        found.append(f"a certificate without {', '.join(sorted(wanted.names - claims.names))}")
    if not claims.usages >= wanted.usages:
        found.append(f"a certificate that is not for a {' or '.join(sorted(wanted.usages - claims.usages))}")
    return found


def check_issued(pem: str | None, look: Look, ca_pem: str | None, wanted: Claims, now: datetime.datetime) -> str:
    """Check an issued certificate, and return its description.

    Raises:
        Unusable: it is missing, is not the requested one, or this host has no key for it.
    """
    if not look.key_hash:
        raise Unusable("no key on this host")
    if not pem:
        raise Unusable("no certificate")
    certificate = certificates.read(pem)
    found = faults(certificate, look.key_hash, certificates.read(ca_pem or ""), wanted, now)
    if not found and certificate.claims != wanted:
        found = [f"a certificate for {certificate.claims}"]
    if found:
        raise Unusable(found[0])
    return certificates.shown(certificate)


def find_ca(given: str | None, path: str, contents: Mapping[str, str | OSError]) -> Certificate | None:
    """The given CA, or the CA on this host, or None.

    Raises:
        Refusal: the given text is not a CA.
    """
    if certificates.IMPORT_ERROR:
        return None
    if given:
        try:
            certificate = certificates.read(given)
        except Unusable as error:
            raise Refusal([Problem("", "ca", str(error), "etcd's CA", _GIVE_CA, "InvalidVariable")]) from None
        if not certificates.is_authority(certificate):
            found = "a certificate that cannot sign others"
            raise Refusal([Problem("", "ca", found, "etcd's CA", _GIVE_CA, "InvalidVariable")])
        return certificate
    try:
        return certificates.read(_text(path, contents) or "")
    except Cut:
        return None


def ca_is_needed(given: str | None, path: str, contents: Mapping[str, str | OSError], now: datetime.datetime) -> bool:
    """Whether the given CA must be written to this host.

    Raises:
        Refusal: the host has another CA.
    """
    here = _each(_text(path, contents))
    if not given:
        return not here
    wanted = plain.parse(given)
    same = [one for one in here if one.public_key_hash == wanted.public_key_hash]
    if here and not same:
        action = (
            "This host has files of another cluster, or the CA was replaced. Reset the host, or restore the old CA."
        )
        found = f"a CA with the public key {here[0].public_key_hash}"
        raise Refusal([Problem("", path, found, wanted.public_key_hash, action, "ForeignCluster")])
    return all(one.not_after < now for one in same)


def ca_hash(path: str, contents: Mapping[str, str | OSError]) -> str:
    """The public key hash of the CA on this host, or empty."""
    return next((one.public_key_hash for one in _each(_text(path, contents))), "")


def _each(text: str | None) -> list[plain.Certificate]:
    try:
        return plain.parse_all(text or "")
    except plain.MalformedCertificate:
        return []
