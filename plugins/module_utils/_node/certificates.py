# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificates on a host: in files, and as its servers present them."""

from __future__ import annotations

import contextlib
import datetime
import os
from collections.abc import Iterator
from urllib.parse import urlsplit

from .._common import constants, https_json
from .._common.files import read_text
from .._kubernetes import kubeconfig
from .._pki import expiry, x509
from .._pki import files as pki
from .._pki.expiry import Expiry
from . import own_node, static_pods

_LOOPBACK = "127.0.0.1"


def find() -> list[Expiry]:
    """Every certificate in the files of this host, soonest expiry first. Unreadable files are left out."""
    client = constants.KUBELET_CERTIFICATE
    is_lost = own_node.has_run() and not os.path.lexists(client)
    return sorted([*(Expiry.of(path, one) for path, one in parsed()), *([expiry.LOST] if is_lost else [])])


def due(days: int = expiry.DAYS) -> list[Expiry]:
    """Those that expire within so many days."""
    now = datetime.datetime.now(datetime.timezone.utc)
    return [one for one in find() if one.is_due(now, days)]


def authority_keys() -> list[str]:
    """The private keys of CAs on this host."""
    return [str(pair.private) for pair in pki.ALL if pair.authority and os.path.exists(str(pair.private))]


def parsed() -> Iterator[tuple[str, x509.Certificate]]:
    """The path and the certificate of each readable file."""
    for path in _paths():
        try:
            text = read_text(path) or ""
            yield path, x509.parse(kubeconfig.parse(text).certificate if path.endswith(".conf") else text)
        except (OSError, ValueError):
            continue


def _paths() -> list[str]:
    """Files that may have a certificate."""
    etcd_client = static_pods.flags_of(read_text(constants.POD_MANIFESTS[0]) or "").get("etcd-certfile")
    # The kubelet does not use the certificate that it signed itself if it has requested one.
    requested = os.path.exists(expiry.KUBELET_REQUESTED_SERVING)
    serving = expiry.KUBELET_REQUESTED_SERVING if requested else expiry.KUBELET_SERVING.public
    found = [*expiry.AUTHORITIES, *expiry.BY_KUBEADM, constants.KUBELET_CERTIFICATE, serving, etcd_client]
    return list(dict.fromkeys(path for path in found if path))


def served(timeout: float = 3.0) -> list[Expiry]:
    """The certificates that the servers of this host present. Instead of a path, each has ``port NUMBER``."""
    found = []
    for address, port in _servers():
        with contextlib.suppress(ValueError):
            certificate = x509.parse(https_json.certificate_of(address, port, timeout))
            found.append(Expiry.of(f"port {port}", certificate))
    return found


def _servers() -> Iterator[tuple[str, int]]:
    """Where the API server, etcd and the kubelet of this host listen."""
    api = read_text(constants.POD_MANIFESTS[0])
    if api:
        flags = static_pods.flags_of(api)
        yield flags.get("bind-address", _LOOPBACK), int(flags.get("secure-port", constants.API_PORT))
    etcd = static_pods.flags_of(read_text(constants.ETCD_MANIFEST) or "")
    for name in ("listen-client-urls", "listen-peer-urls"):
        url = urlsplit(etcd.get(name, "").partition(",")[0])
        if url.hostname and url.port:
            yield url.hostname, url.port
    yield _LOOPBACK, constants.KUBELET_PORTS[1]
