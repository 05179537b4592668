# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what an upgrade would take away: APIs, and changes by hand of what kubeadm writes. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import settings as coredns_settings
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.rewrites import TARGETS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS

from . import drift
from .finding import PASS, WARN, Finding, NotObserved, State, check

# A subject names a flag or a field without the path that leads to it.
_PATH_PREFIX = re.compile(r".*[.]command (?=--)|^spec[.](template[.](spec[.])?)?")


def _expect_api(state: State) -> None:
    if not state.control_planes:
        raise NotObserved("no API server that shows the cluster")


@check("RemovedAPI", "APIs that clients request", "none that the inventory's version lacks")
def removed_apis(state: State) -> Iterator[Finding]:
    _expect_api(state)
    hosts_by_api: dict[tuple[str, int], list[str]] = {}
    for host, observation in state.control_planes.items():
        if observation.cluster_health:
            for api in observation.cluster_health.old_apis.items():
                hosts_by_api.setdefault(api, []).append(host)
    for (name, minor), hosts in hosts_by_api.items():
        if minor <= state.wanted.version.minor:
            found, expected = f"requests to the API server on {some(hosts)}", f"none, because 1.{minor} removes it"
            action = "Update its clients. The audit log marks their requests with k8s.io/removed-release."
            yield Finding(WARN, Problem(CLUSTER, f"API {name}", found, expected, action, "RemovedAPI"))


@check("ChangedByHand", "static pods, CoreDNS and kube-proxy", "what kubeadm would write")
def rewritten(state: State) -> Iterator[Finding]:
    """A finding passes if the user can do nothing about it. The plan of an upgrade still names it."""
    _expect_api(state)
    if not any(health.by_hand for health in state.hosts.values()):
        return
    reported = _reported_by_other_checks(state)
    for host, health in state.hosts.items():
        for name, change in health.by_hand.items():
            if name in TARGETS and state.wanted.skips(f"addon/{name}"):
                continue
            place = CLUSTER if name in TARGETS else host
            if change["error"]:
                action = "An upgrade can undo changes by hand other than flags and volumes."
                found = f"no comparison ({change['error']})"
                yield Finding(PASS, Problem(place, name, found, "one", action, "NotCompared"))
            for path, found, written in change["differences"]:
                subject = f"{name} {_PATH_PREFIX.sub('', path)}"
                status, action = _advice(name, subject, change, state.wanted.version.minor)
                if (host, subject) not in reported:
                    expected = f"{written}, as kubeadm writes it"
                    yield Finding(status, Problem(place, subject, found, expected, action, "ChangedByHand"))


def _reported_by_other_checks(state: State) -> set[tuple[str, str]]:
    """Return the host and the subject of each difference that another check covers."""
    findings = [*drift.changed_by_hand(state), *drift.missing_settings(state)]
    reported = {(finding.problem.host, finding.problem.subject) for finding in findings}
    # An upgrade sets these again, and the check of cluster_coredns compares them.
    subjects = [f"coredns containers[coredns].{name}" for name in coredns_settings.of_variable(state.wanted.coredns)]
    return reported | {(host, subject) for host in state.hosts for subject in subjects}


def _advice(name: str, subject: str, change: Mapping[str, Any], minor: int) -> tuple[str, str]:
    """Return the status and the action for a change by hand."""
    undone, target = "An upgrade would undo it. To keep it,", TARGETS.get(name, name)
    if subject.endswith(f"[{name}].image"):
        fields = "dns.imageRepository and dns.imageTag" if name == "coredns" else "imageRepository"
        return WARN, f"{undone} set {fields} in the ConfigMap kubeadm-config and in cluster_configuration."
    if " --" in subject and name not in TARGETS:
        return WARN, f"{undone} set it in {SECTIONS.get(name, 'etcd.local')}.extraArgs of cluster_configuration."
    patch = f"add the patch {target}-kept.json to cluster_patches: {change['patch']}"
    if not change["patch"]:
        patch = f"write a patch {target}-kept.json in cluster_patches. It is not printed, because it can have secrets."
    if name not in TARGETS:
        return WARN, f"{undone} {patch}"
    kept = "In an upgrade, kubeadm undoes it, and upgrade.yml sets it again at once."
    if minor < patches.TARGETS[target]:
        return PASS, kept
    return WARN, f"{kept} To keep it throughout, {patch}"
