# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which manifests of a running cluster differ from their objects. Only a dry run of the API server can tell. Pure.

The plan has a routine step for each such manifest. playbooks/_site/tasks/compare.yml makes the dry runs, and
``completed`` turns the steps of those that differ into changes.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some

from ..._frame.approval import Change
from ..._subjects.manifest_steps import APPLY, COMPARE
from . import build, steps

_FAILED = "its dry run has failed"


def to_compare(plan: build.Plan) -> dict[str, Any]:
    """Return the options for the dry run of ``manifests``, and a node for that of the ``network``, if they are due."""
    compared: dict[str, Any] = {}
    if manifests := [step | {"early": False} for step in plan.manifests.get("steps", ()) if step["action"] == COMPARE]:
        compared["manifests"] = {**plan.manifests, "steps": manifests}
    for step in plan.work:
        if step.description == steps.NETWORK_OBJECTS and step.is_routine:
            compared["network"] = next(iter(step.hosts))
    return compared


def completed(
    changes: Iterable[Change],
    compared: Mapping[str, Any],
    of_network: Mapping[str, Any],
    of_manifests: Mapping[str, Any],
) -> list[Change]:
    """Return the changes of a plan, after the dry runs for ``to_compare`` have had these results."""
    actions = {}
    if "network" in compared and (reason := _reason(of_network, of_network.get("changed_objects", ()))):
        actions[steps.NETWORK_OBJECTS] = f"apply the objects of the pod network: {reason}"
    for manifest in compared.get("manifests", {}).get("steps", ()):
        if reason := _reason(of_manifests, of_manifests.get("changed_by_entry", {}).get(manifest["name"], ())):
            actions[steps.of_manifest(manifest)] = steps.of_manifest(manifest | {"action": APPLY, "reason": reason})
    return [
        replace(change, action=actions[change.action], is_routine=False) if change.action in actions else change
        for change in changes
    ]


def _reason(result: Mapping[str, Any], objects: Sequence[str]) -> str:
    """A dry run that has failed is no error. The run may repair its cause, such as a webhook that is down."""
    if result.get("failed") or "changed_objects" not in result:
        return _FAILED
    return f"the cluster differs in {some(objects)}" if objects else ""
