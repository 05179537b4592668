# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which etcd members site.yml keeps from beginning a new cluster after a loss of their data, and how. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

from ..._frame.plan import Step
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from . import build

RESTART, WATCH = "plan_etcd_restart", "plan_etcd_watch"


def steps(wanted: Wanted, host: str, kubeadm: build.Step, observation: Observation | None) -> list[Step]:
    """Return the step of a host, if it has one. Only a member that this run has created may restart."""
    if wanted.details.recovers:
        return []  # a restore writes protected manifests itself, and a repair changes only what is broken
    initialises = kubeadm.action in (phases.INITIALISE, phases.RESUME) and not wanted.external_etcd
    if initialises or kubeadm.action == phases.START:
        return [Step("restart etcd once, so that it begins no new cluster after a loss of its data", [host], RESTART)]
    if kubeadm.action == phases.NOTHING and observation and observation.etcd.unprotected:
        return [Step("watch the data of etcd, so that it begins no new cluster after a loss", [host], WATCH)]
    return []


def lines(work: Sequence[Step]) -> list[str]:
    """Return the lines of the printed plan."""
    lines = []
    for group in (RESTART, WATCH):
        if due := [step for step in work if step.group == group]:
            lines.append(f"etcd: {due[0].description} ({some([host for step in due for host in step.hosts])})")
    return lines
