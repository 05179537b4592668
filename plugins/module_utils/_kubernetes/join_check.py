# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the credentials for a join before kubeadm uses them. kubeadm would retry for five minutes."""

from __future__ import annotations

from functools import partial

from .._common import wait
from .._common.https_json import JsonClient, RequestFailed, verified_context
from .._common.problems import Problem
from .._pki import x509
from . import client as kube_api
from . import join_tokens

# A new token reaches the caches of all API servers after some seconds.
PATIENCE = 10.0
_AGAIN = "Run again. It was deleted or has expired."


def check(
    host: str,
    endpoint: str,
    token: join_tokens.Token,
    ca_hash: str,
    *,
    downloads: bool,
    patience: float = PATIENCE,
    timeout: float = 5.0,
) -> list[Problem]:
    """Why a host cannot join with these credentials.

    Args:
        host: the joining host.
        endpoint: the cluster's endpoint, ``host:port``.
        token: the bootstrap token.
        ca_hash: the hash of the cluster's CA.
        downloads: kubeadm downloads the shared certificates from the API.
        patience: seconds to repeat a failed check.
        timeout: seconds to wait for one answer.

    Returns:
        No problem if the cluster does not answer, because kubeadm waits for it.
    """
    ask = partial(_ask, host, endpoint, token, ca_hash, downloads, timeout)
    problem, _temporary = wait.result(ask, patience, 0.5, done=lambda answer: not all(answer))
    return [problem] if problem else []


def _ask(
    host: str, endpoint: str, token: join_tokens.Token, ca_hash: str, downloads: bool, timeout: float
) -> tuple[Problem | None, bool]:
    """A problem or None, and whether it can end within seconds."""
    server = f"https://{endpoint}"
    try:
        info = kube_api.cluster_info(server, timeout)
        if info is None:
            return None, False
        published = {certificate.public_key_hash for certificate in x509.parse_all(info.ca)}
    except (RequestFailed, x509.MalformedCertificate):
        return None, False
    if ca_hash.lower() not in published:
        found = f"{', '.join(sorted(published))} at {endpoint}"
        action = "Check which cluster the endpoint reaches from this host."
        return Problem(host, "discovery hash", found, ca_hash, action, "ForeignCluster"), False
    # The token is a secret, so it is only sent to a server with a certificate of this CA.
    client = JsonClient(server, verified_context(info.ca), timeout, token=str(token))
    return _try(host, client, token, downloads)


def _try(host: str, client: JsonClient, token: join_tokens.Token, downloads: bool) -> tuple[Problem | None, bool]:
    """Read an object with this token. The result is that of ``_ask``."""
    try:
        uploaded = client.request("GET", join_tokens.UPLOADED if downloads else kube_api.CLUSTER_INFO)
    except RequestFailed as error:
        if error.status == 401:
            subject, found = f"bootstrap token {token.id}", "a token that the API server rejects"
            return Problem(host, subject, found, "a valid token", _AGAIN, "BootstrapToken"), True
        if error.status == 404 and downloads:
            subject, expected = "uploaded certificates", "the certificates of this run"
            return Problem(host, subject, "none in the cluster", expected, _AGAIN, "UploadedCertificates"), False
        return None, False
    other = join_tokens.uploaded_for(uploaded) if downloads else None
    if other and other != token.id:
        found, expected = f"those of another run, with token {other}", f"those of this run, with token {token.id}"
        action = "Wait until the other run ends, and run again."
        return Problem(host, "uploaded certificates", found, expected, action, "UploadedCertificates"), False
    return None, False
