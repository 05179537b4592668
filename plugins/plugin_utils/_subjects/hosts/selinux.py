# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On which hosts a run makes SELinux permissive, and what an upgrade changes where it is enforcing. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.preparation import INTERRUPTED

from ..._state.observation import Observation

KEEP, PERMISSIVE = "keep", "permissive"
_FIRST_MINOR_WITH_LABELLED_MOUNTS = 37


def default_for(observation: Observation | None) -> str:
    """Return what happens without a variable. Only a new host changes, because the others work with their mode."""
    if observation is None:
        return PERMISSIVE
    was_prepared = observation.preparation and INTERRUPTED not in observation.preparation["differences"]
    return KEEP if observation.is_member or observation.is_reused or was_prepared else PERMISSIVE


def lines(chosen: Mapping[str, str | None], observations: Mapping[str, Observation | None]) -> list[str]:
    """Return the line of the plan. ``chosen`` has the value of the inventory for each host that the run prepares."""
    hosts = [
        host
        for host, value in sorted(chosen.items())
        if (observation := observations.get(host))
        and observation.machine.get("selinux_enforces")
        and (value or default_for(observation)) == PERMISSIVE
    ]
    text = f"  SELinux becomes permissive on {listed(hosts)}. To keep it enforcing, set cluster_selinux to keep."
    return [text] if hosts else []


def before_upgrade(
    kubelets: Mapping[str, str], target: versions.Version, observations: Mapping[str, Observation]
) -> list[Problem]:
    """Warn if kubelets begin to label volumes when they mount them. ``kubelets`` has their present versions."""
    hosts = [
        host
        for host, version in sorted(kubelets.items())
        if (present := versions.find(version))
        and present.minor < _FIRST_MINOR_WITH_LABELLED_MOUNTS <= target.minor
        and observations[host].machine.get("selinux_enforces")
    ]
    found = f"SELinux on {listed(hosts)}, whose new kubelets give a volume only one label"
    expected = "no pods with different labels that share a volume"
    action = "If you have such pods, first set their securityContext.seLinuxChangePolicy to Recursive."
    return [Problem(CLUSTER, "volumes", found, expected, action, "SELinuxMount")] if hosts else []
