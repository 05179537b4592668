# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the callback ``compact`` prints after Ansible's recap. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import problems

from .output import one_line
from .plan import UNCHANGED

MOST_WARNINGS = 20
"""Modules can warn once for each host. More warnings would push the rest of the ending off the screen."""


@dataclass(frozen=True)
class Ending:
    """The lines of each part, in the order in which they are printed."""

    warnings: list[str]
    report: list[str]
    errors: list[str]
    advice: list[str]


def of(result: Mapping[str, Any], warnings: Sequence[str], report: list[str], failures: list[str]) -> Ending:
    """Return an ending that says each thing once.

    Args:
        result: the last ``operation_result``, which is empty if the playbook has run no operation.
        warnings: those of the whole run.
        report: the summary of the playbook, and the texts of ``output.show_last``.
        failures: the messages of failed tasks that have not been printed yet.
    """
    said = one_line(" ".join([*report, *failures]))
    other_warnings = [warning for warning in warnings if warning not in said]
    other_errors = [problems.Problem(**error) for error in result.get("errors", ()) if f"[{error['code']}]" not in said]
    errors = [*failures, *problems.report((), other_errors)]
    if result.get("outcome") == "refused" and not failures:
        errors.insert(0, UNCHANGED)
    return Ending(_warning_lines(other_warnings), report, errors, _advice(result.get("next"), said))


def _advice(command: Mapping[str, Any] | None, said: str) -> list[str]:
    if not command or (command["repeat"] and f"run {command['command']}." in said):
        return []
    return [f"Next, run {command['command']}"]


def _warning_lines(warnings: Sequence[str]) -> list[str]:
    lines = [f"Warning: {warning}" for warning in warnings[:MOST_WARNINGS]]
    if len(warnings) > MOST_WARNINGS:
        lines.append(f"The output above has {len(warnings) - MOST_WARNINGS} more warnings.")
    return lines
