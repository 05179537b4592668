# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renews the certificates of etcd on its own hosts, and of its clients. Only one host has the key of their CA.

The hosts meet in etcd itself, which each of them can reach. A host stores its certificate there as a request. The host
with the CA's key signs the same public key and names for another year, and stores the answer. No private key moves.
"""

from __future__ import annotations

import base64
import datetime
import hashlib
import os
from collections.abc import Collection, Iterable
from dataclasses import replace

from .._common import wait
from .._common.files import read_each, read_text
from .._etcd.client import encoded
from .._etcd.lock import Ask
from .._pki import authority, certificates, expiry, x509
from .._pki import files as pki
from .._pki.profiles import CLIENT_USAGE, SERVER_USAGE

_REQUESTS, _ANSWERS = "/kubeadm.ha/certificates/requests/", "/kubeadm.ha/certificates/answers/"
_USAGES = frozenset({CLIENT_USAGE, SERVER_USAGE})
# If the timers do not meet, the next run of a monthly schedule still finds the request or the answer.
_KEPT_SECONDS = 70 * 86400
# All timers fire within a minute, which is the accuracy of systemd's timers.
SIGNING_SECONDS, WAITING_SECONDS = 75.0, 150.0


def signed_by_it(found: Iterable[expiry.Expiry]) -> list[str]:
    """Return the paths of those of these certificates that etcd's CA signs."""
    renewals = {certificate.path: expiry.BY_KUBEADM.get(certificate.path) for certificate in found}
    return [path for path, renewal in renewals.items() if renewal and renewal.authority == pki.ETCD_CA]


def exchange(ask: Ask, paths: Collection[str], ca: pki.Pair = pki.ETCD_CA) -> dict[str, str]:
    """Request new certificates for these files, and return those that have arrived in time, by path.

    The host with the key of the CA also answers the requests of all hosts for a while.

    Raises:
        RequestFailed: etcd does not take a request.
        Refusal: this host has the key, but the CA cannot sign.
    """
    present = {path: read_text(path) or "" for path in paths}
    for pem in present.values():
        _store(ask, _REQUESTS + _name(pem), pem)
    if os.path.exists(str(ca.private)):
        _answer_for_a_while(ask, ca)
    renewed: dict[str, str] = {}

    def has_all() -> bool:
        answers = _stored(ask, _ANSWERS)
        for path, pem in present.items():
            if _continues(answer := answers.get(_name(pem), ""), pem):
                renewed[path] = answer
        return renewed.keys() == present.keys()

    if present:
        wait.until(has_all, WAITING_SECONDS, pause=1.0)
    return renewed


def _answer_for_a_while(ask: Ask, ca: pki.Pair) -> None:
    signer = authority.load_authority(ca, read_each(ca.paths), _now())

    def answer_all() -> bool:
        answered = _stored(ask, _ANSWERS)
        for name, pem in _stored(ask, _REQUESTS).items():
            if name not in answered and name == _name(pem) and (answer := _sign_again(signer, pem)):
                _store(ask, _ANSWERS + name, answer)
        return False  # more requests can follow

    wait.until(answer_all, SIGNING_SECONDS, pause=1.0)


def _sign_again(signer: authority.Authority, pem: str) -> str:
    """Return a certificate like this one for another year. Only a valid one of the same CA gets an answer."""
    try:
        former = certificates.read(pem)
    except certificates.Unusable:
        return ""
    is_valid = certificates.signed_by(former, signer.certificate) and former.identity.not_after > _now()
    claims = replace(former.claims, usages=former.claims.usages or _USAGES)  # without any, it has all
    if not is_valid or certificates.is_authority(former) or not claims.usages <= _USAGES:
        return ""
    return certificates.sign(former.parsed.public_key(), claims, signer.certificate, signer.key, _now())


def _continues(answer: str, pem: str) -> bool:
    """Return whether the answer is for the same key, names and CA as the present certificate, and ends later."""
    try:
        new, old = x509.parse(answer), x509.parse(pem)
    except x509.MalformedCertificate:
        return False
    is_same = (new.public_key_hash, {*new.names}) == (old.public_key_hash, {*old.names})
    return is_same and old.issuer_id in ("", new.issuer_id) and new.not_after > old.not_after


def _name(pem: str) -> str:
    return hashlib.sha256(pem.encode()).hexdigest()


def _store(ask: Ask, key: str, value: str) -> None:
    lease = ask("/lease/grant", {"TTL": str(_KEPT_SECONDS)})["ID"]
    ask("/kv/put", {"key": encoded(key), "value": encoded(value), "lease": lease})


def _stored(ask: Ask, prefix: str) -> dict[str, str]:
    """Return the values below a prefix, by the rest of their keys."""
    entries = ask("/kv/range", {"key": encoded(prefix), "range_end": encoded(f"{prefix[:-1]}0")}).get("kvs", ())
    return {_decoded(entry["key"])[len(prefix) :]: _decoded(entry.get("value", "")) for entry in entries}


def _decoded(text: str) -> str:
    return base64.b64decode(text).decode(errors="replace")


def _now() -> datetime.datetime:
    return datetime.datetime.now(datetime.timezone.utc)
