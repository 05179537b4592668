# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bootstrap tokens and certificate keys in the form of kubeadm and the API server.

Sources: staging/src/k8s.io/cluster-bootstrap/token/api and cmd/kubeadm/app/phases/copycerts of Kubernetes 1.20.
"""

from __future__ import annotations

import base64
import datetime
import re
import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field

from .._common.https_json import Document

_ALPHABET = "0123456789abcdefghijklmnopqrstuvwxyz"
_TOKEN = re.compile(r"([a-z0-9]{6})\.([a-z0-9]{16})")
_CA_HASH = re.compile(r"sha256:[0-9a-f]{64}", re.IGNORECASE)
# The form of expiration times in the Secrets of tokens (RFC 3339, UTC).
TIME = "%Y-%m-%dT%H:%M:%SZ"
_GROUP = "system:bootstrappers:kubeadm:default-node-token"
SECRET_TYPE = "bootstrap.kubernetes.io/token"
SECRETS = "/api/v1/namespaces/kube-system/secrets"
# kubeadm uploads the shared certificates to this Secret. All runs share it.
UPLOADED = f"{SECRETS}/kubeadm-certs"
_UPLOADED_FOR = "kubeadm.ha/token-id"


@dataclass(frozen=True)
class Token:
    """A bootstrap token. Its id is public."""

    id: str
    secret: str = field(repr=False)

    def __str__(self) -> str:
        return f"{self.id}.{self.secret}"

    @property
    def path(self) -> str:
        """The path of its Secret in the API."""
        return f"{SECRETS}/bootstrap-token-{self.id}"


def new_token() -> Token:
    """A new random token."""
    return Token(_random(6), _random(16))


def parse_token(text: str) -> Token:
    """Read ``id.secret``.

    Raises:
        ValueError: it has another form. The message does not contain the text, which may be almost a secret.
    """
    match = _TOKEN.fullmatch(text)
    if match is None:
        raise ValueError(
            f"bootstrap token: found another form with {len(text)} characters, expected 6 characters, a dot and 16 "
            "characters from a-z and 0-9 [BootstrapToken]. Use the token that join_credentials returns."
        )
    return Token(*match.groups())


def check_ca_hash(text: str) -> None:
    """Check the form of a discovery hash. It identifies the cluster's CA and is not secret.

    Raises:
        ValueError: it has another form.
    """
    if _CA_HASH.fullmatch(text) is None:
        raise ValueError(
            f"discovery hash: found {text!r}, expected sha256: and 64 hexadecimal digits [InvalidVariable]. "
            "Use the ca_hash that join_credentials returns."
        )


def token_secret(
    token: Token, expires: datetime.datetime, description: str, groups: Sequence[str] = (_GROUP,)
) -> Document:
    """The Secret of a token that is valid until ``expires`` (UTC)."""
    values = {
        "token-id": token.id,
        "token-secret": token.secret,
        "expiration": expires.strftime(TIME),
        "description": description,
        "usage-bootstrap-authentication": "true",
        "usage-bootstrap-signing": "true",
        "auth-extra-groups": ",".join(groups),
    }
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": f"bootstrap-token-{token.id}", "namespace": "kube-system"},
        "type": SECRET_TYPE,
        "data": {key: base64.b64encode(value.encode()).decode() for key, value in values.items()},
    }


def expiration(secret: Document | None) -> datetime.datetime:
    """The expiration time of a token. Without a time it never expires, and without a Secret it has expired."""
    if secret is None:
        return datetime.datetime.min.replace(tzinfo=datetime.timezone.utc)
    try:
        text = base64.b64decode(secret["data"]["expiration"]).decode()
        return datetime.datetime.strptime(text, TIME).replace(tzinfo=datetime.timezone.utc)
    except KeyError:
        return datetime.datetime.max.replace(tzinfo=datetime.timezone.utc)
    except ValueError:
        return datetime.datetime.min.replace(tzinfo=datetime.timezone.utc)


def uploaded_for(uploaded: Document) -> str | None:
    """The id of the token that belongs to these uploaded certificates, or None."""
    return (uploaded["metadata"].get("annotations") or {}).get(_UPLOADED_FOR)


def upload_for(uploaded: Document, token_id: str) -> Document:
    """The uploaded certificates with the id of the token that belongs to them."""
    metadata = uploaded["metadata"]
    annotations = {**(metadata.get("annotations") or {}), _UPLOADED_FOR: token_id}
    return {**uploaded, "metadata": {**metadata, "annotations": annotations}}


def new_certificate_key() -> str:
    """A new AES-256 key in hexadecimal, like those of ``kubeadm certs certificate-key``."""
    return secrets.token_hex(32)


def _random(length: int) -> str:
    return "".join(secrets.choice(_ALPHABET) for _index in range(length))
