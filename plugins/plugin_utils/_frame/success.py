# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A playbook succeeds only if it has done what was asked, or has found nothing wrong. Pure.

Ansible ends with 0 in three other cases, which the step ``close`` turns into a failure:

* A report or a repair has found errors, and leaves them. Its action notes them with ``action.leave``.
* The play with the work had no host. ``Operation.work`` names the result that proves the work.
* The run has gone on after a failed task, to finish more important work. ``Operation.goes_on_after`` names these tasks.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, report

from . import task_errors
from .records import Operation

Results = Callable[[str], Mapping[str, Mapping[str, Any]]]
"""For the name of a variable, the results that hosts have registered in it."""


def work_not_done(name: str, operation: Operation, results: Results) -> Iterator[Problem]:
    """Find the work of this playbook that no host has done, or that has failed on a host."""
    playbook = f"{name}.yml"
    if operation.work and not results(operation.work):
        action = "Correct --limit, or the variable that names the host."
        yield Problem(CLUSTER, playbook, "no host that has done its work", "one", action, "MissingHosts")
    for variable, step in operation.goes_on_after.items():
        for host, result in results(variable).items():
            if result.get("failed") or result.get("unreachable"):
                yield from task_errors.of_result(host, step, result)


def message(name: str, problems: Collection[Problem]) -> str:
    """Return the error with which the run ends, or an empty text for a run that has succeeded."""
    if not problems:
        return ""
    verdict = Problem(CLUSTER, f"{name}.yml", "the errors below", "none", "Do what they advise.", "NeedsAttention")
    return "\n".join([str(verdict), *report((), problems)])
