# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a build: what each one does, when it is due, and the group by which its play selects hosts. Pure.

Each function has the steps of one file in playbooks/_site, in the order of its plays. The plan prints them in this
order. A step on a host names this host, and a step for an object of the API names ``CLUSTER``.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.preparation import INTERRUPTED
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

from ..._frame.approval import CONTROLLER
from ..._frame.plan import Step, each
from ..._input import pod_network
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..._subjects import pools
from ..._subjects.charts.chart_steps import UNINSTALL
from ..._subjects.hosts import host_changes, labels, open_firewalls
from ..._subjects.manifest_steps import COMPARE
from . import backups, build, etcd_protection, renewals, setting_steps

PREPARE = "plan_prepare"
NETWORK_OBJECTS = "apply the objects of the pod network where they differ"
_NODES = (build.CONTROL_PLANE, build.WORKER)


def of(wanted: Wanted, observations: build.Observations, plan: build.Plan) -> list[Step]:
    """Return the steps that are due. A plan with errors has none."""
    if plan.refusals:
        return []
    steps = [
        *_hosts(observations, plan),
        *_load_balancers(wanted, plan),
        *_nodes(observations, plan),
        *_etcd(plan),
        *setting_steps.of(wanted, plan),
        *_first_control_plane(wanted, plan),
        *_joins(wanted, observations, plan),
        *_add_ons(plan),
        *_finish(wanted, observations, plan),
    ]
    # No play gets a host that is outside of the run.
    subjects = {*plan.steps, CLUSTER, CONTROLLER}
    in_run = (replace(step, hosts=[host for host in step.hosts if host in subjects]) for step in steps)
    return [step for step in in_run if step.hosts]


def without_preparation(steps: Iterable[Step], hosts: Collection[str]) -> list[Step]:
    """Leave out the preparation of hosts that a repair or a restore keeps as they are."""
    return [
        replace(step, hosts=[host for host in step.hosts if host not in hosts]) if step.group == PREPARE else step
        for step in steps
    ]


def _hosts(observations: build.Observations, plan: build.Plan) -> list[Step]:
    states = {host: state for host in sorted(plan.steps) if (state := observations.get(host))}
    interrupted = [host for host, state in states.items() if state.packages_interrupted]
    with_expired_keys = [host for host, state in states.items() if state.expired_keys]
    opened = {host: open_firewalls.opened(request) for host, request in plan.firewalls.items()}
    return [
        Step("move the kubelet from kubespray's files to kubeadm's", plan.of_kubespray, "plan_kubespray"),
        Step("complete the installation of packages", interrupted, "plan_interrupted_packages"),
        Step("renew the keys of repositories", with_expired_keys, "plan_expired_keys"),
        *each({host: f"open the firewall for {ports}" for host, ports in opened.items()}, "plan_firewall"),
    ]


def _unprepared(plan: build.Plan, hosts: Iterable[str]) -> list[str]:
    return sorted(host for host in hosts if host in plan.steps and not plan.steps[host].prepared)


def _load_balancers(wanted: Wanted, plan: build.Plan) -> list[Step]:
    balancers = [host for host, step in plan.steps.items() if step.role == build.LOAD_BALANCER or step.balances]
    steps = [Step("configure the load balancer", _unprepared(plan, balancers), PREPARE)]
    if wanted.virtual_ip and not wanted.virtual_ip.in_pods:
        carriers = sorted(plan.virtual_ip_hosts)
        steps.append(
            Step(f"configure the virtual IP {wanted.virtual_ip.address}", _unprepared(plan, carriers), PREPARE)
        )
        steps.append(Step("", carriers, "plan_virtual_ip"))
    return steps


def _nodes(observations: build.Observations, plan: build.Plan) -> list[Step]:
    hosts = build.hosts_of(plan, *_NODES, build.ETCD_MEMBER)
    stopped = [host for host in hosts if _starts_kubelet(plan.steps[host], observations.get(host), plan.voters)]
    return [
        Step("prepare the host", _unprepared(plan, hosts), PREPARE),
        Step("configure the node's proxy", sorted(plan.proxies.hosts), "plan_local_proxy"),
        import_of_images(plan),
        Step("start the kubelet if it has stopped", stopped, "plan_kubelet_start", covered_by=CLUSTER),
    ]


def import_of_images(plan: build.Plan) -> Step:
    """Return the step for the images of a bundle. A restore also needs it before it has restored the data."""
    return Step("import images", _supplied(plan, "images"), "plan_images")


