# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run does with the timers that renew certificates. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER

from ..._frame.plan import Step, each
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from . import build


def change(wanted: Wanted, observation: Observation | None) -> str:
    """Return the step of the plan for a host that the run visits, or an empty text."""
    if not wanted.certificate_renewal:
        return "remove the timer for certificates"
    timer = observation.certificate_timer if observation else {}
    if (timer.get("schedule"), bool(timer.get("etcd_hosts"))) != (wanted.certificate_renewal, bool(wanted.etcd)):
        return f"set the timer for certificates to {wanted.certificate_renewal}"
    return ""


def is_visited(wanted: Wanted, step: build.Step, observation: Observation | None) -> bool:
    """Return whether the run applies ``cluster_certificate_renewal`` on a host."""
    if step.role not in (build.CONTROL_PLANE, build.ETCD_MEMBER):
        return False
    if not wanted.certificate_renewal and not (observation and observation.certificate_timer):
        return False
    # A new release of the collection prepares the host again, and brings the timer its new program.
    return not step.prepared or bool(change(wanted, observation))


def steps(wanted: Wanted, visited: Mapping[str, tuple[build.Step, Observation | None]]) -> list[Step]:
    """Return the steps for the hosts that the run visits."""
    changes = {host: change(wanted, observation) for host, (_kubeadm, observation) in visited.items()}
    unchanged = sorted(host for host, description in changes.items() if not description)
    return [
        *each({host: description for host, description in changes.items() if description}, "plan_renewal"),
        Step("update the timer for certificates where it differs", unchanged, "plan_renewal", covered_by=CLUSTER),
    ]
