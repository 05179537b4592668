# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes in the output of a kubeadm that has failed in a rehearsal. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable

from .._common.problems import Problem
from .._common.scrubber import Scrubber

CODE = "KubeadmRehearsal"
IGNORED = "cluster_kubeadm_ignore_preflight_errors"
_FAILED_CHECK = re.compile(
    r"^\s*\[ERROR ([^]]+)]: (.*?)(?=^\s*\[(?:ERROR|WARNING|preflight)|^error|\Z)", re.MULTILINE | re.DOTALL
)
_NOISE = re.compile(r"[IWE]\d{4} |\[WARNING |To see the stack trace")
_LONGEST = 500


def is_turned_off(ignored: Iterable[str]) -> bool:
    """Whether the user wants no rehearsal of kubeadm. ``all`` stands only for its checks."""
    return CODE.lower() in map(str.lower, ignored)


def failed_checks(errors: str) -> dict[str, str]:
    """Return by name what the failed preflight checks say. ``errors`` is kubeadm's standard error."""
    texts: dict[str, list[str]] = {}
    for name, text in _FAILED_CHECK.findall(errors):
        texts.setdefault(name, []).append(text)
    return {name: _one_line("\n".join(lines)) for name, lines in texts.items()}


def problems(command: str, errors: str) -> list[Problem]:
    """Return a problem for each failed check, or else one for the error with which this command has ended."""
    if checks := failed_checks(errors):
        return [of_check(name, text) for name, text in checks.items()]
    lines = [line for line in errors.splitlines() if not _NOISE.match(line.strip())]
    cause = _one_line("\n".join(lines[-10:])).removeprefix("error: ") or "no message"
    action = "Correct this cause, and run the same command again."
    return [Problem("", f"rehearsal of {command}", f"an error ({cause})", "none", action, CODE)]


def of_check(name: str, text: str) -> Problem:
    action = f"Correct this cause. If it does no harm, add {name} to {IGNORED}."
    return Problem("", f"kubeadm's check {name}", f"an error ({text})", "none", action, CODE)


def _one_line(text: str) -> str:
    return " ".join(Scrubber().text(text).split())[:_LONGEST]