def _supplied(plan: build.Plan, work: str) -> list[str]:
    return [host for host in sorted(plan.steps) if work in plan.supply.get(host, ())]


def _starts_kubelet(kubeadm: build.Step, observation: Observation | None, voters: int) -> bool:
    """Return whether the run starts a kubelet that may have stopped since the host was prepared."""
    if kubeadm.role not in _NODES or observation is None:
        return False
    if kubeadm.action != phases.NOTHING:
        return False  # kubeadm starts it
    if observation.etcd.flags and observation.etcd.lacks_data(voters):
        return False  # it would start a member of etcd without its data
    if INTERRUPTED in (observation.preparation or {}).get("differences", ()):
        return True  # no record tells whether it has stopped
    return "kubelet.service" in host_changes.since_preparation(observation)


def _built(plan: build.Plan, role: str, *actions: str) -> list[Step]:
    """Return the steps that make hosts with this role part of the cluster."""
    descriptions = {host: plan.steps[host].meaning for host in _doing(plan, role, *actions)}
    return [replace(step, rebuilds=True) for step in each(descriptions)]


def _doing(plan: build.Plan, role: str, *actions: str) -> list[str]:
    return [host for host in build.hosts_of(plan, role) if plan.steps[host].action in actions]


def _etcd(plan: build.Plan) -> list[Step]:
    return [
        *_built(plan, build.ETCD_MEMBER, phases.START),
        *_built(plan, build.ETCD_MEMBER, phases.ADD),
        Step("get a client certificate for etcd", sorted(plan.etcd.clients), "plan_etcd_client", covered_by=CLUSTER),
    ]


def _first_control_plane(wanted: Wanted, plan: build.Plan) -> list[Step]:
    first, nodes = build.initialising(plan), build.hosts_of(plan, *_NODES)
    # One node is enough. Ansible goes through the whole inventory for each host that gets a group.
    permitting = nodes[:1] if plan.proxies.permits else []
    return [
        *_kube_vip(wanted, plan, first),
        *_built(plan, build.CONTROL_PLANE, phases.INITIALISE, phases.RESUME),
        Step("", first, "plan_initialise"),
        *([*setting_steps.record(plan), *setting_steps.kubelet_names(plan)] if first else []),
        Step("give the proxies of the nodes their permissions", permitting, "plan_local_proxy_permissions", CLUSTER),
        *(plan.access.administrator if first else []),
        _network(wanted, plan),
    ]


def _kube_vip(wanted: Wanted, plan: build.Plan, hosts: Collection[str]) -> list[Step]:
    if not wanted.virtual_ip or not wanted.virtual_ip.in_pods:
        return []
    carriers = [host for host in hosts if host in plan.virtual_ip_hosts]
    description = f"configure kube-vip for the virtual IP {wanted.virtual_ip.address}"
    return [Step(description, _unprepared(plan, carriers)), Step("", carriers, "plan_kube_vip")]


def _network(wanted: Wanted, plan: build.Plan) -> Step:
    nodes = build.hosts_of(plan, *_NODES) if plan.applies_network else []
    if not plan.has_network_objects:
        is_recorded = plan.network or wanted.network in (pod_network.NONE, "")
        return Step("" if is_recorded else f"record the pod network {wanted.network}", nodes, "plan_network", CLUSTER)
    # Only the API server can compare manifests: see differences.py.
    is_routine = bool(plan.network) and "applied" not in plan.network
    return Step(NETWORK_OBJECTS, nodes, "plan_network", CLUSTER, is_routine=is_routine)


def _joins(wanted: Wanted, observations: build.Observations, plan: build.Plan) -> list[Step]:
    actions = (phases.JOIN, phases.REJOIN, phases.FINISH)
    control_planes, workers = (_doing(plan, role, *actions) for role in _NODES)
    joining, nodes = [*control_planes, *workers], build.hosts_of(plan, *_NODES)
    cordoned = [host for host in nodes if plan.steps[host].node_name in plan.cordoned]
    return [
        Step("", joining if plan.has_kubespray_folder else [], "plan_kubespray_folder"),
        Step("", control_planes if wanted.details.sealed else [], "plan_receive"),
        Step("", sorted(plan.profile.copies), "plan_copy_files"),
        *_built(plan, build.CONTROL_PLANE, *actions),
        *_built(plan, build.WORKER, *actions),
        Step("", joining, "plan_join"),
        Step("", control_planes, "plan_join_control_plane"),
        Step("", workers, "plan_join_worker"),
        *_kube_vip(wanted, plan, sorted(plan.steps.keys() - build.initialising(plan))),
        *_labels(wanted, plan, [*build.initialising(plan), *joining]),
        Step("uncordon the node after a probe pod", cordoned, "plan_uncordon", covered_by=CLUSTER),
        *etcd_protection.steps(wanted, observations, plan),
    ]


