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
    """Repeat the probes for up to these seconds, and return the findings. This process stays in the pod's network.

    If only one of several peers or API servers does not answer, that is a warning: this node is not to blame.
    """
    try:
        process = _enter(pod["uid"], pod["addresses"][0])
    except OSError as error:
        return [not_possible(pod["node"], f"no way into its network ({error})")]
    attempts = itertools.count()
    failures: list[Record] = []

    def is_settled(findings: list[Record]) -> bool:
        failures.extend(findings)
        return not findings or (next(attempts) >= 2 and all(finding["status"] != FAIL for finding in findings))

    findings = wait.result(lambda: [*_attempt(pod, process)], seconds, 1, done=is_settled)
    if not os.path.exists(process):
        return [not_possible(pod["node"], "a pod that was deleted")]
    still_failing = {_target(finding) for finding in findings}
    for finding in failures:
        if _target(finding) not in still_failing:
            repeated.note(finding["subject"], [finding["found"]])
    return findings


def _target(finding: Record) -> str:
    """Return what a finding is about: the same for an API server that is silent and for one that rejects the token."""
    return finding["subject"].removesuffix(", from a pod")


def _enter(uid: str, address: str) -> str:
    """Move this process into the network namespace of the pod, and return the folder of the pod's process in /proc."""
    for process in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(OSError):
            cgroups = (read_text(f"{process}/cgroup") or "").replace("_", "-")
            if uid in cgroups and os.path.exists(f"{process}/{_ACCOUNT}/token"):
                break
    else:
        raise OSError("no process with a token")
    with open(f"{process}/ns/net", "rb") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), _CLONE_NEWNET):
            raise OSError(os.strerror(ctypes.get_errno()))
    with socket.socket(_family(address), socket.SOCK_DGRAM) as udp_socket:
        udp_socket.bind((address, 0))  # a sandboxed runtime has taken the address away
    return process


def _attempt(pod: Mapping[str, Any], process: str) -> Iterator[Record]:
    """Probe cluster DNS, the API and the peers once, all at the same time, and yield the findings."""
    node, resolver = pod["node"], read_text(f"{process}/root/etc/resolv.conf") or ""
    name = "kubernetes.default." + next(iter(re.findall(r"(?m)^search .*? (svc\.\S+)", resolver)), "svc.cluster.local")
    with ThreadPoolExecutor(12) as pool:
        nameservers = re.findall(r"(?m)^nameserver (\S+)", resolver)[:1] if pod["has_dns"] else []
        lookups = {server: pool.submit(probes.lookup, server, name, _SECONDS) for server in nameservers}
        api_requests = {
            server: pool.submit(_request_api, server, process) for server in (pod["service"], *pod["api_servers"])
        }
        peer_probes = {
            f"{address} on {peer_node}": pool.submit(_probe_peer, address)
            for peer_node, addresses in pod["peers"].items()
            for address in addresses
        }

    # A network policy can be the cause of these, so they are held back until the end.
    dns_errors = {server: lookup.result() for server, lookup in lookups.items()}
    unanswered = [(FAIL, problem) for problem in probes.problems(node, probes.DNS, dns_errors)]

    for server, request in api_requests.items():
        error = request.result()
        if error and error.status == 401 and server != pod["service"]:
            action = "Compare sa.key, sa.pub, --service-account-issuer and the clock with the other control planes."
            problem = Problem(
                node, f"API server {server}", "a pod's token rejected", "its acceptance", action, "TokenRejected"
            )
            yield record(FAIL, problem)
        elif error and not error.status and server == pod["service"]:
            unanswered += ((FAIL, problem) for problem in probes.problems(node, probes.SERVICE, {server: error.reason}))
        elif error and not error.status:
            action = "Some requests of pods to the API fail. Check this server, and the firewall of its host."
            problem = Problem(node, f"API server {server}", error.reason, "an answer", action, "NoAPIServer")
            unanswered.append((WARN, problem))

    status = FAIL if all(any(probe.result()) for probe in peer_probes.values()) else WARN
    for peer, probe in peer_probes.items():
        reason, lost_packet_size = probe.result()
        # A single peer may be the broken one, or may have ended.
        peer_status = status if len(pod["peers"]) > 1 else WARN
        unanswered += ((peer_status, problem) for problem in probes.problems(node, probes.POD, {peer: reason}))
        if lost_packet_size:
            found = f"an answer to small packets, and none to those of {lost_packet_size} bytes"
            action = "Compare the MTU of both hosts, of the network between them, and of the pod network."
            yield record(status, Problem(node, f"pod {peer}, from a pod", found, "an answer to both", action, "MTU"))

    if unanswered and pod["policy"]:
        yield not_possible(node, f"no answer to some of its requests, which the policy {pod['policy']} may forbid")
        return
    for status, problem in unanswered:
        yield record(status, replace(problem, subject=f"{problem.subject}, from a pod"))


def _request_api(server: str, process: str) -> RequestFailed | None:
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


def _probe_peer(address: str) -> tuple[str, int]:
    """Return why the pod does not answer (or ""), and the size of lost packets if small ones pass (or 0)."""
    try:
        _connect(address)
        with socket.socket(_family(address), socket.SOCK_DGRAM) as route:
            route.connect((address, 9))
            size = route.getsockopt(
                *((socket.IPPROTO_IPV6, _IPV6_MTU) if ":" in address else (socket.IPPROTO_IP, _IP_MTU))
            )
        return "", size if not _ping(address, size) and _ping(address, _SMALL_PACKET) else 0
    except OSError as error:
        return str(error), 0


def _connect(address: str) -> None:
    """Raise OSError unless the pod is reachable.

    A probe pod has no open port, so it refuses the connection. Unlike a firewall that refuses, it answers a ping.
    """
    with socket.socket(_family(address)) as client:
        client.settimeout(_SECONDS)
        try:
            client.connect((address, 53))
        except ConnectionRefusedError:
            if not _ping(address, _SMALL_PACKET):
                raise


def _ping(address: str, size: int) -> bool:
    """Ping with packets of this size. If a router reports a smaller MTU, the next attempt respects it, as TCP does."""
    protocol, echo_request, ip_header_bytes = (
        (socket.IPPROTO_ICMPV6, 128, 40) if ":" in address else (socket.IPPROTO_ICMP, 8, 20)
    )
    payload = os.urandom(8)
    checksum = sum(struct.unpack("!4H", payload), echo_request << 8) % 0xFFFF
    packet = (struct.pack("!BBH", echo_request, 0, 0xFFFF - checksum) + payload).ljust(size - ip_header_bytes, b"\0")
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
                    if client.recv(1 << 16)[0 if ":" in address else ip_header_bytes :][4:12] == payload:
                        # It takes one large packet to learn the MTU of the path.
                        repeated.note(target, errors if size == _SMALL_PACKET else errors[1:])
                        return True
            except OSError as error:
                errors.append(str(error))
            time.sleep(0.1)
    repeated.forget(target)
    return False
