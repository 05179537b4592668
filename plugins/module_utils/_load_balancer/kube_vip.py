# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the virtual IP of kube-vip to another control plane, before something stops on this one."""

from __future__ import annotations

import contextlib
import os
import signal
import socket
import subprocess
import time
from pathlib import Path

from .._common import wait
from .._common.files import WRITTEN, read_text
from .._common.https_json import RequestFailed
from .._common.problems import Problem, some
from .._kubernetes import client as kube_api
from .._kubernetes import leaders, lease_transfer
from .._networks import leftovers
from .._node import api_servers, static_pods
from .._system import commands
from . import virtual_ip_probe

POD = "kube-vip"

LEASE = f"{leaders.LEASES}/plndr-cp-lock"
# With our manifest, a standby reads the Lease at least every 2.2 s, and a holder gives up after 5 s without a renewal.
_OFFER_SECONDS = 3.0
# The holder reads the Lease each second. If it ends before it has seen its successor, it empties the Lease.
_NOTICE_SECONDS = 1.5
# A leader announces the address every 3 s, and not when it gets the Lease (StartAdvertisement in its pkg/arp/arp.go).
_ANNOUNCEMENT_SECONDS = 3.2
_SEARCH_SECONDS = 30.0
_ANSWER_SECONDS = 5.0
# A leader announces the address for up to 7 s after it has lost the Lease. The holder corrects that every 3 s.
_FALSE_ANNOUNCEMENT_SECONDS = 10.0
_START_SECONDS = 15.0
_END_SECONDS = 15.0


def held_address() -> str:
    """Return the virtual IP if the collection's kube-vip has it on this host, and otherwise an empty text."""
    manifest = read_text(virtual_ip_probe.KUBE_VIP_MANIFEST) or ""
    settings = leftovers.kube_vip(manifest)
    if settings is None or not manifest.startswith(WRITTEN):
        return ""
    if not processes():  # a killed kube-vip leaves its address behind, and renews no Lease
        return ""
    address = settings[0].partition("/")[0]
    return address if virtual_ip_probe.has(virtual_ip_probe.interfaces(), address) else ""


def hand_over() -> Problem | None:
    """Give the virtual IP to a control plane whose API server is ready, or return why this host keeps it.

    The only control plane keeps it without a problem.
    """
    address = held_address()
    if not address:
        return None
    try:
        api = kube_api.local_admin()
        standbys = api_servers.other_api_servers(api)
        return _move(api, address, standbys) if standbys else None
    except RequestFailed as error:
        return _no_standby(address, f"a failed request ({error})")


def _move(api: kube_api.KubeApi, address: str, standbys: dict[str, str]) -> Problem | None:
    candidates = dict(standbys)
    while candidates:
        if not wait.result(lambda: _transfer_lease(api, candidates), _SEARCH_SECONDS, pause=1.0):
            break
        former = processes()  # it can end by itself during the next wait
        _serve_until_announcement(address)
        _restart(former)
        if held_address():
            return _no_standby(address, "the address on this host again")
        if wait.until(lambda: _accepts_connections(address), _ANSWER_SECONDS):
            return None
        # A kube-vip that cannot add the address only logs that, and renews the Lease for ever.
        successor = lease_transfer.holder(api.get(LEASE))
        lease_transfer.transfer(api, LEASE, successor, api_servers.own_name(), _OFFER_SECONDS)
        if not wait.until(lambda: bool(held_address()), _START_SECONDS) or not candidates.pop(successor, None):
            return _no_standby(address, f"no answer at the address since {successor} has taken the Lease")
        time.sleep(_FALSE_ANNOUNCEMENT_SECONDS)
    return _no_standby(address, f"no working kube-vip with a ready API server on {some(sorted(standbys))}")


def _serve_until_announcement(address: str) -> None:
    """Keep the address until the successor announces it, because clients send to this host until then.

    An earlier announcement does not count, because this host may have sent its own after that.
    """
    for link in virtual_ip_probe.interfaces():
        if virtual_ip_probe.has([link], address):
            with contextlib.suppress(OSError):  # the handover then only takes the API away for some seconds
                virtual_ip_probe.wait_for_announcement(link, address, _ANNOUNCEMENT_SECONDS)
            return


def _accepts_connections(address: str) -> bool:
    try:
        socket.create_connection((address, api_servers.PORT), timeout=1.0).close()
    except OSError:
        return False
    return True


def _transfer_lease(api: kube_api.KubeApi, standbys: dict[str, str]) -> bool:
    # Most operations restart the hosts in this order, so the address tends to go to one that has had its turn.
    for node, node_address in sorted(standbys.items()):
        if not api_servers.ready(node_address):
            continue
        noticed_at = time.monotonic() + _NOTICE_SECONDS
        if lease_transfer.transfer(api, LEASE, api_servers.own_name(), node, _OFFER_SECONDS):
            time.sleep(max(0.0, noticed_at - time.monotonic()))
            return True
    return False


def _restart(former: set[int]) -> None:
    """End kube-vip, which would announce the address for some more seconds, and wait until it is a standby again."""
    _terminate(former)

    def has_started() -> bool:
        return bool(processes() - former)

    if wait.until(has_started, _START_SECONDS):
        return
    # After several ends, the kubelet waits for up to five minutes. Its own restart resets that.
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        commands.output("systemctl", "try-restart", "kubelet.service")
    wait.until(has_started, _START_SECONDS)


def processes() -> set[int]:
    """Return the processes of the static pod. Another kube-vip on this host may announce Services."""
    return _processes_with(b"cp_enable=true")


def processes_for_services() -> set[int]:
    """Return the processes of kube-vip that announce the addresses of Services."""
    return _processes_with(b"svc_enable=true")


def withdraw_services(pids: set[int]) -> None:
    """End these processes in order, so that they delete their addresses from the interface."""
    _terminate(pids)
    wait.until(lambda: not pids & processes_for_services(), _END_SECONDS)


def _terminate(pids: set[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGTERM)


def _processes_with(variable: bytes) -> set[int]:
    pids = set()
    for pid, _flags in static_pods.processes(POD):
        with contextlib.suppress(OSError):
            if variable in Path(f"/proc/{pid}/environ").read_bytes().split(b"\0"):
                pids.add(pid)
    return pids


def _no_standby(address: str, found: str) -> Problem:
    return Problem(
        host=api_servers.own_name(),
        subject=f"virtual IP {address}",
        found=found,
        expected="another control plane that takes it",
        action="Without this host, the API is unavailable. Run site.yml, and see the findings of health.yml.",
        code="NoStandby",
    )
