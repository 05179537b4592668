# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of ``charts_and_images.py``, which ``chart_plan``, ``manifest_plan`` and ``image_plan`` fill in."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from ..._input.wanted import Wanted
from ..._state.findings import Finding
from ..._state.observation import Observation
from ..._subjects.bundle.store import Store
from ..._subjects.hosts import machine_checks


@dataclass
class ContentPlan:
    """What a run does with charts, manifests and the images of a bundle.

    Attributes:
        charts: the return value of ``cluster_plan`` with this name.
        manifests: the return value of ``cluster_plan`` with this name.
        images: by host, the archives of its images.
        lasting: the same without those that only the steps of an upgrade need.
        groups: by host, the groups that the plan puts it into, without the prefix of the playbook.
        lines: the lines for the printed plan.
    """

    errors: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)
    charts: list[dict[str, Any]] = field(default_factory=list)
    manifests: dict[str, Any] = field(default_factory=dict)
    images: dict[str, list[str]] = field(default_factory=dict)
    lasting: dict[str, list[str]] = field(default_factory=dict)
    groups: dict[str, list[str]] = field(default_factory=dict)
    lines: list[str] = field(default_factory=list)

    def add(self, findings: Iterable[Finding], wanted: Wanted) -> None:
        """Add the fatal findings that the user does not ignore as errors, and the others as warnings."""
        findings = list(findings)
        hosts = {finding.problem.host for finding in findings}
        errors, warnings = machine_checks.sort_out(findings, hosts, wanted.needs)
        self.errors += errors
        self.warnings += warnings


def hosts_left_out(wanted: Wanted, cluster: Observation, store: Store) -> str:
    """Return the hosts that a run with --limit lacks for charts and manifests, as text. It is empty if none lack."""
    if not cluster.api_answers:
        return ""
    if store.online:
        return "" if wanted.scope & wanted.control_plane else "a control plane"
    # Nodes that the run leaves out would not get the images of a bundle.
    return "" if wanted.scope >= wanted.control_plane | wanted.workers else "all nodes"
