# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plan of site.yml decides for the kubelet of each host: the defaults of new nodes, and swap. Pure."""

from __future__ import annotations

from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

from ..._subjects.control_plane import kubelet_defaults, kubelets
from . import build, checks

_TOO_OLD = f"get no reservations and no orderly shutdown before Kubernetes 1.{kubelet_defaults.FIRST_MINOR}"


def decide(run: checks.Run) -> kubelets.Decision:
    decision, wanted = kubelets.Decision(), run.wanted
    for host, step in sorted(run.plan.steps.items()):
        node = run.nodes.get(host)
        if node is None:
            continue
        is_first = step.action in (phases.INITIALISE, phases.RESUME)
        shared = run.source.settings.get("kubelet") or wanted.details.restored_kubelet
        own = kubelets.own(wanted.details, host, node, shared, is_first=is_first)
        if kubelets.allows_swap(own):
            decision.with_swap.add(host)
        if step.action == phases.NOTHING:
            continue
        if wanted.details.recovers and (node.has_run or node.is_reused):
            # Its pods may need all the memory that they had.
            if (recorded := kubelet_defaults.recorded(node)) is not None:
                decision.defaults[host] = recorded
                continue
            if node.has_run or not _all_have_defaults(run):
                continue
        defaults = kubelet_defaults.of_new_node(node, own)
        if wanted.version.minor >= kubelet_defaults.FIRST_MINOR:
            decision.defaults[host] = defaults
            if kubelet_defaults.PERIOD in defaults and kubelet_defaults.lacks_logind(node):
                decision.without_logind.add(host)
            gaps = _gaps(own, lacks_logind=host in decision.without_logind)
        else:
            gaps = [_TOO_OLD] if defaults else []
        if gaps:
            decision.gaps[host] = ", and ".join(gaps)
    return decision


def _all_have_defaults(run: checks.Run) -> bool:
    """Return whether the running nodes show that a lost node had the defaults, too."""
    running = [node for node in run.nodes.values() if node.has_run]
    return bool(running) and all(kubelet_defaults.recorded(node) is not None for node in running)


def _gaps(own: kubelet_defaults.Own, *, lacks_logind: bool) -> list[str]:
    gaps = []
    if own.against_reservations and not own.reserves("memory"):
        gaps.append(f"get no default reservations, because {own.against_reservations}")
    if own.against_shutdown and not own.sets_shutdown:
        gaps.append(f"get no orderly shutdown, because {own.against_shutdown}")
    if lacks_logind:
        gaps.append("cannot delay a shutdown until you start systemd-logind")
    return gaps


def result(plan: build.Plan, host: str) -> dict[str, Any]:
    """Return the options of the modules for a host. A missing key leaves the decision to the role or the host."""
    added, defaults = plan.ownership.added, plan.settings.kubelet_defaults.get(host, plan.kubelets.defaults.get(host))
    return {
        "added_patches": added.patches.get(host, []),
        "added_kubelet_flags": [f"--{name}={value}" for name, value in added.kubelet_flags.get(host, ())],
        **({} if defaults is None else {"kubelet_defaults": defaults}),
        **({"allows_swap": True} if host in plan.kubelets.with_swap else {}),
    }
