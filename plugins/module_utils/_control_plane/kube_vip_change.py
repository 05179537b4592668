# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart kube-vip with another manifest, on one host at a time and without the virtual IP."""

from __future__ import annotations

import time

from .._common.files import write_atomic
from .._common.problems import Problem, refuse
from .._kubernetes import client as kube_api
from .._load_balancer import kube_vip, kube_vip_manifest
from .._load_balancer.virtual_ip_probe import KUBE_VIP_MANIFEST
from .._node import api_servers
from . import guarded

# A standby has no health check. With a wrong setting, it ends within a moment.
_STEADY_SECONDS = 5.0
_START_SECONDS = 120.0
_LOCK_SECONDS = 600.0


def replace(before: str, after: str) -> None:
    """Give kube-vip the new manifest.

    Raises:
        Refusal: kube-vip does not keep running with it. It then has the former one again.
    """
    if not _is_steady() or not kube_api.local_is_ready():
        _write(after)  # nothing depends on this kube-vip, and the change may be its repair
        return
    with guarded.turn(_LOCK_SECONDS, stops_api_server=False):
        if kube_vip_manifest.image(after) == kube_vip_manifest.image(before):
            guarded.hand_over_virtual_ip()
        else:  # the standbys may run the new image, and be unable to take the address with it
            refuse([kube_vip.hand_over()])
        former = kube_vip.processes()

        def write() -> bool:
            _write(after)
            return True

        guarded.change(
            [kube_vip.POD],
            _START_SECONDS,
            write=write,
            works=lambda _since: not kube_vip.processes() & former and _is_steady(),
            put_back=lambda: _write(before),
            works_again=_is_steady,
            problem=_failure,
        )


def _write(manifest: str) -> None:
    write_atomic(KUBE_VIP_MANIFEST, manifest.encode(), 0o600)


def _is_steady() -> bool:
    running = kube_vip.processes()
    if not running:
        return False
    time.sleep(_STEADY_SECONDS)
    return bool(running & kube_vip.processes())


def _failure(log: str, has_recovered: bool) -> Problem:
    outcome = "and runs again" if has_recovered else "but does not run yet"
    return Problem(
        host=api_servers.own_name(),
        subject=kube_vip.POD,
        found=f"no running process with the new manifest (its log ends with: {log})",
        expected="one",
        action=f"It has its former manifest, {outcome}. Check virtual_ip_image.",
        code="PodNotHealthy",
    )
