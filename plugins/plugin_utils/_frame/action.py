# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What all action plugins that make a plan have in common."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    report,
    without_secrets,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_labels
from ansible_collections.kubeadm.ha.plugins.module_utils._node import self_hosted

from .._input import (
    cluster_input,
    coredns,
    etcd_settings,
    installation,
    local_proxy,
    machine_needs,
    profile_input,
    runtimes,
    schedules,
    subnets,
    variables,
    virtual_ip,
)
from .._input.charts import presets
from .._input.charts.release import ABSENT
from .._input.inventory import GROUPS, Inventory
from .._input.wanted import Details, Wanted
from .._state.foreign_etcd_data import without_foreign_data
from .._state.node_registration import without_unissued_certificates
from .._state.observation import Observation
from .._subjects.bundle import downloads
from . import noted_steps, output, records, run_notes, task_errors
from .plan import STOPPED, UNCHANGED, Plan

# The options of plans for a whole cluster: its hosts, and what ``node_info`` has found on them.
CLUSTER_OPTIONS: dict[str, Any] = {
    **{group: {"type": "list", "elements": "str", "required": True} for group in GROUPS},
    "etcd": {"type": "list", "elements": "str", "default": []},
    "scope": {"type": "list", "elements": "str", "required": True},
    "observation": {"type": "str"},
    "looked_since": {"type": "float"},
    "network_objects": {"type": "list", "elements": "str", "default": []},
    "outside_scope": {"type": "list", "elements": "dict", "default": []},
}


class PlanAction(ActionBase):
    """An action plugin that makes a plan on the controller. It contacts no host.

    Attributes:
        OPTIONS: its argument spec.
    """

    TRANSFERS_FILES = False
    _requires_connection = False
    _supports_check_mode = True
    OPTIONS: Mapping[str, Any]

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(dict(self.OPTIONS))
        return {**result, **self.plan(options, task_vars or {})}

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        """Print the plan, and return the values that its plays read.

        Raises:
            AnsibleActionFail: see ``refuse``.
        """
        raise NotImplementedError

    def publish_with_drains(self, plan: Plan) -> dict[str, Any]:
        """See ``publish``. Outside of check mode, the plays that drain nodes get their hosts and batches."""
        result = publish(plan)
        if not self._task.check_mode:
            run_notes.write(run_notes.DRAIN_ORDER, **result["turns"])
        return result


def publish(plan: Plan) -> dict[str, Any]:
    """Print a plan, note its steps for the approval, and return what its plays read.

    Raises:
        AnsibleActionFail: the plan has refusals, or a failure.
    """
    if _is_turn_of_a_host():
        refuse(plan.refusals)
        return {**plan.values, "groups": plan.groups}
    if plan.text:
        output.show(plan.text)
    # A role can plan in the middle of a run, as encryption does in site.yml. The run's result keeps the approved plan.
    is_first_plan = "digest" not in run_notes.current()
    earlier = run_notes.current() if plan.continues else run_notes.RunNotes()
    if is_first_plan:
        run_notes.add(plan_text="\n".join(filter(None, [earlier.get("plan_text"), without_secrets(plan.text)])))
    refuse(plan.refusals, plan.heading)
    if plan.failure:
        raise AnsibleActionFail(plan.failure)
    if plan.left is not None:
        leave(plan.left)
    if is_first_plan and plan.continues:
        run_notes.add(steps=[*earlier.get("steps", ()), *map(vars, plan.changes)])
    elif is_first_plan:
        run_notes.add(steps=[vars(change) for change in plan.changes], charts=plan.digests)
        run_notes.add(writes={host: vars(writes) for host, writes in plan.writes.items()})
    elif plan.continues:
        noted_steps.add(plan.changes)
    return {**plan.values, "groups": plan.groups}


def _present_record() -> records.Operation:
    """The rules of the playbook that runs. A role that runs alone has the default ones."""
    return records.OPERATIONS.get(run_notes.current().get("operation", ""), records.Operation())


