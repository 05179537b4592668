# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How CoreDNS differs from ``cluster_coredns``. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import change, settings
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import Difference

from ..._input import pod_network
from ..._input.wanted import Wanted
from ..._state.observation import Observation


def differences(wanted: Wanted, cluster: Observation) -> Iterator[Difference]:
    configured = settings.of_variable(wanted.coredns)
    present, original = cluster.coredns.get("present", {}), cluster.coredns.get("original", {})
    for name in sorted({*settings.differing(configured, present), *(configured.keys() ^ original.keys())}):
        before = settings.shown(name, present.get(name)) if present else "kubeadm's default"
        if name not in configured:
            after = f"{original[name]}, as before"
        elif name.startswith(settings.ZONES):
            after = "that of the inventory"
        else:
            after = configured[name]
        yield Difference(f"CoreDNS {name}", before, after)
    if cluster.coredns.get("unfinished"):
        yield Difference("CoreDNS pods", "an unfinished rollout", "a finished one")


def lines(wanted: Wanted, cluster: Observation) -> list[str]:
    """Return what a run of site.yml changes."""
    if postponed(wanted, cluster):
        return []
    return [f"{setting}: {before} → {after}" for setting, before, after in differences(wanted, cluster)]


def postponed(wanted: Wanted, cluster: Observation) -> list[Problem]:
    if not any(differences(wanted, cluster)):
        return []
    gets_network = wanted.network != pod_network.NONE or wanted.charts or wanted.manifests
    if wanted.details.only_repairs:
        action = "Run site.yml after the repair."
    elif not wanted.scope & wanted.control_plane:
        action = "Run site.yml with a control plane."
    elif not gets_network and not any(node["ready"] for node in cluster.nodes.values()):
        action = "Install your pod network, and run site.yml again."
    else:
        return []
    return [Problem(CLUSTER, "cluster_coredns", "a change that this run leaves out", "none", action, "UnappliedChange")]


def errors(wanted: Wanted, cluster: Observation, *, is_new: bool) -> list[Problem]:
    if not wanted.coredns or wanted.details.recovers or not lines(wanted, cluster):
        return []
    if is_new and not wanted.skips("addon/coredns"):
        return []
    if error := cluster.coredns.get("error"):
        return [Problem(CLUSTER, "CoreDNS", f"an error ({error})", "its settings", "Run again.", settings.CODE)]
    problem = change.obstacle(settings.of_variable(wanted.coredns), cluster.coredns.get("present", {}))
    return [problem] if problem else []
