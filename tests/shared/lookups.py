# SPDX-License-Identifier: GPL-3.0-or-later
"""A client that queries cluster DNS all the time."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from support import api, host

CLIENT = """
import json, os, socket, sys, time
from concurrent.futures import ThreadPoolExecutor

address, seconds, stop = sys.argv[1], int(sys.argv[2]), sys.argv[3]
labels = b"".join(bytes([len(part)]) + part for part in b"kubernetes.default.svc.cluster.local".split(b"."))
query = bytes.fromhex("abcd01000001000000000000") + labels + bytes.fromhex("0000010001")

def look_up(started):
    for attempt in range(1, 61):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(1)
            try:
                client.connect((address, 53))
                client.send(query)
                client.recv(512)
                return started, time.time() - started
            except OSError:
                time.sleep(max(0, started + attempt - time.time()))
    return started, 60.0

with ThreadPoolExecutor(200) as pool:
    found, first = [], time.time()
    for number in range(10 * seconds):
        if os.path.exists(stop):
            break
        time.sleep(max(0, first + number / 10 - time.time()))
        found.append(pool.submit(look_up, time.time()))
print(json.dumps([lookup.result() for lookup in found]))
"""
"""Starts ten lookups a second. Each lookup repeats its query every second, from a new port, until it has an answer."""


def look_up(client: str, address: str, seconds: int, stop: str = "") -> list[tuple[float, float]]:
    """Look up a name from a host. Return the start time and the duration of each lookup, in seconds.

    Args:
        client: the host that sends the queries.
        address: the address of cluster DNS.
        seconds: how long new lookups start.
        stop: a file on the host. When it exists, no new lookups start.
    """
    printed = host(client).check_output("python3 -c %s %s %s %s", CLIENT, address, str(seconds), stop)
    return [tuple(lookup) for lookup in json.loads(printed)]


@contextlib.contextmanager
def looking_up(client: str) -> Iterator[list[float]]:
    """Look up a name from a host, for at most two hours. Afterwards, the list has the seconds of each lookup."""
    address = api().get("/api/v1/namespaces/kube-system/services/kube-dns")["spec"]["clusterIP"]
    stop, waits = "/run/stop-lookups", []
    host(client).check_output(f"rm -f {stop}")
    with ThreadPoolExecutor(1) as pool:
        pending = pool.submit(look_up, client, address, 7200, stop)
        try:
            yield waits
        finally:
            host(client).check_output(f"touch {stop}")
        waits += [waited for _started, waited in pending.result()]
