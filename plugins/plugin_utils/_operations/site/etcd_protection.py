# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which etcd members site.yml keeps from beginning a new cluster after a loss of their data, and how. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

from ..._input.wanted import Wanted
from ..._state.observation import Observation
from .build import Step

RESTART, WATCH = "plan_etcd_restart", "plan_etcd_watch"
ACTIONS = {
    RESTART: "restart etcd once, so that it begins no new cluster after a loss of its data",
    WATCH: "watch the data of etcd, so that it begins no new cluster after a loss",
}
"""By group, what the run does on its hosts."""


def groups(wanted: Wanted, step: Step, observation: Observation | None) -> dict[str, bool]:
    """Return whether a host is in each group. Only a member that this run has created may restart."""
    initialises = step.action in (phases.INITIALISE, phases.RESUME) and not wanted.external_etcd
    # A restore writes protected manifests itself, and a repair changes only what is broken.
    in_site = not wanted.details.recovers
    is_unprotected = step.action == phases.NOTHING and observation is not None and observation.etcd.unprotected
    return {RESTART: in_site and (initialises or step.action == phases.START), WATCH: in_site and is_unprotected}


def lines(groups_by_host: Mapping[str, Sequence[str]]) -> list[str]:
    """Return the lines of the printed plan."""
    hosts = {group: sorted(host for host, names in groups_by_host.items() if group in names) for group in ACTIONS}
    return [f"etcd: {action} ({some(hosts[group])})" for group, action in ACTIONS.items() if hosts[group]]
