# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts rehearse with which kubeadm, and what follows from their results. Pure.

kubeadm upgrades one minor version, and reads the present one from the cluster. So the plan rehearses only the first
version on the way. Each further one is rehearsed when the control planes have the version before it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes, runtime_files

from ..._health.finding import State
from ..._input import variables
from ..._subjects.control_plane import audit_policy
from .rollback import Rollback
from .upgrade import Upgrade

NOT_TRIED = "NotRehearsed"


@dataclass(frozen=True)
class Rehearsal:
    """That of one version. ``hosts`` has the options of the module ``upgrade_rehearsal`` for each host."""

    version: str
    hosts: Mapping[str, Mapping[str, Any]]


def of(state: State, upgrade: Upgrade, rollback: Rollback) -> list[Rehearsal]:
    """Return a rehearsal for each version of the control planes, or else one for the remaining hosts."""
    target = state.wanted.version
    kubelets = [host for host, version in upgrade.kubelets.items() if versions.find(version) != target]
    rehearsals: list[Rehearsal] = []
    for version, control_planes in [*zip(upgrade.path, upgrade.rounds)] or [(target, [])]:
        steps = dict.fromkeys(kubelets, "kubelet") | dict.fromkeys(control_planes, "control_plane")
        hosts = {host: _options(state, upgrade, host, step, version) for host, step in steps.items()}
        if not rehearsals:
            # Their upgrade comes first, and goes straight to the target.
            etcd_hosts = [host for host, before in upgrade.etcd.items() if before != str(target)]
            hosts |= {host: _options(state, upgrade, host, "etcd_host", target) for host in etcd_hosts}
            hosts = _with_snapshot(hosts, state, upgrade, rollback)
        rehearsals.append(Rehearsal(str(version), hosts))
    return rehearsals


def _options(state: State, upgrade: Upgrade, host: str, step: str, version: Version) -> dict[str, Any]:
    return {
        "step": step,
        "version": str(version),
        "files": [*_files(state, upgrade, host)],
        "gets_runtime_first": step == "kubelet" and host in upgrade.runtimes,
    }


def _files(state: State, upgrade: Upgrade, host: str) -> Iterator[str]:
    """Yield the files that the run replaces on this host, apart from programs and the files of kubeadm."""
    if audit_policy.is_former(state.answered[host]):
        yield audit_policy.FILE.path
    before = versions.find(upgrade.kubelets.get(host) or upgrade.etcd.get(host))
    has_new_pause = before and versions.sandbox_image(before) != versions.sandbox_image(state.wanted.version)
    if has_new_pause and state.wanted.runtime_of(host).name == container_runtimes.CONTAINERD:
        yield runtime_files.CONTAINERD_CONFIG


def _with_snapshot(
    hosts: Mapping[str, dict[str, Any]], state: State, upgrade: Upgrade, rollback: Rollback
) -> dict[str, dict[str, Any]]:
    keepers = rollback.hosts if upgrade.affects_etcd(state.wanted) else ()
    size = min((member.file_bytes for member in state.members if member.file_bytes), default=0)
    snapshot = {"snapshot": {"path": rollback.snapshot, "bytes": size}}
    return {host: options | snapshot if host in keepers else options for host, options in hosts.items()}


def judge(results: Mapping[str, Mapping[str, Any]]) -> tuple[list[Problem], list[Problem]]:
    """Return the errors and the warnings in the results of the hosts. A cause that hosts share stands once."""

    def merged(kind: str) -> list[Problem]:
        problems = (Problem(**fields | {"host": host}) for host, result in results.items() for fields in result[kind])
        return variables.merge(problems, results)

    return merged("obstacles"), merged("ignored_obstacles")


def not_tried(results: Mapping[str, Mapping[str, Any]], later_versions: Collection[str]) -> list[Problem]:
    """Return what check mode leaves to the run, because it would change the cluster."""
    problems = []
    if any(result["images"] for result in results.values()):
        parts = ["the pull of the images", "your flags in pods of the new version"]
        parts += [f"kubeadm {version}" for version in later_versions]
        action = "The run tries them before the first restart with their version."
        problems.append(Problem(CLUSTER, ", ".join(parts), "no trial with --check", "one", action, NOT_TRIED))
    for plugins in {result["unknown_plugins"] for result in results.values()} - {""}:
        action = "Before the first restart, the run tries them in a pod of the new CoreDNS. It stops if that fails."
        found = f"plugins that kubeadm does not know ({plugins})"
        problems.append(Problem(CLUSTER, "Corefile", found, "known ones", action, NOT_TRIED))
    return problems
