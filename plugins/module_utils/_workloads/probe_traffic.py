# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send requests from the network of a probe pod. This runs on its node.

The pod's image has no tools, so this process enters its network namespace. Its token never leaves the node.
"""

from __future__ import annotations

import contextlib
import ctypes
import glob
import itertools
import os
import re
import socket
import struct
import time
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any

from .._common import repeated, wait
from .._common.files import read_text
from .._common.https_json import JsonClient, RequestFailed, verified_context
from .._common.problems import Problem
from .._inspection import probes
from .probe_pods import not_possible
from .verdict import FAIL, WARN, Record, record

_ACCOUNT = "root/var/run/secrets/kubernetes.io/serviceaccount"
_CLONE_NEWNET, _IP_MTU, _IPV6_MTU = 0x40000000, 14, 24
_SECONDS = 3.0
_SMALL_PACKET = 100


def send(pod: Mapping[str, Any], seconds: float) -> list[Record]:
    """The findings, after up to these seconds without success. This process stays in the pod's network.

    If only one of several peers or API servers does not answer, that is a warning: this node is not to blame.
    """
    try:
        process = _enter(pod["uid"], pod["addresses"][0])
    except OSError as error:
        return [not_possible(pod["node"], f"no way into its network ({error})")]
    attempts = itertools.count()
    failures: list[Record] = []

    def is_settled(found: list[Record]) -> bool:
        failures.extend(found)
        return not found or (next(attempts) >= 2 and all(one["status"] != FAIL for one in found))

    found = wait.result(lambda: [*_attempt(pod, process)], seconds, 1, done=is_settled)
    if not os.path.exists(process):
        return [not_possible(pod["node"], "a pod that was deleted")]
    still_failing = {_target(one) for one in found}
    for one in failures:
        if _target(one) not in still_failing:
            repeated.note(one["subject"], [one["found"]])
    return found


def _target(finding: Record) -> str:
    """The same for an API server that does not answer, and for one that rejects the token."""
    return finding["subject"].removesuffix(", from a pod")


def _enter(uid: str, address: str) -> str:
    for process in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(OSError):
            groups = (read_text(f"{process}/cgroup") or "").replace("_", "-")
            if uid in groups and os.path.exists(f"{process}/{_ACCOUNT}/token"):
                break
    else:
        raise OSError("no process with a token")
    with open(f"{process}/ns/net", "rb") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), _CLONE_NEWNET):
            raise OSError(os.strerror(ctypes.get_errno()))
    with socket.socket(_family(address), socket.SOCK_DGRAM) as own:
        own.bind((address, 0))  # a sandboxed runtime has taken the address away
    return process


def _attempt(pod: Mapping[str, Any], process: str) -> Iterator[Record]:
    node, resolver = pod["node"], read_text(f"{process}/root/etc/resolv.conf") or ""
    name = "kubernetes.default." + next(iter(re.findall(r"(?m)^search .*? (svc\.\S+)", resolver)), "svc.cluster.local")
    with ThreadPoolExecutor(12) as pool:
        servers = re.findall(r"(?m)^nameserver (\S+)", resolver)[:1] if pod["has_dns"] else []
        names = {one: pool.submit(probes.lookup, one, name, _SECONDS) for one in servers}
        answers = {one: pool.submit(_ask, one, process) for one in (pod["service"], *pod["api_servers"])}
        peers = {f"{one} on {other}": pool.submit(_reach, one) for other, both in pod["peers"].items() for one in both}
    silent = [
        (FAIL, one) for one in probes.problems(node, probes.DNS, {key: one.result() for key, one in names.items()})
    ]
    for server, error in ((server, one.result()) for server, one in answers.items()):
        if error and error.status == 401 and server != pod["service"]:
            action = "Compare sa.key, sa.pub, --service-account-issuer and the clock with the other control planes."
            problem = Problem(
                node, f"API server {server}", "a pod's token rejected", "it accepted", action, "TokenRejected"
            )
            yield record(FAIL, problem)
        elif error and not error.status and server == pod["service"]:
            silent += ((FAIL, one) for one in probes.problems(node, probes.SERVICE, {server: error.reason}))
        elif error and not error.status:
            action = "Some requests of pods to the API fail. Check this server, and the firewall of its host."
            silent.append(
                (WARN, Problem(node, f"API server {server}", error.reason, "an answer", action, "NoAPIServer"))
            )
    status = FAIL if all(any(one.result()) for one in peers.values()) else WARN
    for peer, (reason, size) in ((peer, one.result()) for peer, one in peers.items()):
        # A single peer may be the broken one, or may have ended.
        silent += (
            (status if len(pod["peers"]) > 1 else WARN, one)
            for one in probes.problems(node, probes.POD, {peer: reason})
        )
        if size:
            found = f"an answer to small packets, and none to those of {size} bytes"
            action = "Compare the MTU of both hosts, of the network between them, and of the pod network."
            yield record(status, Problem(node, f"pod {peer}, from a pod", found, "one to both", action, "MTU"))
    if silent and pod["policy"]:
        yield not_possible(node, f"no answer to some of its requests, which the policy {pod['policy']} may forbid")
        return
    for status, problem in silent:
        yield record(status, replace(problem, subject=f"{problem.subject}, from a pod"))


def _ask(server: str, process: str) -> RequestFailed | None:
    try:
        context = verified_context(read_text(f"{process}/{_ACCOUNT}/ca.crt") or "")
        context.check_hostname = False  # an API server can advertise an address that its certificate lacks
        token = read_text(f"{process}/{_ACCOUNT}/token") or ""
        JsonClient(server, context, _SECONDS, token=token).request("GET", "/api")
    except RequestFailed as error:
        return error
    except (OSError, ValueError) as error:
        return RequestFailed(f"the pod's ca.crt: {error}")
    return None


def _family(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def _reach(address: str) -> tuple[str, int]:
    """Why the pod does not answer, and the size of the packets that get lost if small ones pass."""
    try:
        _connect(address)
        with socket.socket(_family(address), socket.SOCK_DGRAM) as route:
            route.connect((address, 9))
            size = route.getsockopt(
                *((socket.IPPROTO_IPV6, _IPV6_MTU) if ":" in address else (socket.IPPROTO_IP, _IP_MTU))
            )
        return "", size if not _echo(address, size) and _echo(address, _SMALL_PACKET) else 0
    except OSError as error:
        return str(error), 0


def _connect(address: str) -> None:
    """A probe pod has no open port, so it refuses. Unlike a firewall that refuses, it answers a ping."""
    with socket.socket(_family(address)) as client:
        client.settimeout(_SECONDS)
        try:
            client.connect((address, 53))
        except ConnectionRefusedError:
            if not _echo(address, _SMALL_PACKET):
                raise


def _echo(address: str, size: int) -> bool:
    """Ping with packets of this size. If a router reports a smaller MTU, the next attempt respects it, as TCP does."""
    protocol, kind, header = (socket.IPPROTO_ICMPV6, 128, 40) if ":" in address else (socket.IPPROTO_ICMP, 8, 20)
    mark = os.urandom(8)
    total = sum(struct.unpack("!4H", mark), kind << 8) % 0xFFFF
    packet = (struct.pack("!BBH", kind, 0, 0xFFFF - total) + mark).ljust(size - header, b"\0")
    target = f"ping of {size} bytes to {address}, from a pod"
    errors: list[str] = []
    with socket.socket(_family(address), socket.SOCK_RAW, protocol) as client:
        client.connect((address, 0))
        client.settimeout(_SECONDS / 6)
        deadline = time.monotonic() + _SECONDS
        while time.monotonic() < deadline:
            try:
                client.send(packet)
                while time.monotonic() < deadline:  # the peer pings this pod, too
                    if client.recv(1 << 16)[0 if ":" in address else header :][4:12] == mark:
                        # It takes one large packet to learn the MTU of the path.
                        repeated.note(target, errors if size == _SMALL_PACKET else errors[1:])
                        return True
            except OSError as error:
                errors.append(str(error))
            time.sleep(0.1)
    repeated.forget(target)
    return False
