# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which etcd members site.yml keeps from beginning a new cluster after a loss of their data, and how. Pure."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

from ..._frame.plan import Step
from ..._input.wanted import Wanted
from . import build

RESTART, WATCH = "plan_etcd_restart", "plan_etcd_watch"


def steps(wanted: Wanted, observations: build.Observations, plan: build.Plan) -> list[Step]:
    """Return the steps, also those without hosts. Only a member that this run has created may restart."""
    if wanted.details.recovers:
        return []  # a restore writes protected manifests itself, and a repair changes only what is broken
    created, unprotected = [], []
    for host, kubeadm in sorted(plan.steps.items()):
        observation = observations.get(host)
        if kubeadm.action == phases.START:  # the module kubeadm_init protects the first member of a stacked etcd
            created.append(host)
        elif kubeadm.action == phases.NOTHING and observation and observation.etcd.unprotected:
            unprotected.append(host)
    return [
        Step("restart etcd once, so that it begins no new cluster after a loss of its data", created, RESTART),
        Step("watch the data of etcd, so that it begins no new cluster after a loss", unprotected, WATCH),
    ]
