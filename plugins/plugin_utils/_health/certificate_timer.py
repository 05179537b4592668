# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The check of the timers for ``cluster_certificate_renewal``, with their last results. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._renewal.installed import NAME, TIMER

from .finding import PASS, WARN, Finding, State, check

_CODE = "CertificateTimer"


def is_used(state: State) -> bool:
    return bool(state.wanted.certificate_renewal) or any(host.certificate_timer for host in state.answered.values())


@check(_CODE, "timers for certificates", "one that works on each control plane and etcd host")
def timers(state: State) -> Iterator[Finding]:
    wanted = state.wanted.certificate_renewal
    for host in sorted((state.wanted.control_plane | state.wanted.etcd) & state.answered.keys()):
        timer = state.answered[host].certificate_timer
        if timer.get("schedule", "") != wanted:
            found = timer.get("schedule") or "none that works"
            yield Finding(WARN, Problem(host, TIMER, found, wanted or "none", "Run site.yml.", _CODE))
        elif wanted:
            status, found = _last_result(timer)
            action = f"Correct the cause, and run `systemctl start {NAME}` on the host. Its journal has the details."
            yield Finding(status, Problem(host, TIMER, found, "no failed run", action, _CODE))


def _last_result(timer: Mapping[str, Any]) -> tuple[str, str]:
    """Return the status and the description of the timer's last run."""
    last = timer["status"]
    if last.get("error"):
        return WARN, f"a failed run at {last['at']} ({last['error']})"
    if timer["result"] != "success":
        return WARN, f"a run that has ended with the result {timer['result']}"
    if not last:
        return PASS, "no run yet"
    return PASS, f"a run at {last['at']}, which has renewed {len(last['renewed'])} certificates"
