# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The age file format: data of any size, encrypted to an X25519 key.

``age`` and ``rage`` read and write the same files. Only X25519 recipients are supported here.

A file key encrypts the data. The header contains the file key, encrypted for each recipient. To pass a file on, only
its header has to be encrypted again.

Sources: the age specification (github.com/C2SP/C2SP, age.md); BIP 173 for the text form of keys.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import itertools
import os
import re
import traceback
from collections.abc import Iterator
from typing import BinaryIO

try:
    from cryptography.exceptions import InvalidTag, UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
    from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
    from cryptography.hazmat.primitives.kdf.hkdf import HKDF

    IMPORT_ERROR = None
except ImportError:
    IMPORT_ERROR = traceback.format_exc()

CHUNK_BYTES = 64 * 1024

_VERSION = b"age-encryption.org/v1"
_X25519 = re.compile(rb"^-> X25519 ([A-Za-z0-9+/]{43})\n([A-Za-z0-9+/]{43})$", re.MULTILINE)
_LONGEST_HEADER = 64 * 1024
_TAG_BYTES, _NONCE_BYTES, _FILE_KEY_BYTES = 16, 16, 16

_RECIPIENT, _IDENTITY = "age", "age-secret-key-"
_ALPHABET = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
_GENERATORS = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)


class AgeError(ValueError):
    """The key is not valid, or it does not decrypt the file. The message contains no key."""


def new_identity() -> str:
    """A new private key, ``AGE-SECRET-KEY-1…``."""
    return _to_text(_IDENTITY, os.urandom(32)).upper()


def identity_from(key: bytes) -> str:
    """The text of a private X25519 key."""
    return _to_text(_IDENTITY, key).upper()


def recipient_from(key: bytes) -> str:
    """The text of a public X25519 key."""
    return _to_text(_RECIPIENT, key)


def recipient_of(identity: str) -> str:
    """The public key, ``age1…``, that belongs to a private key. Those of several keys have commas between them.

    Args:
        identity: the private key, or the content of a file that ``age-keygen`` wrote.

    Raises:
        AgeError: it is not a private key, or the cryptography of this host does not have X25519.
    """
    return ", ".join(recipient_from(_public(key.public_key())) for key in _private(identity))


def recipients(text: str) -> list[str]:
    """The public keys in a text that has a line for each, and can have comments. This does not need cryptography.

    Raises:
        AgeError: it has none, or another line.
    """
    return [*dict.fromkeys(recipient_from(_from_text(_RECIPIENT, line)) for line in _lines(text) or [""])]


def encrypt_header(file_key: bytes, recipient: str) -> bytes:
    """The header with which each of the ``recipients`` in this text can decrypt the data of a file.

    Raises:
        AgeError: a recipient is not a public key, or the cryptography of this host does not have X25519.
    """
    return signed_header(file_key, b"\n".join(_stanza(file_key, one) for one in recipients(recipient)))


def _stanza(file_key: bytes, recipient: str) -> bytes:
    public = _from_text(_RECIPIENT, recipient)
    ephemeral = _key(os.urandom(32))
    share = _public(ephemeral.public_key())
    try:
        secret = ephemeral.exchange(X25519PublicKey.from_public_bytes(public))
    except ValueError as error:  # a point of low order
        raise AgeError(_wrong_key("recipient", "a key that does not encrypt", "age1…")) from error
    cipher = ChaCha20Poly1305(_derive(secret, share + public, _VERSION + b"/X25519"))
    wrapped = cipher.encrypt(bytes(12), file_key, None)
    return b"-> X25519 %s\n%s" % (_encode(share), _encode(wrapped))


def signed_header(file_key: bytes, stanza: bytes) -> bytes:
    """A header with these lines for its recipients."""
    header = b"%s\n%s\n---" % (_VERSION, stanza)
    return b"%s %s\n" % (header, _encode(_mac(file_key, header)))


def check_header(header: bytes, file_key: bytes) -> None:
    """Refuse a header that was not written with this file key.

    Raises:
        AgeError: it was changed.
    """
    signed, _end, mac = header.rpartition(b" ")
    if not hmac.compare_digest(_encode(_mac(file_key, signed)), mac.strip()):
        raise AgeError("header: found a changed one, expected the original [SnapshotChecksum]. Use another copy.")


def read_header(file: BinaryIO) -> bytes:
    """Read a file up to its encrypted data.

    Raises:
        AgeError: it is not an age file in binary form.
    """
    header = file.readline(_LONGEST_HEADER)
    if header != _VERSION + b"\n":
        raise AgeError("header: found none, expected an age file without armor [SnapshotChecksum]. Check the path.")
    while line := file.readline(_LONGEST_HEADER - len(header)):
        header += line
        if line.startswith(b"--- "):
            return header
    raise AgeError("header: found no end of it, expected an age file [SnapshotChecksum]. Use another copy.")


def decrypt_header(header: bytes, identity: str) -> bytes:
    """The file key.

    Args:
        header: see ``read_header``.
        identity: see ``recipient_of``.

    Raises:
        AgeError: the private key is not valid or belongs to no recipient, or the header was changed.
    """
    stanzas = [(_decode(one), _decode(other)) for one, other in _X25519.findall(header)]
    for private, (share, wrapped) in itertools.product(_private(identity), stanzas):
        public = _public(private.public_key())
        try:
            secret = private.exchange(X25519PublicKey.from_public_bytes(share))
            cipher = ChaCha20Poly1305(_derive(secret, share + public, _VERSION + b"/X25519"))
            file_key = cipher.decrypt(bytes(12), wrapped, None)
        except (InvalidTag, ValueError):
            continue  # it is for another recipient
        check_header(header, file_key)
        return file_key
    raise AgeError(
        f"private key: found the one of {recipient_of(identity)}, expected that of a recipient of this file "
        "[EncryptionKey]. Use the key that belongs to snapshot_public_key."
    )


