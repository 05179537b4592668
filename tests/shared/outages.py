# SPDX-License-Identifier: GPL-3.0-or-later
"""When API servers are down, as a client sees it."""

from __future__ import annotations

import contextlib
import http.client
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass


@dataclass
class Outage:
    """From a refused connection until the server is ready. A slow answer on a busy machine begins none."""

    host: str
    begin: float
    end: float

    def __repr__(self):
        return f"{self.host} at {time.strftime('%T', time.localtime(self.begin))} for {self.end - self.begin:.1f} s"


def _watch(name, server, found, over):
    context, outage = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), None
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    while not over.wait(0.25):
        asked = time.time()
        try:
            with contextlib.closing(http.client.HTTPSConnection(server, timeout=5, context=context)) as connection:
                connection.request("GET", "/readyz")
                if connection.getresponse().status == 200:
                    outage = None
        except ConnectionRefusedError:
            if not outage:
                found.append(outage := Outage(name, time.time(), time.time()))
        except (OSError, http.client.HTTPException):
            continue
        if outage:
            outage.end = max(outage.end, asked)


@contextlib.contextmanager
def outages(servers):
    """Watch the servers, given as ADDRESS:PORT by name. Yield the list of their outages."""
    found, over = [], threading.Event()
    with ThreadPoolExecutor(len(servers)) as pool:
        watchers = [pool.submit(_watch, name, server, found, over) for name, server in servers.items()]
        try:
            yield found
        finally:
            over.set()
    for watcher in watchers:
        watcher.result()


def overlapping(found):
    return [
        (one, other) for one in found for other in found if one is not other and one.begin <= other.begin <= one.end
    ]
