# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which release an upgrade gives to the pod network, and how it keeps Kubernetes from rolling it out. Pure.

Kubernetes would go on after a pod that is Ready but passes no traffic. So the DaemonSet is paused with the update
strategy OnDelete, and the run replaces one pod after the other.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible.utils.vars import merge_hash

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.agents import CODE, PAUSED

from ..._input.charts import presets
from ..._input.charts.release import Release

ENVOY = "cilium-envoy"
_ON_DELETE = {"updateStrategy": {"type": "OnDelete"}}


def daemon_set(objects: Iterable[Document], network: descriptions.Network) -> Document | None:
    named = (document for document in objects if document["metadata"].get("name") == network.agent)
    return next((document for document in named if document["kind"] == "DaemonSet"), None)


def calico_release(objects: Iterable[Document]) -> str:
    """Return the tag of the image of Calico's agent; empty without its DaemonSet."""
    agents = daemon_set(objects, descriptions.CALICO)
    return str(agents["spec"]["template"]["spec"]["containers"][0]["image"]).rpartition(":")[2] if agents else ""


def pause_calico(objects: Sequence[Document], running_rules: Iterable[Document] = ()) -> None:
    """Pause the agents. They keep their permissions, because a former pod can restart until it is replaced."""
    for role in objects:
        if (role["kind"], role["metadata"].get("name")) == ("ClusterRole", descriptions.CALICO.agent):
            rules = role.get("rules") or []
            role["rules"] = [*rules, *(rule for rule in running_rules if rule not in rules)]
    if agents := daemon_set(objects, descriptions.CALICO):
        agents.update(merge_hash(agents, {"metadata": {"annotations": {PAUSED: "true"}}, "spec": _ON_DELETE}))


def keep_nodes_schedulable(objects: Sequence[Document]) -> None:
    """Remove the hook with which an agent of Calico that ends sets the condition NetworkUnavailable of its node."""
    if agents := daemon_set(objects, descriptions.CALICO):
        agents["spec"]["template"]["spec"]["containers"][0].get("lifecycle", {}).pop("preStop", None)


def paused_cilium(release: Release) -> Release:
    """Pause the agents and Envoy. An Envoy of another release or mode may get no configuration from its agent."""
    paused = {**_ON_DELETE, "envoy": _ON_DELETE}
    texts = (*release.texts, json.dumps(paused)) if release.texts else ()
    return replace(release, values=merge_hash(dict(release.values), paused), texts=texts, wait=False)


def envoy_loop(release: Release, installed: str, network: Mapping[str, Any]) -> list[Problem]:
    """Return a warning if Cilium runs in a mode that can loop, and the preset's values would end that."""
    is_chosen = find(release.values, "envoy.xdsMode") is not None
    if release.preset != presets.CILIUM or is_chosen or (installed, network.get("xds_mode")) != ("1.20.0", "ads"):
        return []
    found = "1.20.0 in the xDS mode ads, in which its agent and Envoy can loop without end"
    action = "Run upgrade.yml with -e upgrade_network=true."
    return [Problem(CLUSTER, release.subject, found, "the mode split", action, "ChartVersion")]


def numbers(release: str) -> tuple[int, ...]:
    """Return the three numbers of a version, or an empty tuple for a tag that is no version."""
    match = re.match(r"v?(\d+)\.(\d+)\.(\d+)", release)
    return tuple(map(int, match.groups())) if match else ()


def replaces_calico(running: str, wanted: str, *, is_default: bool) -> bool:
    """Return whether the run installs the wanted release. The default release never replaces a newer one."""
    return numbers(running) < numbers(wanted) if is_default else running != wanted


def cilium_for(release: Release, installed: str, kubernetes: Version) -> Release:
    """Return the release to install. The preset keeps its installed version while that supports Kubernetes."""
    if not release.follows:
        return release
    minor = numbers(installed)[:2]
    known = presets.PRESETS[presets.CILIUM].versions
    is_supported = any(numbers(chart.number)[:2] == minor and kubernetes.minor in chart.minors for chart in known)
    if is_supported or minor >= numbers(release.version)[:2]:
        return presets.with_version(release, installed)
    return release


def check_cilium(release: Release, installed: str) -> list[Problem]:
    """Cilium supports upgrades and rollbacks only between consecutive minor versions."""
    before, after = numbers(installed), numbers(release.version)
    if not before or not after or abs(after[1] - before[1]) <= 1:
        return []
    between = f"{before[0]}.{before[1] + (1 if after > before else -1)}"
    action = f"First run with the newest {between} as the version of an entry {release.name} in cluster_charts."
    found = f"a step from {installed} to {release.version}"
    return [Problem(CLUSTER, release.subject, found, "one minor version at a time", action, CODE)]
