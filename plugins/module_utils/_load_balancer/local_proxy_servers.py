# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The servers of a node's own HAProxy. Each node runs a copy of this file, so it imports nothing of the collection.

The servers change through HAProxy's socket, and never by a reload. After a reload, the old process would keep its
connections without checking their servers, and a kubelet would wait for a dead one.
"""

from __future__ import annotations

import contextlib
import fcntl
import http.client
import ipaddress
import json
import os
import random
import socket
import ssl
import sys
import time
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any

STATE = "/var/lib/kubeadm.ha/local-proxy.json"
# The packages of all distributions have this folder, and SELinux lets HAProxy write there.
SOCKET = "/var/lib/haproxy/local-proxy.sock"
CA = "/etc/kubernetes/pki/ca.crt"
CERTIFICATE = "/var/lib/kubelet/pki/kubelet-client-current.pem"
API_PORT = 6443
BACKEND = "kube_apiserver"
OWN = "own"
OTHERS = tuple(f"other{number}" for number in range(1, 32))
SPARES = tuple(f"spare{number}" for number in range(1, 32))
NODES = "/api/v1/nodes?labelSelector=node-role.kubernetes.io%2Fcontrol-plane"
JOIN_SECONDS = 86400
WATCH_SECONDS = 300
RETRY_SECONDS = 5
TIMEOUT_SECONDS = 5

Servers = dict[str, int]
"""By address, the time until which a control plane may take to join. It is 0 after the API has listed it."""


def load() -> Servers:
    """The list of this host; empty if it is missing or damaged."""
    try:
        with open(STATE, encoding="utf-8") as stream:
            return {str(ipaddress.ip_address(address)): int(until) for address, until in json.load(stream).items()}
    except (OSError, ValueError, TypeError, AttributeError):
        return {}


def save(servers: Servers) -> None:
    """Replace the list, so that it is complete after a power failure."""
    with open(f"{STATE}.new", "w", encoding="utf-8") as stream:
        json.dump(servers, stream, sort_keys=True)
        stream.flush()
        os.fsync(stream.fileno())
    os.replace(stream.name, STATE)


@contextlib.contextmanager
def locked() -> Iterator[None]:
    """A run of Ansible and the services change the same list."""
    os.makedirs(os.path.dirname(STATE), mode=0o700, exist_ok=True)
    folder = os.open(os.path.dirname(STATE), os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        yield
    finally:
        os.close(folder)


def expecting(servers: Servers, addresses: Collection[str], now: float) -> Servers:
    """The list with more control planes, which may not have joined yet."""
    return {**dict.fromkeys(addresses, int(now) + JOIN_SECONDS), **servers}


def following(servers: Servers, listed: Collection[str], now: float, answers: Callable[[str], bool]) -> Servers:
    """The list after the API has listed these control planes.

    A server stays while it serves this cluster, and nothing goes unless a server that stays answers. After a restore,
    the API can list only control planes that no longer exist.
    """
    unlisted = {address: until for address, until in servers.items() if address not in listed}
    kept = {address: until for address, until in unlisted.items() if until > now or answers(address)}
    found = {**kept, **dict.fromkeys(listed, 0)}
    return found if len(kept) == len(unlisted) or any(map(answers, found)) else {**unlisted, **found}


def commands(used: Mapping[str, str], addresses: Collection[str], is_own: Callable[[str], bool]) -> list[str]:
    """What gives HAProxy these servers, with and without checks. One that stays keeps its slots and connections.

    Args:
        used: the addresses of HAProxy's enabled servers, by slot.
        addresses: the wanted ones.
        is_own: whether this host has an address.
    """
    # A failed check closes connections, so that their clients try another server. The only one needs no checks.
    is_checked = len(addresses) > 1
    kept = {slot: address for slot, address in used.items() if address in addresses and (is_checked or slot in SPARES)}
    found = [
        f"{verb} server {BACKEND}/{slot}"
        for slot in sorted(used.keys() - kept.keys())
        for verb in ("disable", "shutdown sessions")
    ]
    for slots in ((OWN, *OTHERS) if is_checked else (), SPARES):
        for address in sorted({*addresses}.difference(map(kept.get, slots))):
            free = (slot for slot in slots if slot not in kept and (slot != OWN or is_own(address)))
            if slot := next(free, None):
                kept[slot] = address
                found += [f"set server {BACKEND}/{slot} addr {address}", f"enable server {BACKEND}/{slot}"]
    return found


def enabled(state: str) -> dict[str, str]:
    """The addresses of the servers that are not in maintenance, by slot, from the answer to ``show servers state``."""
    rows = (line.split() for line in state.splitlines() if not line.startswith("#"))
    return {row[3]: str(ipaddress.ip_address(row[4])) for row in rows if len(row) > 6 and not int(row[6]) & 1}


def ask(command: str) -> str:
    """HAProxy's answer. Raises OSError if it does not run."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(TIMEOUT_SECONDS)
        connection.connect(SOCKET)
        connection.sendall(f"{command}\n".encode())
        with connection.makefile(encoding="utf-8") as answer:
            return answer.read()