class Writer:
    """Encrypts what is written to it. Only ``finish`` completes the file."""

    def __init__(self, file: BinaryIO, recipient: str) -> None:
        """
        Raises:
            AgeError: see ``encrypt_header``.
        """
        file_key, nonce = os.urandom(_FILE_KEY_BYTES), os.urandom(_NONCE_BYTES)
        file.write(encrypt_header(file_key, recipient) + nonce)
        self._file, self._cipher = file, ChaCha20Poly1305(_derive(file_key, nonce, b"payload"))
        self._waiting, self._chunks = bytearray(), 0

    def write(self, data: bytes) -> None:
        self._waiting += data
        # The last chunk is marked as such, so a full one waits for more data.
        while len(self._waiting) > CHUNK_BYTES:
            self._encrypt(last=False)

    def finish(self) -> None:
        self._encrypt(last=True)

    def _encrypt(self, *, last: bool) -> None:
        chunk = bytes(self._waiting[:CHUNK_BYTES])
        del self._waiting[:CHUNK_BYTES]
        self._file.write(self._cipher.encrypt(_nonce(self._chunks, last=last), chunk, None))
        self._chunks += 1


def decrypt(file: BinaryIO, file_key: bytes) -> Iterator[bytes]:
    """The data of a file, chunk by chunk. It is complete only if the iterator ends without an error.

    Args:
        file: read up to the end of its header.
        file_key: see ``decrypt_header``.

    Raises:
        AgeError: the file was changed or cut off.
    """
    cipher = ChaCha20Poly1305(_derive(file_key, file.read(_NONCE_BYTES), b"payload"))
    chunk, number = file.read(CHUNK_BYTES + _TAG_BYTES), 0
    while chunk or number == 0:
        following = file.read(CHUNK_BYTES + _TAG_BYTES)
        try:
            data = cipher.decrypt(_nonce(number, last=not following), chunk, None)
        except InvalidTag:
            raise AgeError(
                f"encrypted data: found chunk {number} changed or cut off, expected the original [SnapshotChecksum]. "
                "Use another copy."
            ) from None
        yield data
        chunk, number = following, number + 1


def _nonce(number: int, *, last: bool) -> bytes:
    return number.to_bytes(11, "big") + bytes([last])


def _derive(secret: bytes, salt: bytes, use: bytes) -> bytes:
    return HKDF(algorithm=hashes.SHA256(), length=32, salt=salt, info=use).derive(secret)


def _mac(file_key: bytes, header: bytes) -> bytes:
    return hmac.new(_derive(file_key, b"", b"header"), header, hashlib.sha256).digest()


def _encode(data: bytes) -> bytes:
    return base64.b64encode(data).rstrip(b"=")


def _decode(text: bytes) -> bytes:
    return base64.b64decode(text + b"=")


def _lines(text: str) -> list[str]:
    """The lines of a file with keys, without comments."""
    lines = (line.strip() for line in text.replace("\ufeff", "").splitlines())
    return [line for line in lines if line and not line.startswith("#")]


def _private(identity: str) -> list[X25519PrivateKey]:
    """The private keys in a file. Those of age's plugins are left out."""
    text = "".join(line for line in map(str.lower, _lines(identity)) if not line.startswith("age-plugin-"))
    return [_key(_from_text(_IDENTITY, key)) for key in re.split(f"(?<=.)(?={_IDENTITY})", text)]


def _key(raw: bytes) -> X25519PrivateKey:
    try:
        return X25519PrivateKey.from_private_bytes(raw)
    except UnsupportedAlgorithm as error:
        raise AgeError(
            f"cryptography: found no X25519 ({error}), expected it [EncryptionKey]. Use a host without FIPS mode."
        ) from error


def _public(key: X25519PublicKey) -> bytes:
    return key.public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw)


def _to_text(prefix: str, key: bytes) -> str:
    """Bech32: groups of 5 bits as letters, and a checksum of 6 letters."""
    number = int.from_bytes(key, "big") << 4
    groups = [number >> shift & 31 for shift in range(255, -1, -5)]
    expanded = [*(ord(letter) >> 5 for letter in prefix), 0, *(ord(letter) & 31 for letter in prefix)]
    checksum = 1
    for value in (*expanded, *groups, *[0] * 6):
        top = checksum >> 25
        checksum = (checksum & 0x1FFFFFF) << 5 ^ value
        for bit, generator in enumerate(_GENERATORS):
            checksum ^= generator * (top >> bit & 1)
    groups += [(checksum ^ 1) >> shift & 31 for shift in range(25, -1, -5)]
    return f"{prefix}1{''.join(_ALPHABET[group] for group in groups)}"


def _from_text(prefix: str, text: str) -> bytes:
    letters = text.strip().lower()
    number = 0
    for letter in letters.removeprefix(f"{prefix}1")[:52]:
        number = number << 5 | max(0, _ALPHABET.find(letter))
    key = (number >> 4 & (1 << 256) - 1).to_bytes(32, "big")
    if _to_text(prefix, key) != letters:  # this also compares the checksum
        kind, example = ("recipient", "age1…") if prefix == _RECIPIENT else ("private key", "AGE-SECRET-KEY-1…")
        raise AgeError(_wrong_key(kind, "another text", example))
    return key


def _wrong_key(kind: str, found: str, example: str) -> str:
    return f"{kind}: found {found}, expected {example} [EncryptionKey]. Use a key that age-keygen has created."
