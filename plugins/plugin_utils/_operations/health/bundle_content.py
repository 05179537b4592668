# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts the support bundle reads, and what it must not contain. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.scrubber import Scrubber


def passwords(values: Mapping[str, Any]) -> list[str]:
    """Return the passwords in the variables of a host. A variable is a password, or has credentials by registry."""
    candidates = []
    for value in values.values():
        if isinstance(value, Mapping):
            candidates += [login.get("password") for login in value.values() if isinstance(login, Mapping)]
        else:
            candidates.append(value)
    return [str(password) for password in candidates if password]


def choose(
    report: Mapping[str, Any], scope: Collection[str], all_hosts: Collection[str], workers: Collection[str]
) -> tuple[list[str], dict[str, str]]:
    """Return the hosts to read, and why the others are missing.

    Healthy workers come last, so that they are the first to be dropped at the limits of time and size.
    """
    faults = [finding for finding in report["findings"] if finding["status"] != "pass"]
    troubled = {finding["host"] for finding in faults}
    unreachable = {finding["host"] for finding in faults if finding["code"] == "Unreachable"}
    left_out = dict.fromkeys(set(all_hosts) - set(scope), "missing: not in this run")
    left_out |= dict.fromkeys(unreachable & set(scope), "missing: unreachable")
    worker_set = set(workers)
    hosts = sorted(set(scope) - unreachable, key=lambda host: (host in worker_set, host not in troubled, host))
    return hosts, left_out


def scrubbed(report: Mapping[str, Any], scrubber: Scrubber) -> dict[str, Any]:
    """Return the report without secrets, because its findings quote logs and flags."""
    findings = []
    for finding in report["findings"]:
        texts = {key: scrubber.document(finding[key]) for key in ("subject", "found", "expected", "action")}
        findings.append({**finding, **texts})
    return {**report, "findings": findings}
