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

from .._health.finding import FAIL, PASS, WARN, Finding, State
from .site import site

# They compare the inventory with the cluster, or say why one run cannot begin. The cluster itself can be sound.
OF_A_RUN = """
Architecture Confirmation ConflictingVariables ControlPlaneLeftOut Downgrade DuplicateProgram EtcdHostLeftOut
EtcdVoters FixedSetting HeldPackage HostLeftOut InvalidVariable KubeadmVersion KubectlVersion KubeletUnit KubeletVersion
LoadBalancerLeftOut MissingPackage NodesLeftOut OldNetworkObjects PackageRepository TooManyHosts UnappliedChange
UnknownAddress UnmanagedNetwork UnsupportedSetting
"""
_BREAK_THE_CLUSTER = ("AdminPermissions", "DifferentKeys", "EtcdClusterMismatch", "ForeignCluster", "RemovedMember")


def findings(state: State, reported: Collection[Finding]) -> Iterator[Finding]:
    """Those with a code that the report's own checks have not found."""
    wanted = state.wanted
    # A host that does not answer would end the plan, and a new one is no part of the cluster yet.
    parts = {host for host, look in state.looks.items() if look.is_member or look.back_ends}
    if not parts & wanted.scope:
        return
    plan = site.make(replace(wanted, scope=wanted.scope & parts), state.seen, state.seconds)
    left_out = {one.problem.code for one in reported if one.status != PASS}.union(OF_A_RUN.split())
    problems: set[Problem] = {*plan.refusals, *plan.warnings}
    for problem in problems:
        is_ours = problem.host == CLUSTER or problem.host in parts or problem.host not in state.seen
        if is_ours and problem.code not in left_out and not wanted.needs.ignores(problem.code):
            action = problem.action.replace("This run", "The next run of site.yml")
            yield Finding(FAIL if problem.code in _BREAK_THE_CLUSTER else WARN, replace(problem, action=action))
