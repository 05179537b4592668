# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read certificates and keys with the standard library, for hosts that do not have python3-cryptography.

This parser stays, because a repair must work on a host that can install nothing, and check mode installs nothing.
Workers do not get the package. Control planes get it only after the plan, and those of release 1.x can lack it. Such a
host still has to read:

- the hash of a CA, to know its cluster before a join, a reset or a restore;
- lifetimes, names and issuers, to find certificates that have expired or have to be replaced;
- the public half of a private key, to find a key that does not belong to its certificate.

Code that has the library also takes ``Certificate`` from here, so that all compare the same values. For anything else,
it uses the library: see ``certificates`` in this package, and ``_input/pem.py`` on the controller.

Only some fields are read, and no signature is verified. Formats: RFC 5280, section 4.1 for certificates; RFC 8017,
appendix A.1 for RSA keys; RFC 5915 and 5480 for EC keys; RFC 5208 for keys of any type.
"""

from __future__ import annotations

import base64
import datetime
import hashlib
import ipaddress
import re
import ssl
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace

_INTEGER = 0x02
_BIT_STRING = 0x03
_OCTET_STRING = 0x04
_NULL = bytes([0x05, 0x00])
_OID = 0x06
_SEQUENCE = 0x30
_SET = 0x31
_UTC_TIME = 0x17
_GENERALIZED_TIME = 0x18
_EXPLICIT_VERSION = 0xA0
_EC_PARAMETERS = 0xA0
_EC_PUBLIC_KEY = 0xA1
_EXTENSIONS = 0xA3
_KEY_ID = 0x80  # in an authority key identifier
_DNS_NAME = 0x82
_IP_ADDRESS = 0x87
_COMMON_NAME = bytes([0x55, 0x04, 0x03])
_SUBJECT_KEY = bytes([0x55, 0x1D, 0x0E])
_ALTERNATIVE_NAMES = bytes([0x55, 0x1D, 0x11])
_AUTHORITY_KEY = bytes([0x55, 0x1D, 0x23])
_RSA = bytes([0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 0x01, 0x01, 0x01])
_EC = bytes([0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x02, 0x01])

_EMPTY = bytes([_SEQUENCE, 0])

_PEM_BLOCK = re.compile(r"-----BEGIN ([A-Z0-9 ]+)-----((?:(?!-----).)*)-----END \1-----", re.DOTALL)
_BEGIN = "-----BEGIN CERTIFICATE-----"
_END = "-----END CERTIFICATE-----"


class MalformedCertificate(ValueError):
    """The text is not a whole X.509 certificate."""


class MalformedKey(ValueError):
    """The text is not a complete unencrypted key. The message contains nothing of it."""


@dataclass(frozen=True)
class Certificate:
    """Identity and lifetime of one certificate.

    Attributes:
        fingerprint: ``sha256:`` and the hexadecimal digest of the certificate (DER).
        public_key_hash: ``sha256:`` and the hexadecimal digest of its SubjectPublicKeyInfo (DER). For a CA, kubeadm
            calls this the discovery token CA certificate hash (cmd/kubeadm/app/util/pubkeypin).
        common_name: common name of the subject, or empty.
        not_before: start of its validity, UTC.
        not_after: end of its validity, UTC.
        names: DNS names and IP addresses for which a server can present it.
        subject_id: its subject key identifier, hexadecimal. Empty if it has none.
        issuer_id: the key identifier of the CA that signed it, likewise.
        pem: the certificate itself.
    """

    fingerprint: str
    public_key_hash: str
    common_name: str
    not_before: datetime.datetime
    not_after: datetime.datetime
    names: tuple[str, ...] = ()
    subject_id: str = ""
    issuer_id: str = ""
    pem: str = field(default="", repr=False, compare=False)


def parse(pem: str) -> Certificate:
    """The first certificate of a PEM text.

    Raises:
        MalformedCertificate: no certificate, or a truncated one.
    """
    start, end = pem.find(_BEGIN), pem.find(_END)
    if start < 0 or end < start:
        raise MalformedCertificate("no complete PEM certificate in the text")
    try:
        own = pem[start : end + len(_END)] + "\n"
        return replace(_parse_der(ssl.PEM_cert_to_DER_cert(own)), pem=own)
    except (ValueError, IndexError) as error:
        raise MalformedCertificate(f"not a certificate: {error}") from error


def parse_all(pem: str) -> list[Certificate]:
    """All certificates of a PEM text in their order.

    Raises:
        MalformedCertificate: there is none, or one is truncated.
    """
    pieces = pem.split(_BEGIN)[1:] or [""]
    return [parse(_BEGIN + piece) for piece in pieces]


def private_key_hash(pem: str) -> str | None:
    """The public key hash of a private key. It is the same as that of its certificates.

    Returns:
        None for a type of key that does not contain the public key, such as Ed25519.

    Raises:
        MalformedKey: there is no private key, or it is truncated or encrypted.
    """
    readers = {"RSA PRIVATE KEY": _rsa_public, "EC PRIVATE KEY": _ec_public, "PRIVATE KEY": _any_public}
    public = _read_key(pem, readers, "private key")
    return _digest(public) if public else None


def public_key_hash(pem: str) -> str:
    """The hash of a public key, such as sa.pub, in the form of ``Certificate.public_key_hash``.

    Raises:
        MalformedKey: there is no public key, or it is truncated.
    """
    readers = {"PUBLIC KEY": _whole_public, "RSA PUBLIC KEY": _rsa_info}
    return _digest(_read_key(pem, readers, "public key") or b"")


def _read_key(pem: str, readers: dict[str, Callable[[bytes], bytes | None]], kind: str) -> bytes | None:
    for label, body in _PEM_BLOCK.findall(pem):
        if "ENCRYPTED" in label or "ENCRYPTED" in body:
            raise MalformedKey(f"an encrypted {kind}")
        if label in readers:
            try:
                return readers[label](base64.b64decode("".join(body.split()), validate=True))
            except (ValueError, IndexError):
                # The cause may contain the key.
                raise MalformedKey(f"a damaged {kind}") from None
    raise MalformedKey(f"no complete PEM {kind} in the text")


def _rsa_public(der: bytes) -> bytes:
    key = _Reader(der).enter(_SEQUENCE)
    key.value(_INTEGER)  # version
    modulus, exponent = key.tagged(_INTEGER), key.tagged(_INTEGER)
    for _number in range(6):  # the private half: exponents, primes, coefficient
        key.value(_INTEGER)
    return _rsa_info(_wrap(_SEQUENCE, modulus + exponent))


def _rsa_info(public: bytes) -> bytes:
    numbers = _Reader(public).enter(_SEQUENCE)
    for _number in range(2):
        numbers.value(_INTEGER)
    return _info(_wrap(_SEQUENCE, _wrap(_OID, _RSA) + _NULL), public)


def _ec_public(der: bytes, parameters: bytes | None = None) -> bytes | None:
    key = _Reader(der).enter(_SEQUENCE)
    key.value(_INTEGER)  # version
    key.value(_OCTET_STRING)
    if not key.empty() and key.peek() == _EC_PARAMETERS:
        parameters = key.value()
    if parameters is None or key.empty():
        return None
    point = key.enter(_EC_PUBLIC_KEY).value(_BIT_STRING)
    return _info(_wrap(_SEQUENCE, _wrap(_OID, _EC) + parameters), point[1:])


def _any_public(der: bytes) -> bytes | None:
    key = _Reader(der).enter(_SEQUENCE)
    key.value(_INTEGER)  # version
    algorithm = key.enter(_SEQUENCE)
    kind = algorithm.value(_OID)
    private = key.value(_OCTET_STRING)
    if kind == _RSA:
        return _rsa_public(private)
    return _ec_public(private, algorithm.tagged(_OID)) if kind == _EC else None


def _whole_public(der: bytes) -> bytes:
    info = _Reader(der).enter(_SEQUENCE)
    info.enter(_SEQUENCE).value(_OID)
    info.value(_BIT_STRING)
    return der


def _info(algorithm: bytes, public: bytes) -> bytes:
    """A SubjectPublicKeyInfo (RFC 5280, section 4.1.2.7)."""
    return _wrap(_SEQUENCE, algorithm + _wrap(_BIT_STRING, b"\x00" + public))


def _wrap(tag: int, value: bytes) -> bytes:
    """A DER element. A length from 128 on starts with its number of bytes."""
    length = len(value)
    size = length.to_bytes((length.bit_length() + 7) // 8, "big")
    header = bytes([length]) if length < 0x80 else bytes([0x80 | len(size)]) + size
    return bytes([tag]) + header + value


def _parse_der(der: bytes) -> Certificate:
    certificate = _Reader(der).enter(_SEQUENCE)
    tbs = certificate.enter(_SEQUENCE)
    if tbs.peek() == _EXPLICIT_VERSION:
        tbs.skip()
    tbs.skip()  # serialNumber
    tbs.skip()  # signature
    tbs.skip()  # issuer
    validity = tbs.enter(_SEQUENCE)
    not_before, not_after = validity.time(), validity.time()
    subject = tbs.enter(_SEQUENCE)
    public_key = tbs.element()
    extensions = _extensions(tbs)
    authority_key = _Reader(extensions.get(_AUTHORITY_KEY, _EMPTY)).enter(_SEQUENCE)
    return Certificate(
        fingerprint=_digest(der),
        public_key_hash=_digest(public_key),
        common_name=_common_name(subject),
        not_before=not_before,
        not_after=not_after,
        names=tuple(_alternative_names(extensions.get(_ALTERNATIVE_NAMES, _EMPTY))),
        subject_id=_Reader(extensions.get(_SUBJECT_KEY, _EMPTY)).value().hex(),
        issuer_id="" if authority_key.empty() or authority_key.peek() != _KEY_ID else authority_key.value().hex(),
    )


def _extensions(tbs: _Reader) -> dict[bytes, bytes]:
    """The values of a certificate's extensions by their identifier, from the fields after its public key."""
    found: dict[bytes, bytes] = {}
    while not tbs.empty():
        if tbs.peek() != _EXTENSIONS:
            tbs.skip()  # unique identifiers
            continue
        entries = tbs.enter(_EXTENSIONS).enter(_SEQUENCE)
        while not entries.empty():
            entry = entries.enter(_SEQUENCE)
            name = entry.value(_OID)
            if entry.peek() != _OCTET_STRING:
                entry.skip()  # critical
            found[name] = entry.value(_OCTET_STRING)
    return found


