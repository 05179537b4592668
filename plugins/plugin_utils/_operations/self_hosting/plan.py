# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of self_hosting.yml, from what the module ``self_hosting`` would do on each control plane. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._frame import task_errors
from ..._frame.plan import Plan, Step, failure_of


def plan(previews: Mapping[str, Mapping[str, Any]]) -> Plan:
    """Plan the change. ``previews`` has the result of the module in check mode, by control plane."""
    failed = {host: preview for host, preview in previews.items() if "steps" not in preview}
    if errors := [task_errors.for_plan(host, "self_hosting", preview) for host, preview in failed.items()]:
        return Plan(failure=failure_of(errors))
    steps = [Step(description, [host]) for host, preview in previews.items() for description in preview["steps"]]
    lines = [f"{host}: {', '.join(preview['steps']) or 'nothing to do'}" for host, preview in previews.items()]
    return Plan(steps=steps, text="\n".join(lines))
