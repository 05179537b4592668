# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The errors that a run of recover.yml leaves in the cluster, and with which it fails. Pure.

A diagnosis leaves all that it finds. A repair proves its success by a second diagnosis, because its plan cannot know
all effects: for example, the start of a stopped kubelet also brings back the etcd member of that host.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from ..._state.findings import FAIL, UNKNOWN
from .diagnosis import plan_repair
from .recover import DEAD, LOAD_BALANCER, UNUSED_SNAPSHOT, Case, Recovery
from .request import Request


@dataclass(frozen=True)
class Faults:
    """What a diagnosis has found wrong.

    Attributes:
        cases: the problems that recover.yml knows itself.
        findings: the errors of the health report, and the checks that could not be made.
    """

    cases: tuple[Case, ...] = ()
    findings: tuple[Problem, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.cases or self.findings)

    @classmethod
    def from_dict(cls, fields: Mapping[str, Any]) -> Faults:
        cases = tuple(Case(**case) for case in fields["cases"])
        return cls(cases, tuple(Problem(**finding) for finding in fields["findings"]))

    @property
    def problems(self) -> list[Problem]:
        """Return the cases, which lead to the repair. Without any, return the findings."""
        has_dead_host = any(case.kind == DEAD and case.repaired for case in self.cases)
        # The servers of a dead host on the load balancers are its effect, and no fault of their own.
        causes = [case for case in self.cases if not (has_dead_host and case.kind == LOAD_BALANCER)]
        return [_as_problem(case) for case in causes] or list(self.findings)


def found_by(diagnosis: Recovery, waived_codes: Collection[str]) -> Faults:
    """Return the faults of a diagnosis. Those of a host that does not answer are in its case."""
    cases = [case for case in sorted(diagnosis.cases) if case.kind != UNUSED_SNAPSHOT]
    errors = [finding.problem for finding in diagnosis.findings if finding.status in (FAIL, UNKNOWN)]
    findings = [
        error for error in errors if error.host not in diagnosis.skipped_hosts and error.code not in waived_codes
    ]
    return Faults(tuple(cases), tuple(findings))


def found_in(request: Request) -> Faults:
    """Diagnose the cluster of this request, and return its faults."""
    seconds = request.available.looked_for_seconds
    return found_by(plan_repair(request.wanted, request.all_hosts, request.options, seconds), request.waived_codes)


def beyond_repair(faults: Faults, skipped_hosts: Collection[str]) -> Faults:
    """Return the faults that stay in any case, because the repair does not contact their hosts."""
    return Faults(tuple(case for case in faults.cases if case.subject in skipped_hosts and not case.repaired))


def left_by_repair(before: Faults, after: Faults, skipped_hosts: Collection[str]) -> Faults:
    """Return the faults from before a repair that are still there.

    The second diagnosis lacks the skipped hosts, so it takes their nodes for unlisted ones. It can also see pods that
    the repair has only just started. Neither was a fault before, so neither counts.
    """
    former_cases = _keys(before.cases)
    remaining = [replace(case, repaired=False) for case in after.cases if (case.kind, case.subject) in former_cases]
    former_codes = {finding.code for finding in before.findings}
    findings = [finding for finding in after.findings if finding.code in former_codes]
    return Faults((*beyond_repair(before, skipped_hosts).cases, *remaining), tuple(findings))


def summary(before: Faults, left: Faults) -> list[Case]:
    """Return each case of the first diagnosis, with whether it is repaired now."""
    remaining = _keys(left.cases)
    repaired = [replace(case, repaired=True) for case in before.cases if (case.kind, case.subject) not in remaining]
    return sorted([*repaired, *left.cases])


def _keys(cases: Iterable[Case]) -> set[tuple[str, str]]:
    """Return what identifies each case in two diagnoses. Its evidence can change between them."""
    return {(case.kind, case.subject) for case in cases}


def _as_problem(case: Case) -> Problem:
    return Problem(case.subject, case.kind, case.evidence, "no such problem", case.remedy, "NotRepaired")
