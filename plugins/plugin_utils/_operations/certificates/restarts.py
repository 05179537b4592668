# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the static pods of the hosts that get new certificates can restart, one after the other. Pure."""

from __future__ import annotations

from collections.abc import Collection

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from ..._health import checks
from ..._health.finding import State
from ..._subjects.hosts.machine_checks import sort_out


def check(state: State, hosts: Collection[str], *, replaces_ca: bool) -> tuple[list[Problem], list[Problem]]:
    """Return the errors and the warnings. The replacement of the CA also restarts the pods of kube-system."""
    findings = checks.before_restarts(state, hosts, system_pods=replaces_ca)
    return sort_out(findings, {finding.problem.host for finding in findings}, state.wanted.needs)
