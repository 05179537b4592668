# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings as the return value of a module."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import asdict, replace

from .._common.problems import Problem, without_secrets

FAIL, UNKNOWN, WARN = "fail", "unknown", "warn"
UNMANAGED = "UnmanagedPods"
"""The code for pods without a controller."""
Record = dict[str, str]


def record(status: str, problem: Problem) -> Record:
    return {"status": status, **{name: without_secrets(text) for name, text in asdict(problem).items()}}


def problem_of(finding: Mapping[str, str]) -> Problem:
    return Problem(**{name: text for name, text in finding.items() if name != "status"})


def escalate(records: Iterable[Record], codes: Collection[str]) -> list[Record]:
    """Turn the findings with these codes into errors."""
    return [{**finding, "status": FAIL} if finding["code"] in codes else finding for finding in records]


def sort_out(records: Iterable[Mapping[str, str]], ignored: Collection[str]) -> tuple[list[Problem], list[Problem]]:
    """Return the errors and the warnings. An error that the user ignores is a warning, and an ignored warning is
    hidden.
    """
    errors, warnings = [], []
    for finding in records:
        problem, is_ignored = problem_of(finding), {code.lower() for code in ignored} & {"all", finding["code"].lower()}
        if finding["status"] == FAIL and not is_ignored:
            hint = f"To ignore this check, add {problem.code} to cluster_kubeadm_ignore_preflight_errors."
            errors.append(replace(problem, action=f"{problem.action} {hint}"))
        elif finding["status"] == FAIL or not is_ignored:
            warnings.append(problem)
    return errors, warnings


def unless_ignored(errors: Iterable[Problem], ignored: Collection[str]) -> tuple[list[Problem], list[Problem]]:
    """Return the errors that stay, and those that the user ignores."""
    return sort_out((record(FAIL, problem) for problem in errors), ignored)