def _is_turn_of_a_host() -> bool:
    """Whether this is a later plan of a run whose first plan has named its steps already."""
    return _present_record().plans_each_host and run_notes.current().get("status") == "started"


def refuse(problems: Collection[Problem], heading: str = UNCHANGED) -> None:
    """End the run if there are errors.

    Raises:
        AnsibleActionFail: there are some.
    """
    if problems:
        note_errors(problems)
        heading = STOPPED if _is_turn_of_a_host() else heading
        raise AnsibleActionFail("\n".join([heading, *report((), problems)]))


def leave(problems: Collection[Problem]) -> None:
    """Let the run go on, and fail at its end if there are errors. A later call replaces these errors."""
    run_notes.add(left=[vars(problem) for problem in problems])


def note_errors(problems: Collection[Problem]) -> None:
    """For ``operation_result``."""
    found = map(vars, sorted({*problems}))
    run_notes.add(errors=[{name: without_secrets(str(text)) for name, text in one.items()} for one in found])


def refuse_self_hosted(results: Iterable[Mapping[str, Any] | None]) -> None:
    """End the run if the result of a host shows a self-hosted control plane. Plans would take it for a broken one."""
    refuse([self_hosted.problem()] if any(one and one.get("self_hosted") for one in results) else [])


def input_problems(inventory: Inventory, *, first: bool = True) -> list[Problem]:
    """All problems of the inventory.

    Args:
        inventory: the inventory.
        first: also compare all its hosts. Once in a run is enough.
    """
    cluster = inventory.cluster
    version = cluster["cluster_kubernetes_version"]
    problems = cluster_input.check(cluster, inventory.groups, inventory.configurations())
    if first:
        problems += cluster_input.check_hosts(inventory.places())
        with contextlib.suppress(ValueError):  # cluster_input.check reports it
            virtual = virtual_ip.of(cluster)
            problems += inventory.virtual_ip(virtual.address) if virtual else []
    problems += cluster_input.check_runtimes(inventory.runtimes, version)
    problems += etcd_settings.check(inventory.etcd, version)
    kubernetes = versions.find(version)
    for host, settings in inventory.installations.items():
        if kubernetes:
            problems += runtimes.check_inventory(host, inventory.values(host, runtimes.VARIABLES), kubernetes)
        problems += installation.check_inventory(host, settings, str(version))
    for host, node in inventory.nodes.items():
        problems += node_labels.check(host, node["labels"], node["taints"])
        problems += cluster_input.check_proxy(host, inventory.value(host, "cluster_proxy") or {})
    # A variable with an invalid value counts as not set. Leave out the problems that follow from that.
    wrong = {(problem.subject, problem.host) for problem in inventory.problems}
    others = [
        problem
        for problem in problems
        if not any(
            subject == problem.subject and (CLUSTER in (host, problem.host) or host == problem.host)
            for subject, host in wrong
        )
    ]
    found = inventory.problems + variables.merge(others, inventory.scope)
    if found or not kubernetes:
        return found
    return [
        *profile_input.check(inventory.profile, kubernetes, inventory.applied),
        *coredns.conflicts(cluster),
        *presets.check(cluster, inventory.charts),
    ]


