# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take back the advice to restart something on a host whose programs would not come back as they are. Pure."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some

from .finding import FAIL, WARN, Finding

INSTALLED_KUBELET = "installed kubelet"

_REBOOT = "RebootDue"
_ADVISE_RESTART = ("RestartChanges", "CertificateNotRenewed", _REBOOT)
_PREVENT_START = ("MissingFiles", "DamagedFile")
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
    code = finding.problem.code
    if finding.status not in (FAIL, WARN) or code not in _ADVISE_RESTART:
        return finding
    harmful = (*_PREVENT_START, *_PREVENT_BOOT) if code == _REBOOT else _PREVENT_START
    obstacles = {fault.subject for fault in faults if fault.code in harmful or fault.subject == INSTALLED_KUBELET}
    if not obstacles:
        return finding
    action = f"A restart can do harm now. First correct this: {some(sorted(obstacles))}. Then run health.yml again."
    return replace(finding, problem=replace(finding.problem, action=action))
