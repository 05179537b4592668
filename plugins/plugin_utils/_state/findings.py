# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of a check, in a plan or in the health report."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

FAIL, UNKNOWN, WARN, PASS = STATUSES = ("fail", "unknown", "warn", "pass")
"""The statuses are ordered from the worst to the best."""


@dataclass(frozen=True)
class Finding:
    """A problem with its status. ``FAIL`` stops a plan, unless it is ``ignorable`` and the user ignores its code."""

    status: str
    problem: Problem
    ignorable: bool = True

    @property
    def order(self) -> tuple[int, bool, Problem]:
        """Return the key that sorts the worst status first, and then the whole cluster before its hosts."""
        return STATUSES.index(self.status), self.problem.host != CLUSTER, self.problem


def each(status: str, problems: Iterable[Problem]) -> Iterator[Finding]:
    """Give all of these problems the same status."""
    return (Finding(status, problem) for problem in problems)
