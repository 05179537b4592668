# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the running cluster allows a change of the node-local DNS cache. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import DNS_CACHE

from ..._input.charts.dns_cache import CODE, VARIABLE
from ..._input.coredns import CACHE_ADDRESSES
from ..._input.wanted import Wanted
from ..._state.findings import FAIL, Finding
from ..._state.observation import Observation
from ..charts.chart_steps import UNINSTALL, Step
from ..control_plane import settings


def conflicts(step: Step, wanted: Wanted, cluster: Observation) -> Iterator[Finding]:
    state = cluster.releases.get("add_ons", {}).get(step.release.key, {})
    if step.action == UNINSTALL:
        cache_addresses = {*(_field(cluster, "kubelet", "clusterDNS") or ())} & {*CACHE_ADDRESSES.values()}
        if cache_addresses and state.get("is_own_cache"):
            action = "First set it to the address of the Service kube-dns, run site.yml, and replace the pods."
            yield _error("kubelet clusterDNS", min(cache_addresses), "an address that works without the cache", action)
    elif step.release.preset == DNS_CACHE:
        for name in state.get("caches", ()):
            action = f"Keep it without {VARIABLE}. Two caches would remove each other's network interface."
            yield _error(f"DaemonSet kube-system/{name}", "another DNS cache", "none", action)
        has_mode = "mode" in wanted.details.applied["cluster_kube_proxy_configuration"]
        if _field(cluster, "kube_proxy", "mode") == "ipvs" and not has_mode:
            action = "Add it. The addresses of the cache depend on it."
            yield _error("cluster_kube_proxy_configuration", "no mode", "mode: ipvs, as in the cluster", action)


def _field(cluster: Observation, program: str, name: str) -> Any:
    text = cluster.settings.get(program, "")
    return None if settings.damage(text) else settings.load(text).get(name)


def _error(subject: str, found: str, expected: str, action: str) -> Finding:
    return Finding(FAIL, Problem(CLUSTER, subject, found, expected, action, CODE), ignorable=False)
