# SPDX-License-Identifier: GPL-3.0-or-later
"""A small HTTPS server on 127.0.0.1 whose answers a test defines."""

from __future__ import annotations

import contextlib
import http.server
import json
import socket
import ssl
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .certificates import Identity

ADDRESS = "127.0.0.1"


@dataclass(frozen=True)
class Request:
    """A request from a client."""

    method: str
    path: str
    body: Any = None
    content_type: str | None = None
    authorization: str | None = None


Answer = tuple[int, Any]


@dataclass
class Server:
    """A running server.

    Attributes:
        url: its address.
        requests: the received requests, in order.
    """

    url: str
    requests: list[Request] = field(default_factory=list)

    @property
    def paths(self) -> list[str]:
        return [request.path for request in self.requests]


@contextlib.contextmanager
def serve(
    answer: Callable[[Request], Answer],
    ca: Identity,
    folder: Path,
    *,
    client_certificate: bool = False,
    address: str = ADDRESS,
    cuts: Callable[[], bool] = bool,
) -> Iterator[Server]:
    """Start a server. ``answer`` returns a status and a body. Text is sent unchanged, and everything else as JSON.

    While ``cuts`` returns True, connections end during the handshake, as at a load balancer without a ready server.
    """
    ca.issue("server", address=address).write(folder, "server")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.crt", folder / "server.key")
    if client_certificate:
        context.load_verify_locations(cadata=ca.pem)
        context.verify_mode = ssl.CERT_REQUIRED

    class Handler(http.server.BaseHTTPRequestHandler):
        timeout = 5

        def _handle(self) -> None:
            length = int(self.headers.get("Content-Length") or 0)
            body = json.loads(self.rfile.read(length)) if length else None
            headers = (self.headers.get(name) for name in ("Content-Type", "Authorization"))
            request = Request(self.command, self.path, body, *headers)
            running.requests.append(request)
            status, document = answer(request)
            payload = (document if isinstance(document, str) else json.dumps(document)).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(payload)))
            self.end_headers()
            self.wfile.write(payload)

        do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = _handle

        def log_message(self, format: str, *args: object) -> None:
            """No log."""

    class QuietServer(http.server.ThreadingHTTPServer):
        daemon_threads = True

        def verify_request(self, request: Any, client_address: object) -> bool:
            if not cuts():
                return True
            socket.socket.recv(request, 1 << 16)  # unread data would turn the end into a reset
            return False

        def handle_error(self, request: object, client_address: object) -> None:
            """No log, because some tests cause failed handshakes."""

    server = QuietServer((address, 0), Handler)
    # Each connection has its own thread for the handshake, so that a client that disconnects does not stop the server.
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    running = Server(f"https://{address}:{server.server_port}")
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True)
    thread.start()
    try:
        yield running
    finally:
        server.shutdown()
        server.server_close()
        thread.join()


def unused_url() -> str:
    """A URL on this machine without a server."""
    with socket.socket() as probe:
        probe.bind((ADDRESS, 0))
        return f"https://{ADDRESS}:{probe.getsockname()[1]}"
