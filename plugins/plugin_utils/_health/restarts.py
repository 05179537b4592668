# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what would fail at the next start of a program, a pod or a host. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import permissions as subjects
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.next_start import FORMER_CREDENTIALS
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from .._state.unfinished import CA_ROTATION
from .._subjects.control_plane import settings
from .finding import FAIL, WARN, Finding, State, check, each
from .restart_advice import INSTALLED_KUBELET

_BALANCERS = (constants.HAPROXY, constants.KEEPALIVED, "haproxy.service", "keepalived.service")


@check("MissingFiles", "files that the control plane reads", "all present")
def missing_files(state: State) -> Iterator[Finding]:
    for host, observation in state.answered.items():
        if not observation.control_plane:
            continue
        readers: dict[str, list[str]] = {}
        for pod, paths in observation.control_plane["missing"].items():
            for path in paths:
                readers.setdefault(path, []).append(pod)
        for path, pods in readers.items():
            action = "Restore it from a backup. Or remove the host with remove_node.yml, and add it with site.yml."
            if path in pki.SHARED:
                action = "Copy it from another control plane, or from a snapshot."
            elif path.startswith(f"{constants.OWN_FILES}/") or path in [
                file.path for file in state.wanted.profile.files
            ]:
                action = "Run site.yml, which writes it again."
            expected = f"one, without which {some(pods)} cannot start again"
            yield Finding(FAIL, Problem(host, path, "no file", expected, action, "MissingFiles"))


@check("DamagedFile", "certificates and keys", "complete pairs")
def keys(state: State) -> Iterator[Finding]:
    for host, observation in state.answered.items():
        yield from each(FAIL, (Problem(host, *fields) for fields in observation.unusable))


@check("DamagedFile", "configurations of kubelets and of kubeadm", "valid YAML")
def configurations(state: State) -> Iterator[Finding]:
    texts = {
        (host, constants.KUBELET_CONFIGURATION): observation.kubelet.get("configuration")
        for host, observation in state.answered.items()
    }
    for observation in state.control_planes.values():
        texts[CLUSTER, f"ConfigMap {settings.KUBEADM_CONFIG}"] = observation.settings.get("cluster")
        texts[CLUSTER, f"ConfigMap {settings.KUBELET_CONFIG}"] = observation.settings.get("kubelet")
    for (host, subject), text in texts.items():
        if error := settings.damage(text or ""):
            yield Finding(FAIL, Problem(host, subject, error, "a mapping in YAML", "Correct it.", "DamagedFile"))


@check("ChangedHost", "services of the hosts", "able to start again")
def services(state: State) -> Iterator[Finding]:
    for host, health in state.hosts.items():
        for problem in (Problem(host, *fields) for fields in health.obstacles):
            if not _is_of_foreign_balancer(state, problem):
                yield Finding(FAIL, problem)


@check("RestartChanges", "programs, their files, and settings at boot", "the same after a restart")
def next_start(state: State) -> Iterator[Finding]:
    yield from unsupported_kubelets(state)
    for host, health in state.hosts.items():
        for problem in (Problem(host, *fields) for fields in health.next_start):
            if problem.code == FORMER_CREDENTIALS and CA_ROTATION in state.unfinished:
                continue  # the rotation restarts the pod when it continues
            if _is_of_foreign_balancer(state, problem):
                continue
            names = _unread_fields(state, host) if problem.subject == constants.KUBELET_CONFIGURATION else None
            if names is None:
                yield Finding(FAIL if problem.code in ("MissingFiles", "DamagedFile") else WARN, problem)
            elif names:
                yield Finding(WARN, replace(problem, found=f"other values of {some(names)}"))


def _is_of_foreign_balancer(state: State, problem: Problem) -> bool:
    """Return whether the problem is about a HAProxy or keepalived that the inventory does not ask for."""
    return problem.subject in _BALANCERS and problem.host not in state.wanted.load_balancers


def unsupported_kubelets(state: State) -> Iterator[Finding]:
    """Find kubelets that wait on the disk, as after a system update, and that the API servers do not support."""
    if not state.control_planes:
        return
    oldest_server = min(
        filter(None, map(versions.find, state.api.versions.get("control_planes", {}).values())), default=None
    )
    for host, observation in state.answered.items():
        installed = versions.find(observation.programs.get("kubelet", {}).get("version"))
        running = versions.find(state.api.nodes.get(observation.node_name, {}).get("kubelet"))
        if not oldest_server or not installed or not running or installed == running:
            continue
        if rule := versions.kubelet_rule(installed, oldest_server):
            found = f"{installed}, which replaces the running {running} at the next restart"
            action = f"Install {running} again before a restart or a reboot, and exclude it from system updates."
            yield Finding(WARN, Problem(host, INSTALLED_KUBELET, found, rule, action, "VersionSkew"))


def _unread_fields(state: State, host: str) -> list[str] | None:
    """Return the fields in a kubelet's file that it does not run with, or None if that is unknown.

    A newer file is no proof of a change, because kubeadm also writes an equal file again.
    """
    observation = state.answered[host]
    views = (control_plane.cluster_health for control_plane in state.control_planes.values())
    running = next((view.kubelet_settings.get(observation.node_name) for view in views if view), None)
    text = observation.kubelet.get("configuration")
    if not running or not text or settings.damage(text):
        return None
    effective = json.loads(running)
    return sorted(
        name
        for name, value in settings.load(text).items()
        if name not in ("apiVersion", "kind") and _differs(value, effective.get(name))
    )


def _differs(written: Any, effective: Any) -> bool:
    if isinstance(written, dict):
        return any(
            _differs(value, effective.get(key) if isinstance(effective, dict) else None)
            for key, value in written.items()
        )
    if isinstance(written, bool):
        return written != bool(effective)
    return written not in (None, 0, "", "0", "0s", [], effective)  # kubeadm writes these for the default


@check("MissingPermissions", "permissions that kubeadm gives", "all present")
def permissions(state: State) -> Iterator[Finding]:
    for need in (subjects.NEEDS[name] for name in state.cluster.forbidden):
        if not state.wanted.skips(need.phase):
            yield Finding(FAIL if need.phase.startswith("addon") else WARN, need.problem)


HOST_CHECKS = (missing_files, keys, configurations, services)