def in_use() -> dict[str, str]:
    return enabled(ask(f"show servers state {BACKEND}"))


def is_own(address: str) -> bool:
    """The kernel reaches an address of this host from the same address. This sends no packet."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with contextlib.suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as probe:
        probe.connect((address, API_PORT))
        return bool(probe.getsockname()[0] == address)
    return False


def apply(patience: float = 0.0) -> None:
    """Give HAProxy the list. Raises OSError if it does not answer within this many seconds."""
    deadline = time.monotonic() + patience
    while True:
        try:
            with locked():
                servers = load()
                for command in commands(in_use(), servers, is_own) if servers else ():
                    ask(command)
            return
        except OSError:
            if time.monotonic() >= deadline:
                raise
            time.sleep(0.05)


@contextlib.contextmanager
def request(host: str, port: int, path: str, seconds: float = TIMEOUT_SECONDS) -> Iterator[http.client.HTTPResponse]:
    """A response with status 200. This reads the certificates each time, because they are renewed."""
    context = ssl.create_default_context(cafile=CA)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # Python 3.13 would refuse CAs that Kubernetes accepts
    context.load_cert_chain(CERTIFICATE)
    with contextlib.closing(http.client.HTTPConnection("kubernetes")) as connection:
        # Each API server has this name, also while the cluster has another endpoint.
        with socket.create_connection((host, port), TIMEOUT_SECONDS) as plain:
            connection.sock = context.wrap_socket(plain, server_hostname="kubernetes")
        connection.sock.settimeout(seconds)
        connection.request("GET", path)
        response = connection.getresponse()
        if response.status != 200:
            raise OSError(f"GET {path}: {response.status} {response.reason}")
        yield response


def answers(address: str) -> bool:
    """Whether an API server of this cluster is at the address."""
    with contextlib.suppress(OSError, http.client.HTTPException), request(address, API_PORT, "/version"):
        return True
    return False


def address_of(node: Mapping[str, Any]) -> str:
    """Empty until its kubelet has reported one. A second one is of the other IP family."""
    found = (one["address"] for one in node.get("status", {}).get("addresses", ()) if one["type"] == "InternalIP")
    return next((str(ipaddress.ip_address(address)) for address in found), "")


def follow(host: str, port: int) -> None:
    """Update the list from the API, and return when the control planes change or some minutes have passed."""
    # With version 0, the API server answers from its cache.
    with request(host, port, f"{NODES}&resourceVersion=0") as response:
        nodes = json.load(response)
    known = {node["metadata"]["name"]: address_of(node) for node in nodes["items"]}
    listed, before = {*known.values()} - {""}, load()
    after = following(before, listed, time.time(), answers)
    with locked():  # not while servers are asked, which would delay HAProxy's start
        if load() != before:
            return
        if after != before:
            save(after)
    if after.keys() != before.keys():
        log(f"servers: {', '.join(sorted(after))}")
    apply()
    is_leaving = any(not until and address not in listed for address, until in after.items())
    seconds = int((2 * RETRY_SECONDS if is_leaving else WATCH_SECONDS) * random.uniform(1, 2))
    watch = f"{NODES}&watch=true&resourceVersion={nodes['metadata']['resourceVersion']}&timeoutSeconds={seconds}"
    with request(host, port, watch, seconds + 30) as response:
        for event in map(json.loads, response):
            node = event["object"]
            if event["type"] != "MODIFIED" or known.get(node["metadata"]["name"]) != address_of(node):
                return


def log(text: str) -> None:
    sys.stderr.write(f"{text}\n")
    sys.stderr.flush()


def main(arguments: list[str]) -> None:
    """Without arguments, give a new HAProxy the list. With its address and port, follow the cluster for ever."""
    if not arguments:
        apply(patience=10)
        return
    reported = ""
    while True:
        try:
            follow(arguments[0], int(arguments[1]))
            reported = ""
        except (OSError, ValueError, KeyError, http.client.HTTPException) as error:
            # The node has not joined yet, or no API server answers. The list stays as it is.
            if repr(error) != reported:
                reported = repr(error)
                log(f"waiting: {error}")
        time.sleep(random.uniform(1, RETRY_SECONDS))  # so that the nodes of a large cluster do not ask at once


if __name__ == "__main__":
    main(sys.argv[1:])
