# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""JSON over HTTPS with client certificates, for API servers and etcd. It needs only the standard library."""

from __future__ import annotations

import http.client
import json
import re
import socket
import ssl
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import urlsplit

from .files import secret_file
from .problems import Failure, Problem

Document = dict[str, Any]

_REQUEST = re.compile(r"([A-Z]+ https://\S+): (.*)", re.DOTALL)
_LONGEST_LINE = 4 << 20
_LONGEST_REASON = 1 << 16
# A load balancer ends all connections to a server that fails its health checks, also during the handshake.
_CUT = (ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError, http.client.IncompleteRead)


class RequestFailed(Failure):
    """A request failed.

    Attributes:
        status: the HTTP status, or 0 without an answer.
    """

    def __init__(self, message: str, status: int = 0) -> None:
        self.status = status
        super().__init__(message)

    @property
    def request(self) -> str:
        """The method and the URL, or empty if the message lacks them."""
        plain = _REQUEST.fullmatch(str(self))
        return plain[1] if plain else ""

    @property
    def reason(self) -> str:
        """The message without the request."""
        return _REQUEST.sub(r"\2", str(self)).rstrip(".")

    def explained(self) -> str:
        # The plain text has no code, because other messages quote it as their reason.
        if not (plain := _REQUEST.fullmatch(str(self))):
            return str(self)
        action = "Run the same command again. If the error stays, run health.yml, and see the log of this server."
        return str(Problem(socket.gethostname(), plain[1], f'"{plain[2]}"', "success", action, "RequestFailed"))


class NoAnswer(RequestFailed):
    """The server accepted the connection, but did not answer in time, or ended it before the answer."""


def url(host: str, port: int) -> str:
    """``https://host:port``, with brackets around an IPv6 address."""
    return f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"


class JsonClient:
    """A client of one HTTPS server. It opens a new connection for each request, because a load balancer may move."""

    def __init__(self, server: str, context: ssl.SSLContext, timeout: float, *, token: str = "") -> None:
        try:
            address = urlsplit(server)
            host, port = address.hostname, address.port
        except ValueError as error:
            raise RequestFailed(f"{server!r}: {error}") from error
        if host is None:
            raise RequestFailed(f"{server!r} is not a URL with a host")
        self.server = server
        self._host, self._port = host, port or 443
        self._context, self._timeout = context, timeout
        self._authorization = {"Authorization": f"Bearer {token}"} if token else {}

    def request(
        self,
        method: str,
        path: str,
        body: Document | str | None = None,
        content_type: str = "application/json",
        *,
        before_sending: Callable[[], object] | None = None,
        timeout: float | None = None,
        warnings: list[str] | None = None,
        accept: str = "application/json",
    ) -> Document:
        """Send one request, and return the JSON object of the answer, or ``{"text": …}`` for other answers.

        Args:
            before_sending: runs after the connection and before the request. If it raises an error, nothing is sent.
            timeout: seconds, instead of the client's timeout.
            warnings: gets the warnings of the answer.
            accept: the type of the answer.

        Raises:
            NoAnswer: see there.
            RequestFailed: there is no connection, or the status is not 2xx.
        """
        connection, connected = self._connection(timeout), False
        try:
            payload = None if body is None else (body if isinstance(body, str) else json.dumps(body)).encode()
            headers = {"Accept": accept, **self._authorization}
            if payload is not None:
                headers["Content-Type"] = content_type
            connection.connect()
            connected = True
            if before_sending:
                before_sending()
            connection.request(method, path, payload, headers)
            response = connection.getresponse()
            text = response.read().decode("utf-8", "replace")
            if warnings is not None:
                warnings += response.headers.get_all("Warning", [])
        except (OSError, http.client.HTTPException, UnicodeError) as error:
            accepted = connected or connection.sock is not None  # also before the end of the TLS handshake
            failure = NoAnswer if accepted and isinstance(error, (socket.timeout, *_CUT)) else RequestFailed
            raise failure(f"{method} {self.server}{path}: {error}") from error
        finally:
            connection.close()
        if not 200 <= response.status < 300:
            raise RequestFailed(f"{method} {self.server}{path}: {response.status} {_reason(text)}", response.status)
        try:
            document = json.loads(text)
        except ValueError:
            document = None
        return document if isinstance(document, dict) else {"text": text}

    def stream(self, path: str, body: Document) -> Iterator[Document]:
        """Post a request, and yield each line of the answer, which is a JSON object.

        Raises:
            RequestFailed: as in ``request``. It can also come after some lines: the connection ends or times out, or a
                line is not a JSON object.
        """
        connection = self._connection()
        try:
            connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
            response = connection.getresponse()
            if not 200 <= response.status < 300:
                text = response.read(_LONGEST_REASON).decode("utf-8", "replace")
                raise RequestFailed(f"POST {self.server}{path}: {response.status} {_reason(text)}", response.status)
            while line := response.readline(_LONGEST_LINE):
                document = json.loads(line)
                if not isinstance(document, dict):
                    raise ValueError("a line is not a JSON object")
                yield document
        except (OSError, http.client.HTTPException, ValueError) as error:
            raise RequestFailed(f"POST {self.server}{path}: {error or type(error).__name__}") from error
        finally:
            connection.close()

    def _connection(self, timeout: float | None = None) -> http.client.HTTPSConnection:
        seconds = self._timeout if timeout is None else timeout
        return http.client.HTTPSConnection(self._host, self._port, timeout=seconds, context=self._context)


def _reason(text: str) -> str:
    """The text of an error. Kubernetes has it in ``message``, etcd in ``error``."""
    try:
        document = json.loads(text)
        return str(document.get("message") or document.get("error") or text)
    except (ValueError, AttributeError):
        # A health check lists all its parts, and marks the failed ones.
        return ("; ".join(re.findall(r"^\[-](.*)", text, re.MULTILINE)) or text.strip())[:300]


def verified_context(ca: str) -> ssl.SSLContext:
    """Trust only this CA (PEM)."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=ca)
    return context


def unverified_context() -> ssl.SSLContext:
    """Trust every server. Use it only to read public data, and never send a secret with it."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def certificate_of(host: str, port: int, timeout: float) -> str:
    """The certificate that a server presents (PEM), or empty if there is no server."""
    context = unverified_context()
    try:
        with socket.create_connection((host, port), timeout) as plain, context.wrap_socket(plain) as wrapped:
            return ssl.DER_cert_to_PEM_cert(wrapped.getpeercert(binary_form=True) or b"")
    except OSError:
        return ""


def present_certificate(context: ssl.SSLContext, certificate: str, key: str) -> None:
    """Use this client certificate (PEM texts). OpenSSL reads it from a path, so the path is one in memory."""
    with secret_file(f"{certificate}\n{key}\n") as (path, _descriptor):
        context.load_cert_chain(path)


def split_endpoint(endpoint: str) -> tuple[str, int]:
    """Split ``host:port``, with brackets around an IPv6 address.

    Raises:
        ValueError: the text has another form.
    """
    host, separator, port = endpoint.rpartition(":")
    if host.startswith("[") and host.endswith("]"):
        host = host[1:-1]
    elif ":" in host:
        raise ValueError(f"{endpoint!r}: an IPv6 address needs brackets")
    if not separator or not host or not re.fullmatch("[1-9][0-9]{0,4}", port) or int(port) > 65535:
        raise ValueError(f"{endpoint!r} is not host:port")
    return host, int(port)
