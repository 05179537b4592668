# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files encrypted for one host, one purpose and one use. The controller passes them on and cannot read them.

The host creates an age key for each transfer. The encrypted content names its purpose: the host, the cluster's CA and
the files. The receiver compares it with what it expects.
"""

from __future__ import annotations

import base64
import contextlib
import io
import json
import os
from collections.abc import Mapping
from typing import Any

from .._common import age
from .._common.age import AgeError
from .._common.files import write_atomic

_FOREIGN = "encrypted certificates: found {}, expected those for this host [CertificateTransfer]. Run again."


def request(path: str) -> str:
    """Create a key for one transfer. It replaces the key of an earlier attempt.

    Args:
        path: where to keep the private key. With systemd, /run is in memory.

    Returns:
        The public key.

    Raises:
        AgeError: the cryptography of this host does not have X25519.
    """
    identity = age.new_identity()
    write_atomic(path, identity.encode(), 0o600)
    return age.recipient_of(identity)


def take(path: str) -> str:
    """Read and delete the private key of a transfer.

    Raises:
        AgeError: there is none.
    """
    try:
        with open(path, encoding="ascii") as file:
            return file.read()
    except FileNotFoundError:
        raise AgeError(
            f"{path}: found none, expected the key of this transfer [CertificateTransfer]. "
            "It was used already, or the host has restarted. Run again."
        ) from None
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)


def seal(files: Mapping[str, str], recipient: str, purpose: Mapping[str, Any]) -> str:
    """Encrypt files.

    Args:
        files: content by path.
        recipient: the public key from ``request``.
        purpose: JSON that the receiver has to expect.

    Raises:
        AgeError: the recipient is not a public key.
    """
    encrypted = io.BytesIO()
    writer = age.Writer(encrypted, recipient)
    writer.write(json.dumps({"purpose": purpose, "files": dict(files)}).encode())
    writer.finish()
    return base64.b64encode(encrypted.getvalue()).decode()


def unseal(envelope: str, identity: str, purpose: Mapping[str, Any]) -> dict[str, str]:
    """Decrypt the files.

    Raises:
        AgeError: they were changed, or encrypted for another key or purpose.
    """
    try:
        file = io.BytesIO(base64.b64decode(envelope, validate=True))
        content = json.loads(b"".join(age.decrypt(file, age.decrypt_header(age.read_header(file), identity))))
    except ValueError:
        raise AgeError(_FOREIGN.format("data for another key, or changed data")) from None
    if content["purpose"] != purpose:
        raise AgeError(_FOREIGN.format("data for another host, CA or list of files"))
    return dict(content["files"])