def wanted_of(options: Mapping[str, Any], inventory: Inventory) -> Wanted:
    """The cluster that the inventory describes."""
    cluster = inventory.cluster
    external = cluster["cluster_etcd_topology"] == "external"
    skipped = kubeadm_config.skipped_phases(cluster["cluster_configuration"], cluster["cluster_kubeadm_skip_phases"])
    version = versions.parse(cluster["cluster_kubernetes_version"])
    return Wanted(
        version=version,
        endpoint=cluster["cluster_control_plane_endpoint"],
        local_proxy=local_proxy.is_on(cluster),
        external_endpoint=(local_proxy.external(cluster) or "") if local_proxy.is_on(cluster) else "",
        **inventory.groups,
        addresses=inventory.addresses(),
        node_names=inventory.node_names(),
        etcd_settings={
            host: etcd_settings.EtcdSettings.from_variables(found) for host, found in inventory.etcd.items()
        },
        cri_sockets=cluster_input.cri_sockets(inventory.runtimes, cluster["cluster_kubernetes_version"]),
        external_etcd=external,
        foreign_etcd=external_etcd.described(cluster),
        skip_phases=frozenset(skipped),
        pods=subnets.parse(cluster["cluster_pod_subnet"]),
        services=subnets.parse(cluster["cluster_service_subnet"]),
        network=cluster["cluster_network"],
        network_objects=frozenset(options["network_objects"]),
        needs=machine_needs.Needs.of(cluster, external_etcd=external),
        scope=frozenset(options["scope"]),
        allows_limit=_present_record().allows_limit,
        installations=inventory.installations,
        runtimes=downloads.runtimes_of(inventory, version),
        virtual_ip=virtual_ip.of(cluster),
        profile=inventory.profile,
        charts=tuple(release for release in inventory.charts if not release.is_default),
        default_enforcer=next((release for release in inventory.charts if release.is_default), None),
        ignores_policies=cluster["cluster_network_policy"] is False,
        manifests=tuple(entry.name for entry in inventory.manifests if entry.state != ABSENT),
        coredns=cluster[coredns.VARIABLE],
        certificate_renewal=schedules.of_renewal(cluster["cluster_certificate_renewal"]),
        details=Details(dead=inventory.dead, nodes=inventory.nodes),
    )


def cluster_state(
    inventory: Inventory, options: Mapping[str, Any], task_vars: Mapping[str, Any], problems: list[Problem]
) -> tuple[Wanted, dict[str, Observation | None]]:
    """The cluster that the inventory describes, and the state of its hosts, to change an existing cluster.

    Raises:
        AnsibleActionFail: there are such problems, others in the inventory, or hosts on which ``node_info`` failed.
    """
    problems = problems + input_problems(inventory, first=False)
    looks = registered(options, task_vars)
    refuse_self_hosted([*looks.values(), *options.get("outside_scope", ())])
    refuse(problems + module_errors(looks))
    return wanted_of(options, inventory), gather(options, task_vars)


def gather(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Observation | None]:
    """The result of ``observations``, for a plan.

    Raises:
        AnsibleActionFail: the hosts refuse a schedule of the inventory.
    """
    seen = observations(options, task_vars)
    refuse(schedules.refusals(observation.schedules for observation in seen.values() if observation))
    return seen


def observations(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Observation | None]:
    """The state of each host: in scope from its registered result, and outside from the results of a delegated task."""
    seen = {host: observation(look) for host, look in registered(options, task_vars).items()}
    seen.update((look["item"], observation(look)) for look in options.get("outside_scope", ()))
    workers = {*options.get("workers", ())}.difference(options.get("control_plane", ()), options.get("etcd", ()))
    return without_unissued_certificates(without_foreign_data(seen, workers))


def registered(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    """The result of ``node_info`` for each host in scope, or empty."""
    hostvars, name = task_vars["hostvars"], options["observation"]
    # A result has no templates, and hostvars[host] would search each of its values for them.
    found = {host: hostvars.raw_get(host).get(name) for host in options["scope"]}
    return {host: (hostvars[host][name] if isinstance(one, str) else one) or {} for host, one in found.items()}


def module_errors(
    looks: Mapping[str, Mapping[str, Any]], module: str = "node_info", value: str = "kubeadm_files"
) -> list[Problem]:
    """Hosts that answer, but on which the module failed, so that its result does not have this value."""
    return [
        replace(problem, host=host)
        for host, look in looks.items()
        if not look.get("unreachable") and value not in look
        for problem in task_errors.of_result(host, f"module {module}", look)
    ]


def observation(look: Mapping[str, Any] | None) -> Observation | None:
    """The state of a host from the result of ``node_info``, or None without a result."""
    if not look or look.get("unreachable") or look.get("failed") or "kubeadm_files" not in look:
        return None
    return Observation.from_result(look)
