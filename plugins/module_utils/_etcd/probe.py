# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask etcd's endpoints from this host, with the files of its API server. ``external`` judges the answers.

No result contains a secret. Of the keys in etcd, only their number is returned.
"""

from __future__ import annotations

import http.client
import json
import os
import socket
import ssl
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from urllib.parse import urlsplit

from .._common.https_json import Document, JsonClient, RequestFailed, certificate_of, unverified_context
from .._pki import x509
from . import client as etcd
from . import examination
from .external import (
    CLIENT_REFUSED,
    NO_CONNECTION,
    NO_ETCD,
    NO_TLS,
    OTHER_CA,
    OTHER_NAME,
    SERVER_CERTIFICATE,
    Answer,
    Look,
)

# OpenSSL's errors for unknown or wrong signers, and for names that do not match (X509_V_ERR_… in x509_vfy.h).
_SIGNERS = frozenset({2, 7, 18, 19, 20, 21, 24, 30})
_NAMES = frozenset({62, 64})
_ENDED, _PURPOSE = 10, 26
_TIMES = frozenset({9, _ENDED})
_ABOUT_CERTIFICATES = ("CERTIFICATE", "UNKNOWN_CA", "ACCESS_DENIED", "DECRYPT_ERROR")
# etcd's errors if user authentication is enabled, which the JSON gateway does not support.
# Source: etcd's api/v3rpc/rpctypes/error.go.
_AUTH = ("user name is empty", "permission denied", "invalid auth token", "CommonName of client")


def look(
    endpoints: Sequence[str], ca_file: str, cert_file: str, key_file: str, prefix: str, timeout: float
) -> Document:
    """Check client files and endpoints of external etcd on this host.

    Args:
        endpoints: https URLs.
        ca_file: absolute path of the CA that the API server trusts.
        cert_file: absolute path of its client certificate.
        key_file: absolute path of the certificate's key.
        prefix: the prefix of API servers' keys.
        timeout: seconds to wait for one answer.

    Returns:
        ``missing``: the files that do not exist. ``unfit``: path and reason if etcd would reject the files, or None.
        ``answers``: by endpoint, see ``external.Answer``. Without valid files, this host only tries to connect.
    """
    files = (ca_file, cert_file, key_file)
    missing = [path for path in files if not os.path.exists(path)]
    unfit = None if missing else unfitness(*files)
    shown = None if missing or unfit else files
    with ThreadPoolExecutor(max_workers=max(len(endpoints), 1)) as threads:
        answers = threads.map(lambda endpoint: ask(endpoint, shown, prefix, timeout), endpoints)
        by_endpoint = dict(zip(endpoints, (answer.as_dict() for answer in answers)))
    return {"missing": missing, "unfit": unfit, "answers": by_endpoint}


def examined(found: Document, files: Sequence[str], prefix: str, timeout: float, *, hashes: bool) -> list[Document]:
    """The members behind the answers of ``look``, with their data and their links; see ``examination.examine``."""
    view = Look.from_result(found) or Look()
    if not view.members:
        return []
    # This host may not reach the URLs that the members advertise. An alarm does not keep them from answering.
    urls = {answer.member: (endpoint,) for endpoint, answer in view.answers.items() if answer.able}
    listed = [replace(one, healthy=one.id in urls, client_urls=urls.get(one.id, ())) for one in view.members]
    members = examination.examine(listed, etcd.client_context(*files), timeout, prefix=prefix, hashes=hashes)
    return [member.as_dict() for member in members]


def unfitness(ca_file: str, cert_file: str, key_file: str) -> list[str] | None:
    """Why a server that trusts this CA would reject this client certificate.

    OpenSSL checks it in a TLS connection in memory. The server uses the same certificate, which the client does not
    verify.

    Returns:
        The wrong file and the reason, or None.
    """
    server, client = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), unverified_context()
    try:
        server.load_verify_locations(ca_file)
    except OSError as error:
        return [ca_file, f"no CA certificate ({_reason(error)})"]
    try:
        server.load_cert_chain(cert_file, key_file)
        client.load_cert_chain(cert_file, key_file)
    except ssl.SSLError as error:
        if "KEY_VALUES_MISMATCH" in str(error):
            return [key_file, f"not the key of {cert_file}"]
        return [cert_file, f"no certificate, or no unencrypted key in {key_file} ({_reason(error)})"]
    except OSError as error:
        return [cert_file, _reason(error)]
    server.verify_mode = ssl.CERT_REQUIRED
    server.verify_flags |= etcd.PARTIAL_CHAIN
    upward, downward = ssl.MemoryBIO(), ssl.MemoryBIO()
    ends = client.wrap_bio(downward, upward), server.wrap_bio(upward, downward, server_side=True)
    for _flight in range(3):  # TLS 1.3 takes two, 1.2 three
        for end in ends:
            try:
                end.do_handshake()
            except ssl.SSLWantReadError:
                continue
            except ssl.SSLCertVerificationError as error:
                if error.verify_code in _SIGNERS:
                    return [cert_file, f"a certificate that is not signed by {ca_file}"]
                return [cert_file, _described(error, _pem(cert_file), "clients")]
            except ssl.SSLError as error:
                return [cert_file, _reason(error)]
    return None


def ask(endpoint: str, files: tuple[str, str, str] | None, prefix: str, timeout: float) -> Answer:
    """The answer of one endpoint to a client with these files. Without files, only try to connect."""
    place = urlsplit(endpoint)
    host, port = place.hostname or "", place.port or 443
    try:
        plain = socket.create_connection((host, port), timeout)
    except (OSError, UnicodeError) as error:
        return Answer(failure=NO_CONNECTION, error=_no_connection(error, timeout))
    if files is None:
        plain.close()
        return Answer(asked=False)
    context = etcd.client_context(*files)
    connection = http.client.HTTPSConnection(host, port, timeout=timeout, context=context)
    try:
        connection.sock = context.wrap_socket(plain, server_hostname=host)
    except ssl.SSLCertVerificationError as error:
        plain.close()
        return _unverified(error, host, port, context, timeout)
    except OSError as error:  # OpenSSL's errors are among these
        plain.close()
        return _refused(error) or Answer(failure=NO_TLS, error=_no_connection(error, timeout))
    try:
        # With TLS 1.3, the server rejects a client certificate only after the handshake.
        connection.request("GET", "/version")
        version = json.loads(connection.getresponse().read().decode())["etcdserver"]
    except ConnectionError:
        return Answer(failure=CLIENT_REFUSED, error="closed after the client certificate")
    except (OSError, http.client.HTTPException, ValueError, KeyError, TypeError) as error:
        no_version = f"no version in answer to GET /version ({_reason(error)})"
        return _refused(error) or Answer(failure=NO_ETCD, error=no_version)
    finally:
        connection.close()
    return _gateway(endpoint, context, prefix, timeout, str(version))


def _gateway(endpoint: str, context: ssl.SSLContext, prefix: str, timeout: float, version: str) -> Answer:
    """The status of etcd. Without the JSON gateway, only the version is known."""
    queries: tuple[tuple[str, str, Document], ...] = (
        ("status", "/maintenance/status", {}),
        ("members", "/cluster/member/list", {}),
        ("alarms", "/maintenance/alarm", {"action": "GET"}),
        ("keys", "/kv/range", etcd.count_below(prefix)),
    )
    values: Document = {"version": version}
    for name, method, body in queries:
        try:
            values.update(_read(name, etcd.call(endpoint, context, method, timeout, body)))
        except RequestFailed as error:
            if name == "status" and error.status == 404:
                return _without_gateway(endpoint, context, timeout, version)
            values["auth"] = values.get("auth", False) or any(word in str(error) for word in _AUTH)
            values["error"] = str(error)
    return Answer(**values)


def _without_gateway(endpoint: str, context: ssl.SSLContext, timeout: float, version: str) -> Answer:
    """Whether it is a client port without the gateway, or a peer port. Only the client port serves /health."""
    try:
        JsonClient(endpoint, context, timeout).request("GET", "/health")
    except RequestFailed as error:
        if error.status == 404:
            return Answer(failure=NO_ETCD, error="etcd's port for peers")
    return Answer(version=version, gateway=False)


def _read(name: str, answer: Document) -> Document:
    """The fields of ``Answer`` that one answer of the gateway contains."""
    if name == "keys":
        return {"keys": int(answer.get("count", 0))}
    if name == "alarms":
        found = ((str(one.get("alarm", "")), str(one.get("memberID", ""))) for one in answer.get("alarms", ()))
        return {"alarms": tuple(found)}
    if name == "members":
        listed = answer.get("members", ())
        return {
            "members": tuple((str(one["ID"]), one.get("name", ""), tuple(one.get("clientURLs", ()))) for one in listed)
        }
    header = answer.get("header", {})
    return {
        "cluster": str(header.get("cluster_id", "")),
        "member": str(header.get("member_id", "")),
        "leader": str(answer.get("leader", "")),
        "learner": bool(answer.get("isLearner", False)),
    }


def _unverified(
    error: ssl.SSLCertVerificationError, host: str, port: int, context: ssl.SSLContext, timeout: float
) -> Answer:
    """The answer for a server certificate that was not accepted."""
    if error.verify_code in _SIGNERS:
        return Answer(failure=OTHER_CA, error=error.verify_message)
    if error.verify_code not in _NAMES:
        description = _described(error, certificate_of(host, port, timeout), "servers")
        return Answer(failure=SERVER_CERTIFICATE, error=description)
    context.check_hostname = False
    try:
        with socket.create_connection((host, port), timeout) as plain, context.wrap_socket(plain) as wrapped:
            names = [str(value) for _kind, value in (wrapped.getpeercert() or {}).get("subjectAltName", ())]
    except OSError:
        names = []
    return Answer(failure=OTHER_NAME, error=", ".join(names) or "no name")


def _described(error: ssl.SSLCertVerificationError, pem: str, users: str) -> str:
    """Why a certificate for servers or clients is not valid, with the time if it has expired."""
    if error.verify_code == _PURPOSE:
        return f"a certificate that is not for {users}"
    try:
        certificate = x509.parse(pem) if error.verify_code in _TIMES else None
    except x509.MalformedCertificate:
        certificate = None
    if certificate is None:
        return f"an invalid certificate ({error.verify_message})"
    ended = error.verify_code == _ENDED
    moment = certificate.not_after if ended else certificate.not_before
    verb = "expired" if ended else "starts"
    return f"a certificate that {verb} on {moment:%Y-%m-%d %H:%M} UTC"


def _pem(path: str) -> str:
    with open(path, encoding="ascii", errors="replace") as stream:
        return stream.read()


def _refused(error: Exception) -> Answer | None:
    """The answer if the server has rejected the client certificate with a TLS alert (RFC 8446, section 6.2)."""
    text = str(error).upper() if isinstance(error, ssl.SSLError) else ""
    if "ALERT" in text and any(word in text for word in _ABOUT_CERTIFICATES):
        return Answer(failure=CLIENT_REFUSED, error=_reason(error))
    return None


def _no_connection(error: Exception, timeout: float) -> str:
    return f"no answer within {timeout:.0f} s" if isinstance(error, socket.timeout) else _reason(error)


def _reason(error: Exception) -> str:
    """The reason of an error, without OpenSSL's numbers and line numbers."""
    reason = getattr(error, "reason", None)
    if isinstance(reason, str):
        return reason.lower().replace("_", " ")
    return getattr(error, "strerror", None) or str(error) or type(error).__name__
