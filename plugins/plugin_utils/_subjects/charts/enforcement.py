# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a cluster has kube-router for NetworkPolicy objects if no variable decides it. Pure.

A new cluster gets it, and a cluster that has it keeps it. Any other cluster gets it from upgrade.yml.
"""

from __future__ import annotations

from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._facts.preparation import INTERRUPTED

from ..._input.wanted import Wanted
from ..._state.observation import Observation
from . import chart_steps, preset_conflicts


def with_enforcer(wanted: Wanted) -> Wanted:
    """Return the state with the default release, directly after the charts that the nodes need."""
    if not wanted.default_enforcer:
        return wanted
    needed = (index + 1 for index, release in enumerate(wanted.charts) if release.is_network or release.early)
    place = max(needed, default=0)
    return replace(wanted, charts=(*wanted.charts[:place], wanted.default_enforcer, *wanted.charts[place:]))


def settled(wanted: Wanted, cluster: Observation) -> Wanted:
    """Return the state with the default release if this running cluster has it, and a run may manage it."""
    release = wanted.default_enforcer
    if not release or release.key not in chart_steps.installed(cluster):
        return wanted
    # An inventory can lack the entry that has set a value, such as the image. Without it, the pods might not start.
    value_names = preset_conflicts.state(release, cluster).get("value_names")
    is_known = value_names and {*value_names} <= {*release.values, *release.defaults}
    return with_enforcer(wanted) if is_known else wanted


def is_new(cluster: Observation) -> bool:
    """Return whether the cluster does not exist yet, or its first run has ended before the pod network."""
    if not cluster.api_answers:
        return True
    is_interrupted = INTERRUPTED in (cluster.preparation or {}).get("differences", ())
    return is_interrupted and not cluster.network and len(cluster.nodes) <= 1


def is_due(wanted: Wanted, cluster: Observation) -> bool:
    """Return whether site.yml installs the default release: in a new cluster, or to complete its first run."""
    if not wanted.default_enforcer or wanted.default_enforcer.key in chart_steps.installed(cluster):
        return False
    # Policies that have had no effect so far could cut traffic, so they need the user's choice.
    is_harmless = cluster.network.get("ignored_policies") == []
    return is_new(cluster) or (is_harmless and "built_with_enforcer" in cluster.network)
