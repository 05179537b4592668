# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plan of site.yml knows to be wrong with a cluster, as findings of the health report. Pure.

A new check of the plan appears in the report by itself, unless its code is listed here.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from ..._health.finding import FAIL, PASS, WARN, Finding, State
from ..site import site

# These codes compare the inventory with the cluster, or say why one run cannot begin. The cluster itself can be sound.
OF_A_RUN = """
Architecture Confirmation ConflictingVariables ControlPlaneLeftOut Downgrade DuplicateProgram EtcdHostLeftOut
EtcdVoters FixedSetting HeldPackage HostLeftOut InvalidVariable KubeadmVersion KubectlVersion KubeletUnit KubeletVersion
LoadBalancerLeftOut MissingPackage NodesLeftOut OldNetworkObjects PackageRepository TooManyHosts UnappliedChange
UnknownAddress UnmanagedNetwork UnsupportedSetting
"""
_BREAK_THE_CLUSTER = ("AdminPermissions", "DifferentKeys", "EtcdClusterMismatch", "ForeignCluster", "RemovedMember")


def findings(state: State, reported: Collection[Finding]) -> Iterator[Finding]:
    """Yield the problems of the plan whose codes the report's own checks have not found."""
    wanted = state.wanted
    # A host that does not answer would end the plan, and a new one is no part of the cluster yet.
    cluster_hosts = {
        host for host, observation in state.answered.items() if observation.is_member or observation.back_ends
    }
    if not cluster_hosts & wanted.scope:
        return
    plan = site.make(replace(wanted, scope=wanted.scope & cluster_hosts), state.seen, state.seconds)
    skipped_codes = {finding.problem.code for finding in reported if finding.status != PASS}.union(OF_A_RUN.split())
    problems: set[Problem] = {*plan.refusals, *plan.warnings}
    for problem in problems:
        is_about_cluster = problem.host == CLUSTER or problem.host in cluster_hosts or problem.host not in state.seen
        if not is_about_cluster or problem.code in skipped_codes or wanted.needs.ignores(problem.code):
            continue
        action = problem.action.replace("This run", "The next run of site.yml")
        yield Finding(FAIL if problem.code in _BREAK_THE_CLUSTER else WARN, replace(problem, action=action))
