# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a build, for site.yml and plan.yml, and for the end of recover.yml.

``site.py`` decides what each host needs, and ``steps.py`` lists the steps that follow from that. All that it reads
comes through the ``Request``, whose functions can read files and ask servers for charts.
"""

from __future__ import annotations

import datetime
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ENCRYPTION_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import FORMER

from ..._frame.approval import Change
from ..._frame.plan import UNCHANGED, Plan
from ..._input import pod_network
from ..._input.wanted import Wanted
from ..._state import in_force
from ..._state.observation import Observation
from ..._subjects.hosts import runtime_support, selinux
from ..._subjects.manifest_steps import COMPARE
from . import build, default_enforcer, differences, kubespray, mode, site, steps, written
from .access import Access
from .charts_and_images import cluster_state
from .content_plan import ContentPlan

RESTORED = "The data is restored, and one control plane runs. Correct this, and run the same command again."


@dataclass(frozen=True)
class Request:
    """All that the plan depends on. ``request.py`` reads it.

    The functions read what only some plans need, and what can take long.

    Attributes:
        mode: one of ``mode.ALL``.
        check_mode: the run changes nothing.
        wanted: the cluster that the inventory describes.
        observations: the state of the hosts. None is a host that has not answered.
        observed_for_seconds: the time between the first and the last observation.
        today: the date on the controller.
        module_errors: of hosts that answer, but on which ``node_info`` has failed.
        expired: the errors about certificates.
        expiring: the warnings about certificates.
        hook_problems: of the user's task files that cannot run.
        take_over_confirm: the variable with this name.
        network: the cluster's record of its pod network.
        network_kept_for: see ``pod_network.kept_for``.
        network_is_chart: a chart installs the pod network.
        read_selinux: returns what the inventory says about SELinux on a host.
        with_enforcer: see ``default_enforcer.for_site``, which reads the bundle.
        read_content: see ``charts_and_images.of_site``, which reads charts, manifests and the bundle.
        read_access: see ``access.read``, which reads the kubeconfigs.
        announced: the steps that an earlier plan of this run has printed.
    """

    mode: str
    check_mode: bool
    wanted: Wanted
    observations: build.Observations
    observed_for_seconds: float
    today: datetime.date
    module_errors: Sequence[Problem]
    expired: Sequence[Problem]
    expiring: Sequence[Problem]
    hook_problems: Sequence[Problem]
    take_over_confirm: str
    network: Mapping[str, Any]
    network_kept_for: str
    network_is_chart: bool
    read_selinux: Callable[[str], str | None]
    with_enforcer: Callable[[Wanted, build.Observations], Wanted]
    read_content: Callable[..., ContentPlan]
    read_access: Callable[[Wanted, Observation], Access]
    announced: Collection[Change] = ()


def plan(request: Request) -> Plan:
    """Return the plan of a build."""
    observations, is_build = request.observations, request.mode == mode.BUILD
    wanted = request.with_enforcer(_wanted_in_this_mode(request), observations)
    wanted = in_force.settled(wanted, observations, recovers=not is_build)
    decided = site.decide(
        wanted,
        observations,
        request.observed_for_seconds,
        failed=request.module_errors,
        expired=request.expired,
        expiring=request.expiring,
        takes_over=is_build,
    )
    site.add_content(decided, _content(request, wanted, decided))
    if not decided.refusals:
        decided.access = request.read_access(wanted, cluster_state(observations, decided.api_host))
        if is_build:
            decided.refusals += [*decided.access.refusals, *decided.access.former_users.values()]
        else:  # they must not stop a repair halfway
            decided.warnings += decided.access.former_users.values()
    if request.mode == mode.REPAIR:
        _leave_out_unannounced_encryption(decided, request.announced)
    decided.work = steps.of(wanted, observations, decided)
    decided.security_lines += _selinux_lines(request, decided)
    if is_build:
        decided.warnings += request.hook_problems  # only the operations that run the hooks refuse them
        # Not among the checks that the health report shares, where a warning can fail the run.
        decided.warnings += runtime_support.warnings(wanted, observations, request.today)
    if request.mode == mode.RESTORE_BEGUN:
        _leave_out_what_the_restore_has_done(decided)

    text = site.text(wanted, decided)
    if decided.refusals:
        heading = RESTORED if request.mode == mode.RESTORE_BEGUN else UNCHANGED
        return Plan(text=text, refusals=decided.refusals, heading=heading)
    values = site.result(wanted, observations, decided, request.mode)
    values |= {"network": _network(request, wanted), "planned_files": _planned_files(request, decided)}
    values |= {"compared": differences.to_compare(decided), "users": _users(decided)}
    digests = [content["digest"] for content in (*decided.charts, *decided.manifests.get("steps", ()))]
    # A repair does all that it can, so no file keeps it from beginning.
    files = written.steps(wanted, observations, decided) if is_build else ()
    return Plan([*decided.work, *files], text, values=values, digests=digests, continues=not is_build)


def _wanted_in_this_mode(request: Request) -> Wanted:
    wanted = request.wanted
    if request.mode == mode.BUILD:
        return kubespray.confirming(wanted, request.observations, request.take_over_confirm)
    details = replace(wanted.details, recovers=True, only_repairs=request.mode == mode.REPAIR)
    if request.mode == mode.RESTORE_BEGUN:
        details = replace(details, confirmed_endpoint=wanted.endpoint)
    return replace(wanted, details=details)


def _content(request: Request, wanted: Wanted, decided: build.Plan) -> ContentPlan:
    """Return what the run does with charts, manifests and images. No chart may stop a repair or a restore."""

    def read(*, changes_charts: bool) -> ContentPlan:
        return request.read_content(wanted, request.observations, decided, repairs=not changes_charts)

    if request.mode == mode.BUILD:
        return read(changes_charts=True)
    # The command of a restore is repeated until the cluster has all that the inventory has.
    is_restored = any(state and state.etcd.restore for state in request.observations.values())
    if request.mode == mode.REPAIR or not is_restored:
        return read(changes_charts=False)
    complete = read(changes_charts=True)
    if not complete.errors:
        return complete
    content = read(changes_charts=False)
    advice = "Charts and manifests wait for site.yml."
    postponed = [replace(error, action=f"{error.action} {advice}") for error in complete.errors]
    return replace(content, warnings=[*postponed, *content.warnings])


def _leave_out_unannounced_encryption(decided: build.Plan, announced: Collection[Change]) -> None:
    """Keep a repair from changing keys and Secrets that its first plan has found in order.

    An API server that restarts during the repair looks like one that has not read its keys.
    """
    profile = decided.profile
    if profile.key_change not in {step.action for step in announced}:
        profile.encryption_keys, profile.rewriters = set(), set()
        profile.with_cryptography = profile.cryptography


def _selinux_lines(request: Request, decided: build.Plan) -> list[str]:
    """Return the line on SELinux, for the nodes and etcd hosts that the run prepares."""
    prepared = (host for step in decided.work if step.group == steps.PREPARE for host in step.hosts)
    chosen = {host: request.read_selinux(host) for host in prepared if decided.steps[host].role != build.LOAD_BALANCER}
    return selinux.lines(chosen, request.observations)


def _leave_out_what_the_restore_has_done(decided: build.Plan) -> None:
    """Keep the text from naming the preparation again. Its step stays, because the run records it at its end."""
    decided.steps = {
        host: replace(kubeadm, prepared=True, reason=kubeadm.reason.split(";")[0])
        for host, kubeadm in decided.steps.items()
    }
    decided.work = [replace(step, description="") if step.group == steps.PREPARE else step for step in decided.work]
    # Its pods have only just started. The run verifies cluster DNS at its end.
    decided.warnings = [warning for warning in decided.warnings if warning.subject != "cluster DNS"]


def _network(request: Request, wanted: Wanted) -> dict[str, Any]:
    """Return what the role cni needs from the plan."""
    network: dict[str, Any] = {"kept_for": request.network_kept_for, "is_chart": request.network_is_chart}
    if default_enforcer.is_recorded(wanted, request.observations):
        network["enforcer"] = True
    if request.network.get("paused"):  # only upgrade.yml goes on with a release that may have failed
        network["paused"] = True
    change = request.network.get("change", {})
    if change and change["former"]["name"] == pod_network.BRIDGE and change["leaving"] != FORMER:
        network["keeps_bridge"] = True
    return network


def _users(decided: build.Plan) -> dict[str, Any]:
    """Return the new record of the users, those to leave out, and the bindings whose roles must exist already."""
    applies_manifests = any(step["action"] != COMPARE for step in decided.manifests.get("steps", ()))
    installs_network = decided.has_network_objects and not decided.network
    may_bring_roles = decided.charts or applies_manifests or installs_network or build.initialising(decided)
    bindings = [] if may_bring_roles else decided.access.new_bindings
    return {
        "record": decided.access.record,
        "left_out": [*decided.access.former_users],
        "checked_bindings": [asdict(binding) for binding in bindings],
    }


def _planned_files(request: Request, decided: build.Plan) -> list[dict[str, Any]]:
    """Return the files that joining control planes would copy, but that check mode does not create on their source."""
    if request.check_mode and decided.profile.encryption_keys:
        return [{"path": ENCRYPTION_FILE, "digest": "", "mode": 0o600}]
    return []
