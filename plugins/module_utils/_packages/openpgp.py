# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""OpenPGP keys (RFC 9580), read without gpg: a host that has apt may lack it.

Nothing here verifies a signature. That stays with apt.
"""

from __future__ import annotations

import base64
import codecs
import hashlib
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass

# Types of packets.
_SIGNATURE, _PUBLIC_KEY, _PUBLIC_SUBKEY = 2, 6, 14
# Types of signatures with properties of a key: the certifications of its names, and the one of the key itself.
_ABOUT_THE_KEY = (0x10, 0x11, 0x12, 0x13, 0x1F)
# Types of subpackets.
_SIGNED_AT, _KEY_LASTS, _SIGNER = 2, 9, 16


@dataclass(frozen=True)
class Key:
    """A primary key.

    Attributes:
        fingerprint: in hexadecimal. It stays when the owner gives the key another expiry date.
        expires: when, in seconds since 1970; infinity for never.
    """

    fingerprint: str
    expires: float


def read(keyring: bytes) -> list[Key]:
    """The primary keys in a file, armoured or not.

    Raises:
        ValueError: it is not a file of public keys of version 4.
    """
    blocks = [*_armoured(keyring)]
    found: list[Key] = []
    try:
        packets = [packet for block in blocks or [keyring] for packet in _packets(block)]
        starts = [place for place, (kind, _body) in enumerate(packets) if kind == _PUBLIC_KEY]
        for start, end in zip(starts, [*starts[1:], len(packets)]):
            found.append(_key(packets[start][1], packets[start + 1 : end]))
    except IndexError:
        raise ValueError("found a key that ends early") from None
    if not found:
        raise ValueError("found no public key")
    return found


def _armoured(text: bytes) -> Iterator[bytes]:
    """The data of each armour (RFC 9580, 6.2)."""
    for block in re.split(rb"(?m)^-----BEGIN.*", text.removeprefix(codecs.BOM_UTF8))[1:]:
        body, end, _rest = block.partition(b"\n-----END")
        if not end:
            raise ValueError("found a key that ends early")
        # Headers have a colon, and the line of the checksum begins with an equals sign.
        lines = [line for line in body.splitlines() if b":" not in line and not line.startswith(b"=")]
        try:
            yield base64.b64decode(b"".join(lines))
        except ValueError:
            raise ValueError("found a damaged key") from None


def _key(body: bytes, following: list[tuple[int, bytes]]) -> Key:
    if len(body) > 0xFFFF:
        raise ValueError("found a damaged key")
    if body[0] != 4:
        raise ValueError(f"found a key of version {body[0]}, expected 4")
    fingerprint = hashlib.sha1(b"\x99" + len(body).to_bytes(2, "big") + body).hexdigest().upper()  # noqa: S324, RFC 9580, 5.5.4
    itself = int(fingerprint[-16:], 16)
    newest, lasts = -1, 0
    for kind, signature in following:
        if kind == _PUBLIC_SUBKEY:
            break
        if kind == _SIGNATURE and signature[0] == 4 and signature[1] in _ABOUT_THE_KEY:
            fields = _fields(signature)
            # Other people certify names as well, and do not set how long the key lasts.
            if fields.get(_SIGNER, itself) == itself and fields.get(_SIGNED_AT, 0) > newest:
                newest, lasts = fields.get(_SIGNED_AT, 0), fields.get(_KEY_LASTS, 0)
    return Key(fingerprint, int.from_bytes(body[1:5], "big") + lasts if lasts else math.inf)


def _fields(signature: bytes) -> dict[int, int]:
    """The parts of a signature, by type. Those that the signature covers replace the others."""
    covered = 6 + int.from_bytes(signature[4:6], "big")
    others = covered + 2 + int.from_bytes(signature[covered : covered + 2], "big")
    return dict([*_subpackets(signature[covered + 2 : others]), *_subpackets(signature[6:covered])])


def _packets(data: bytes) -> Iterator[tuple[int, bytes]]:
    """Type and body of each packet (RFC 9580, 4.2)."""
    position = 0
    while position < len(data):
        header, position = data[position], position + 1
        if header & 0xC0 == 0xC0:
            kind, (size, position) = header & 0x3F, _length(data, position)
        elif header & 0x80 and header & 3 < 3:
            kind, width = header >> 2 & 0xF, 1 << (header & 3)
            size, position = int.from_bytes(data[position : position + width], "big"), position + width
        else:
            raise ValueError("found something else than OpenPGP packets")
        if position + size > len(data):
            raise ValueError("found a key that ends early")
        yield kind, data[position : position + size]
        position += size


def _subpackets(data: bytes) -> Iterator[tuple[int, int]]:
    """Type and body of each part of a signature (RFC 9580, 5.2.3.7), the body as a number."""
    position = 0
    while position < len(data):
        size, position = _length(data, position)
        yield data[position] & 0x7F, int.from_bytes(data[position + 1 : position + size], "big")
        position += size


def _length(data: bytes, position: int) -> tuple[int, int]:
    """A length of one, two or five octets, and where the body begins. Keys have no bodies in parts."""
    first = data[position]
    if first < 192:
        return first, position + 1
    if first < 255:
        return ((first - 192) << 8) + data[position + 1] + 192, position + 2
    return int.from_bytes(data[position + 1 : position + 5], "big"), position + 5