def _alternative_names(value: bytes) -> Iterator[str]:
    """The DNS names and IP addresses in this extension (RFC 5280, 4.2.1.6)."""
    names = _Reader(value).enter(_SEQUENCE)
    while not names.empty():
        kind, name = names.peek(), names.value()
        if kind == _DNS_NAME:
            yield name.decode("ascii")
        elif kind == _IP_ADDRESS:
            yield str(ipaddress.ip_address(name))


def _common_name(subject: _Reader) -> str:
    name = ""
    while not subject.empty():
        part = subject.enter(_SET)  # of one or more attributes
        while not part.empty():
            pair = part.enter(_SEQUENCE)
            if pair.value(_OID) == _COMMON_NAME:
                name = pair.value().decode("utf-8", "replace")
    return name


def _digest(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


class _Reader:
    """A cursor over the elements of one DER value (ITU-T X.690)."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._at = 0

    def empty(self) -> bool:
        return self._at >= len(self._data)

    def peek(self) -> int:
        return self._data[self._at]

    def _bounds(self) -> tuple[int, int]:
        """Start and end of the next element's value."""
        length = self._data[self._at + 1]
        start = self._at + 2
        if length & 0x80:
            size = length & 0x7F
            length = int.from_bytes(self._data[start : start + size], "big")
            start += size
        end = start + length
        if end > len(self._data):
            raise ValueError("truncated")
        return start, end

    def element(self) -> bytes:
        """The next element with its header."""
        begin = self._at
        self._at = self._bounds()[1]
        return self._data[begin : self._at]

    def skip(self) -> None:
        self.element()

    def value(self, tag: int | None = None) -> bytes:
        """The value of the next element, which must have this tag if one is given."""
        if tag is not None and self.peek() != tag:
            raise ValueError(f"element of type {self.peek():#x} where {tag:#x} belongs")
        start, end = self._bounds()
        self._at = end
        return self._data[start:end]

    def tagged(self, tag: int) -> bytes:
        """The next element with its header, which must have this tag."""
        return _wrap(tag, self.value(tag))

    def enter(self, tag: int) -> _Reader:
        return _Reader(self.value(tag))

    def time(self) -> datetime.datetime:
        tag = self.peek()
        if tag not in (_UTC_TIME, _GENERALIZED_TIME):
            raise ValueError(f"element of type {tag:#x} where a time belongs")
        text = self.value().decode("ascii")
        if tag == _UTC_TIME:
            # RFC 5280, 4.1.2.5.1: two-digit years from 50 on are in the 20th century.
            text = ("19" if text[:2] >= "50" else "20") + text
        moment = datetime.datetime.strptime(text, "%Y%m%d%H%M%SZ")
        return moment.replace(tzinfo=datetime.timezone.utc)
