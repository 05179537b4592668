# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of recover.yml: a diagnosis, a repair or a restore.

* ``diagnosis`` chooses between them.
* ``triage`` and ``recover`` find the problems, and the actions of a repair.
* The package ``restore`` plans a restore, and ``restore.steps`` lists its steps.

``request`` has read the input. Only charts and the bundle are read from here, because the plan says which it needs.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, report

from ..._frame.advice import Command
from ..._frame.plan import Plan, Step
from ..._frame.records import DEAD
from ..._state.unfinished import unfinished
from ..site import access, build, charts_and_images
from ..site.steps import without_preparation
from . import diagnosis, next_command, recover, recover_outcome, values
from .diagnosis import Diagnosis
from .recover import Recovery
from .request import Request
from .restore import report as restore_report
from .restore import steps as restore_steps
from .restore.plan import Restore

KEPT = "cluster_kept"


@dataclass(frozen=True)
class RecoverPlan(Plan):
    """A plan with what only recover.yml has.

    Attributes:
        has_advice: the run ends with this plan, which therefore chooses the next command.
        advice: that command, or None if none helps.
        warnings: about the inventory's public keys, and the users that the run leaves out.
    """

    has_advice: bool = False
    advice: Command | None = None
    warnings: Sequence[Problem] = ()


def plan(request: Request) -> RecoverPlan:
    """Decide what the run does."""
    decision = diagnosis.diagnose(request.wanted, request.all_hosts, request.options, request.available)
    _add_charts_and_refusals(request, decision)
    recovery = decision.recovery
    refusals = recovery.refusals if request.apply else []  # a diagnosis goes on, and fails with them at its end
    kubeconfigs = _access(request, decision)
    return RecoverPlan(
        steps=_steps(request, decision, kubeconfigs),
        text=_text(request, decision, is_refused=bool(refusals)),
        refusals=refusals,
        left=_errors_left(request, recovery),
        values={} if refusals else values.of(request, decision),
        has_advice=bool(refusals) or not request.apply,
        advice=_advice(request, recovery),
        warnings=() if refusals else [*request.key_warnings, *kubeconfigs.former_users.values()],
    )


def _add_charts_and_refusals(request: Request, decision: Diagnosis) -> None:
    """Let the run end before its first change if charts, images or the user's options would stop it later."""
    recovery, restore = decision.recovery, decision.restore
    if decision.not_restored and (request.apply or request.options.confirm):
        recovery.refusals.append(decision.not_restored)
    if restore and not restore.refusals:
        charts_and_images.add_to_site(restore.built, request.inventory, restore.wanted, restore.seen, repairs=True)
        restore.refusals += restore.built.refusals
    if restore and decision.is_confirmed:
        recovery.refusals += restore.refusals
    else:
        site_plan = recovery.after or build.Plan()
        content = charts_and_images.of_site(
            request.inventory, request.wanted, request.all_hosts, site_plan, repairs=True
        )
        recovery.refusals += content.errors


def _steps(request: Request, decision: Diagnosis, kubeconfigs: access.Access) -> list[Step]:
    recovery, restore = decision.recovery, decision.restore
    if restore and not restore.refusals and (decision.is_confirmed or not request.apply):
        steps = [restore_steps.source_of(restore), *restore_steps.of(restore)]
    else:
        steps = _repair_steps(request, decision)
    steps += [*kubeconfigs.administrator, *kubeconfigs.others]
    if request.changes_cluster:
        return [Step("", sorted(recovery.skipped_hosts), DEAD), *steps]
    # No play contacts a dead host, so this run only shows its steps.
    return [Step("", sorted(_all_hosts(request)), DEAD), *_without_groups(steps)]


def _access(request: Request, decision: Diagnosis) -> access.Access:
    """Return what the build at the end of a repair or a restore changes about users and kubeconfigs."""
    if not (decision.restore or decision.recovery.actions):
        return access.Access()
    wanted, observations = request.wanted, request.all_hosts
    api_host = build.choose_api_host(build.nodes_of(wanted, observations), wanted.control_plane)
    cluster = replace(charts_and_images.cluster_state(observations, api_host), ca=decision.recovery.ca)
    return access.read(request.inventory, wanted, cluster)


def _repair_steps(request: Request, decision: Diagnosis) -> list[Step]:
    recovery = decision.recovery
    site_steps = without_preparation(recovery.after.work, recovery.kept) if recovery.after else []
    return [
        Step("", sorted(values.hosts_to_record(request, decision)), "recover_record"),
        *(action.step for action in recovery.actions),
        *(_restore_in_place(request, recovery, recovery.restores) if recovery.restores else ()),
        Step("", sorted(recovery.kept), KEPT),
        *_without_groups(site_steps),  # the build is planned again after these actions, and then fills its groups
    ]


def _restore_in_place(request: Request, recovery: Recovery, data_host: str) -> list[Step]:
    """Return what completes the action that replaces etcd's data under the present manifests."""
    wanted, options = request.wanted, request.options
    control_planes = wanted.control_plane - recovery.skipped_hosts
    nodes = control_planes | (wanted.workers - recovery.skipped_hosts)
    is_encrypted = options.snapshot and options.private_key
    return [
        Step("", [data_host] if is_encrypted else [], "recover_open_snapshot"),
        Step("", sorted(control_planes), "recover_stop_api_server"),
        Step("", sorted(nodes), "recover_kubelets"),
        Step("", sorted(control_planes - recover.member_hosts(wanted)), "recover_start_api_server"),
        Step("", sorted(nodes & restore_steps.hosts_with_calico(request.all_hosts)), "recover_pod_addresses"),
    ]


def _without_groups(steps: Collection[Step]) -> list[Step]:
    return [replace(step, group="") for step in steps]


def _all_hosts(request: Request) -> frozenset[str]:
    wanted = request.wanted
    return wanted.control_plane | wanted.workers | wanted.load_balancers | wanted.etcd


def _text(request: Request, decision: Diagnosis, *, is_refused: bool) -> str:
    recovery, restore = decision.recovery, decision.restore
    restore_lines = _restore_lines(restore, recovery, request.now) if restore else []
    text = recover.text(request.wanted, recovery, apply=request.apply, restore=restore_lines)
    if request.public_key and recovery.actions and not is_refused:
        text += "\nThe run encrypts the copies of etcd that it keeps, for the inventory's public keys."
    return text


def _restore_lines(restore: Restore, recovery: Recovery, now: float) -> list[str]:
    """Return the plan of the restore, with the warnings and errors that the diagnosis does not print."""
    warnings = set(restore.warnings) - set(recovery.after.warnings if recovery.after else ())
    errors = set(restore.refusals) - set(recovery.refusals)
    return [*restore_report.lines(restore, now), *report(warnings, errors)]


def _errors_left(request: Request, recovery: Recovery) -> list[Problem]:
    faults = recover_outcome.found_by(recovery, request.waived_codes)
    if not request.apply:
        return recovery.refusals or faults.problems
    if recovery.subjects(recover.RESTORE):
        return []  # a restore has done what was asked if the cluster works at its end
    return recover_outcome.beyond_repair(faults, recovery.skipped_hosts).problems


def _advice(request: Request, recovery: Recovery) -> Command | None:
    answering = {host: observation for host, observation in request.all_hosts.items() if observation}
    return next_command.of_diagnosis(recovery, unfinished(answering, request.wanted.endpoint))
