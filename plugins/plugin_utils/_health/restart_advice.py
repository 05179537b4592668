# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take back the advice to restart something on a host whose programs would not come back as they are. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some

from .finding import FAIL, WARN, Finding

INSTALLED_KUBELET = "installed kubelet"

_REBOOT = "RebootDue"
_ADVISE_RESTART = ("RestartChanges", "CertificateNotRenewed", _REBOOT)
# Other codes have several kinds of advice, so their words decide.
_RESTART_IN_ADVICE = re.compile(r"\brestart (?:its?|the kubelet|this)\b", re.IGNORECASE)
_REBOOT_IN_ADVICE = re.compile(r"\breboot (?:it|this host)\b|\band reboot\b", re.IGNORECASE)
_PREVENT_START = ("MissingFiles", "DamagedFile", "KeyMismatch", "CgroupDriver")
_PREVENT_BOOT = ("ChangedHost", "Swap", "SysctlOverride")


def without_harm(findings: Iterable[Finding]) -> list[Finding]:
    """Return the same findings. Those that advise a harmful restart name what has to be corrected first."""
    findings = list(findings)
    faults: dict[str, list[Problem]] = {}
    for finding in findings:
        if finding.status in (FAIL, WARN):
            faults.setdefault(finding.problem.host, []).append(finding.problem)
    return [_corrected(finding, faults.get(finding.problem.host, [])) for finding in findings]


def _corrected(finding: Finding, faults: list[Problem]) -> Finding:
    problem = finding.problem
    if finding.status not in (FAIL, WARN):
        return finding
    obstacles = _obstacles(problem, faults)
    if not obstacles:
        return finding
    then = "Then run health.yml again." if problem.code in _ADVISE_RESTART else f"Afterwards: {problem.action}"
    action = f"A restart can do harm now. First correct this: {some(sorted(obstacles))}. {then}"
    return replace(finding, problem=replace(problem, action=action))


def _obstacles(problem: Problem, faults: list[Problem]) -> set[str]:
    """Return the subjects of the faults that make the advice of this problem harmful."""
    harmful: tuple[str, ...]
    if problem.code == _REBOOT or _REBOOT_IN_ADVICE.search(problem.action):
        harmful = (*_PREVENT_START, *_PREVENT_BOOT)
    elif problem.code in _ADVISE_RESTART or _RESTART_IN_ADVICE.search(problem.action):
        harmful = _PREVENT_START
    else:
        return set()
    obstacles = [fault for fault in faults if fault.code in harmful or fault.subject == INSTALLED_KUBELET]
    if problem in obstacles:
        return set()  # otherwise, two of them would each wait for the other
    return {fault.subject for fault in obstacles}
