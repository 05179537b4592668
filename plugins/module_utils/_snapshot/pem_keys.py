# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Private X25519 and RSA keys in PEM, as openssl writes them. They open snapshots of releases before 2.0.

An X25519 key is an age key in another notation. For RSA, age has the recipient type ssh-rsa.
Source: agessh/agessh.go of filippo.io/age.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import re
from typing import Union

from .._common import age
from .._common.age import AgeError

with contextlib.suppress(ImportError):  # age.IMPORT_ERROR reports it
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import padding
    from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPublicKey
    from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey

PrivateKey = Union["X25519PrivateKey", "RSAPrivateKey"]

_LABEL = b"age-encryption.org/v1/ssh-rsa"
_STANZA = re.compile(rb"^-> ssh-rsa \S+\n([A-Za-z0-9+/\n]*)^-", re.MULTILINE)


def private_key(pem: str, passphrase: str) -> PrivateKey:
    """Read a private key. One that is not encrypted ignores the passphrase.

    Raises:
        AgeError: it is neither X25519 nor RSA, or the passphrase is missing or wrong.
    """
    is_encrypted = re.search(r"BEGIN ENCRYPTED |,ENCRYPTED", pem) is not None
    try:
        key = serialization.load_pem_private_key(pem.encode(), passphrase.encode() if is_encrypted else None)
    except (TypeError, ValueError, UnsupportedAlgorithm):
        key = None
    if isinstance(key, (X25519PrivateKey, RSAPrivateKey)):
        return key
    if is_encrypted and key is None:
        raise AgeError(
            f"private key: found {'a wrong' if passphrase else 'no'} passphrase, expected the one that decrypts it "
            "[EncryptionKey]. Set open_snapshot_passphrase_secret, or rehearse_restore_passphrase_secret."
        )
    raise AgeError(
        "private key: found another text, expected X25519 or RSA in PEM [EncryptionKey]. "
        "Use the key with which this snapshot was taken. A file that ends with .snapshot needs its key in PEM."
    )


def fingerprint(key: X25519PublicKey | RSAPublicKey) -> str:
    der = key.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    return f"sha256:{hashlib.sha256(der).hexdigest()}"


def raw(key: X25519PublicKey) -> bytes:
    return key.public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw)


def oaep(label: bytes | None) -> padding.OAEP:
    return padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), label)


def decrypt_header(header: bytes, key: PrivateKey) -> bytes:
    """Do what ``age.decrypt_header`` does, for a private key from PEM."""
    if isinstance(key, X25519PrivateKey):
        form = (serialization.Encoding.Raw, serialization.PrivateFormat.Raw, serialization.NoEncryption())
        return age.decrypt_header(header, age.identity_from(key.private_bytes(*form)))
    for body in _STANZA.findall(header):
        try:
            file_key = key.decrypt(base64.b64decode(body + b"=="), oaep(_LABEL))
        except ValueError:
            continue  # it is for another recipient
        age.check_header(header, file_key)
        return file_key
    raise AgeError(
        f"private key: found the one of {fingerprint(key.public_key())}, expected that of a recipient of this file "
        "[EncryptionKey]. Use the key that belongs to snapshot_public_key."
    )