def _labels(wanted: Wanted, plan: build.Plan, new_nodes: Collection[str]) -> list[Step]:
    of_new_nodes = labels.of_new_nodes({host: wanted.details.nodes.get(host, {}) for host in new_nodes})
    differences = labels.differences(of_new_nodes | plan.labels)
    return [
        *(Step(difference, hosts) for difference, hosts in differences.items()),
        Step("", sorted(plan.labels), "plan_labels"),
    ]


def _add_ons(plan: build.Plan) -> list[Step]:
    """Return the steps for the manifests, the charts and cluster DNS."""
    nodes, control_planes = build.hosts_of(plan, *_NODES), build.hosts_of(plan, build.CONTROL_PLANE)
    manifests = plan.manifests.get("steps", ())
    early = [_manifest(manifest) for manifest in manifests if manifest["early"]]
    return [
        *early,
        Step("", control_planes if early else [], "plan_early_manifests"),
        *map(_chart, plan.charts),
        Step("", nodes if plan.charts else [], "plan_charts"),
        *(_manifest(manifest) for manifest in manifests if not manifest["early"]),
        Step("record which charts are installed only once", [CLUSTER] if plan.manifests.get("changes_charts") else []),
        Step("", control_planes if plan.manifests else [], "plan_manifests"),
        *(Step(f"change {line}", [CLUSTER]) for line in plan.coredns),
        Step("", control_planes if plan.coredns else [], "plan_coredns"),
        Step("spread cluster DNS", nodes if plan.spreads_dns or plan.coredns else [], "plan_dns", CLUSTER),
    ]


def of_manifest(manifest: Mapping[str, Any]) -> str:
    return "{action} the manifest {name}: {reason}".format_map(manifest)


def _manifest(manifest: Mapping[str, Any]) -> Step:
    return Step(of_manifest(manifest), [CLUSTER], is_routine=manifest["action"] == COMPARE)


def _chart(chart: Mapping[str, Any]) -> Step:
    version = "" if chart["action"] == UNINSTALL else f" {chart['version']}".rstrip()
    return Step(
        f"{chart['action']} the chart {chart['namespace']}/{chart['name']}{version}: {chart['reason']}", [CLUSTER]
    )


def _pool_approvers(observations: build.Observations, plan: build.Plan) -> list[str]:
    """Return the control planes that are new, or that are prepared again, in a cluster with pools."""
    if not any(pools.in_cluster(observation) for observation in observations.values() if observation):
        return []
    return [host for host in build.hosts_of(plan, build.CONTROL_PLANE) if not plan.steps[host].prepared]


def _finish(wanted: Wanted, observations: build.Observations, plan: build.Plan) -> list[Step]:
    profile, move = plan.profile, plan.move
    former, proxies = (sorted(hosts) if move.runs else [] for hosts in (move.former, move.proxies))
    old_images = _supplied(plan, "old_images")
    states = {host: (kubeadm, observations.get(host)) for host, kubeadm in plan.steps.items()}
    with_renewals = {host: state for host, state in states.items() if renewals.is_visited(wanted, *state)}
    with_backups = {host: state for host, state in states.items() if backups.is_visited(wanted, *state)}
    return [
        Step("write all Secrets again with one key", sorted(profile.rewriters), "plan_encryption", CLUSTER),
        *(step for step in profile.changes if step.group == "plan_security_end"),
        Step("delete images that are no longer needed", old_images, "plan_old_images", covered_by=CLUSTER),
        Step("stop serving the former port or virtual IP", former, "plan_former_endpoint"),
        Step("remove the node's proxy", proxies, "plan_former_proxy"),
        Step("stop the proxy of kubespray", sorted(plan.unused_proxies), "plan_kubespray_proxy"),
        *([] if build.initialising(plan) else plan.access.administrator),
        *plan.access.others,
        Step("", build.hosts_of(plan, *_NODES) if plan.access.record else [], "plan_users"),
        Step("run the approver of pools", _pool_approvers(observations, plan), "plan_pool_approver"),
        *renewals.steps(wanted, with_renewals),
        *backups.steps(wanted, with_backups),
    ]
