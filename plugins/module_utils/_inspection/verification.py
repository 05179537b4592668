# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the checks of the health report that decide whether a run has succeeded, on one control plane."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from .._common.problems import CLUSTER, Problem, some
from .._kubernetes import leaders
from .._kubernetes.client import KubeApi
from .._node import own_node
from . import components, probes, services

_PROBE_SECONDS = 3.0


def check(
    api: KubeApi, nodes: Mapping[str, Mapping[str, Any]], run_nodes: Collection[str], *, with_network: bool
) -> tuple[list[Problem], list[Problem]]:
    """Return the errors and the warnings.

    Args:
        api: the API server of this host.
        nodes: all nodes; see ``client.describe_node``.
        run_nodes: names of the nodes of this run. Others may be dead.
        with_network: the cluster has a pod network.
    """
    pods = [pod for pod in components.pods(api, {*run_nodes} & nodes.keys()) if pod.daemon]
    # A new static pod works long before its first probe. Of the pods that users can add, none stops a run.
    crashed = [pod for pod in pods if pod.crashed_seconds is not None]
    needed = [*filter(components.is_kube_proxy, pods), *(pod for pod in crashed if pod.static)]
    warnings = [*components.not_ready(pod for pod in pods if not pod.static and not pod.starting and pod not in needed)]
    errors = [*leaders.missing(components.without_leader(api)), *components.not_ready(needed)]
    errors += services.without_dns_service(services.dns_service(api))
    probe_errors, _unprobed = probes.send(_PROBE_SECONDS) if with_network else ({}, "")
    for kind, results in probe_errors.items():
        relevant = {
            target: error for target, error in results.items() if kind != probes.POD or target.split()[-1] in run_nodes
        }
        for problem in probes.problems(own_node.identity() or CLUSTER, kind, relevant):
            is_silence = kind in (probes.DNS, probes.POD) and not problem.found.startswith(probes.WRONG_ANSWER)
            if is_silence and (policies := services.policies_for_dns(api)):
                action = f"A network policy ({some(policies)}) may keep hosts from cluster DNS. Try it from a pod."
                warnings.append(replace(problem, action=action))
            else:
                errors.append(problem)
    return errors, warnings
