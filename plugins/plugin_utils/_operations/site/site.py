# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of a build, their text and their return values. recover.yml also previews them. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    grouped,
    listed,
    report,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import CONTAINERD

from ..._input import pod_network, variables, virtual_ip
from ..._input.wanted import Wanted
from ..._state import conflicts, node_registration, preparation
from ..._state.observation import Observation
from ..._subjects.bundle import downloads
from ..._subjects.charts import preset_conflicts
from ..._subjects.control_plane import additions, certificates, settings
from ..._subjects.hosts import host_software, labels, open_firewalls, selinux
from ..._subjects.network import coredns, endpoint_move, proxy_move
from . import (
    backups,
    build,
    checks,
    kubelet_steps,
    kubespray,
    mode,
    own_settings,
    profile_steps,
    steps,
)
from .content_plan import ContentPlan
from .effective import Effective, entry

_NODES = (build.CONTROL_PLANE, build.WORKER)
_CRYPTOGRAPHY = "python3-cryptography"


def make(
    wanted: Wanted, observations: Mapping[str, Observation | None], looked_for_seconds: float = 0.0, **findings: Any
) -> build.Plan:
    """Return the decisions with their steps, for a preview without charts and images. See ``decide``."""
    plan = decide(wanted, observations, looked_for_seconds, **findings)
    plan.work = steps.of(wanted, observations, plan)
    return plan


def decide(
    wanted: Wanted,
    observations: Mapping[str, Observation | None],
    looked_for_seconds: float = 0.0,
    *,
    failed: Sequence[Problem] = (),
    expired: Sequence[Problem] = (),
    expiring: Sequence[Problem] = (),
    takes_over: bool = False,
) -> build.Plan:
    """Make all decisions of a run.

    Args:
        wanted: the state that the user wants.
        observations: by inventory name, of every host in scope, of every control plane, and of every etcd host if
            ``etcd_hosts.are_asked``. None is a host that did not answer.
        looked_for_seconds: time between the first and the last observation. Clocks may seem to differ by it.
        failed: the errors of hosts that answer, but on which ``node_info`` failed.
        expired: the errors of ``certificates.check``.
        expiring: its warnings.
        takes_over: the run can move kubelets from the files of kubespray. Otherwise it refuses them.
    """
    plan, keeps_settings = build.Plan(), _keeps_settings(wanted, observations)
    if keeps_settings:
        wanted = replace(wanted, profile=Effective(wanted, observations).present_profile)
        plan.warnings.append(_unapplied_change("settings"))
    run = checks.Run(wanted, observations, plan, looked_for_seconds, expiring, takes_over)
    _check(run, checks.CONFLICTS)
    if not plan.refusals:
        _plan_steps(run)
    if plan.refusals:
        plan.api_host = None  # its cluster may not be the wanted one, so its settings are not compared
    plan.of_kubespray, plan.unused_proxies = sorted(run.of_kubespray), run.proxies_of_kubespray[0]
    plan.network = run.source.network
    plan.has_network_objects = bool(wanted.network_objects) or wanted.network == pod_network.BRIDGE
    plan.has_kubespray_folder = kubespray.has_its_folder(run.source)
    plan.ownership, plan.records = own_settings.decide(run)
    plan.refusals += plan.ownership.errors
    plan.warnings += plan.ownership.added.warnings
    plan.kubelets = kubelet_steps.decide(run)
    plan.settings = settings.Decision() if keeps_settings else _changed_settings(run)
    # A repair does not continue a change of the mode.
    movable = {} if wanted.details.recovers and not plan.settings.kube_proxy else build.joined(plan, run.nodes)
    plan.proxy_mode = proxy_move.decide(plan.settings.kube_proxy, wanted.version, run.source, movable)
    plan.coredns = coredns.lines(wanted, run.source)
    _plan_labels(run)
    _check(run, checks.OF_EVERY_RUN)
    plan.refusals = certificates.explained(_with_failures(plan.refusals, failed), expired)
    plan.warnings = variables.merge(plan.warnings, wanted.scope)
    if plan.refusals:
        plan.api_host = None
    else:
        _plan_profile_and_timers(run)
    return plan


def add_content(plan: build.Plan, content: ContentPlan) -> None:
    """Complete the decisions by those on charts, manifests and images."""
    plan.refusals += content.errors
    plan.warnings += content.warnings
    plan.charts = content.charts
    plan.manifests = content.manifests
    plan.images = content.images
    plan.supply = content.groups
    plan.supply_lines = content.lines


def _plan_steps(run: checks.Run) -> None:
    """Decide the step of each host, and check these steps against the running cluster if there is one."""
    wanted, plan = run.wanted, run.plan
    build.decide(plan, wanted, run.seen)
    if run.source.api_answers:
        plan.move = endpoint_move.decide(wanted, run.seen, build.joined(plan, run.nodes), run.source)
        _keep_load_balancers(run)
        _check(run, checks.OF_RECORDS)
        if not build.has_other_topology(wanted, run.source):
            _check(run, checks.OF_MEMBERS)
    _check(run, checks.OF_STEPS)


def _plan_labels(run: checks.Run) -> None:
    """Decide the labels and taints. A repair sets only those of control planes and of the hosts that it prepares."""
    wanted, plan = run.wanted, run.plan
    plan.labels = labels.decide(_node_labels(wanted, plan), run.source.labels)
    if not wanted.details.only_repairs:
        return
    needed = {host for host in plan.labels if host in wanted.control_plane or not plan.steps[host].prepared}
    if plan.labels.keys() - needed:
        plan.warnings.append(_unapplied_change("labels and taints"))
    plan.labels = {host: plan.labels[host] for host in needed}


def _plan_profile_and_timers(run: checks.Run) -> None:
    """Complete a plan without errors by the security profile, and the timers of each host."""
    wanted, plan = run.wanted, run.plan
    profile = plan.profile = profile_steps.decide(run.effective, plan)
    plan.security = {
        "additions": run.effective.additions,
        "objects": profile.objects,
        "parts": profile.parts,
        "kept": wanted.profile.kept,
        "provider": profile_steps.provider(wanted.profile),
    }
    plan.security_lines = profile.lines
    plan.backup_lines = backups.lines(wanted, plan, run.seen)


def _keeps_settings(wanted: Wanted, observations: Mapping[str, Observation | None]) -> bool:
    """Return whether this is a repair, and the inventory has other settings than the cluster's ConfigMaps."""
    effective = Effective(wanted, observations)
    if not wanted.details.only_repairs or wanted.details.confirmed_endpoint or not effective.recorded:
        return False
    return bool(
        settings.decide(
            effective.applied, wanted.version, effective.source.settings, {}, {}, [], removed=effective.removed
        ).differences
    )


def _keep_load_balancers(run: checks.Run) -> None:
    """Give working load balancers no new settings in a repair. Another port would close the API to its clients."""
    planned, balancers = run.plan.steps, {host: run.seen.get(host) for host in run.wanted.load_balancers}
    if not run.wanted.details.only_repairs or not run.source.endpoint_answers:
        return
    are_installed = all(
        host in planned and planned[host].action in (phases.NOTHING, build.BALANCE) for host in balancers
    )
    if are_installed and preparation.only_settings_differ(
        observation.preparation if observation else None for observation in balancers.values()
    ):
        planned |= {host: replace(planned[host], prepared=True, reason="it works") for host in balancers}
        run.plan.warnings.append(_unapplied_change("load balancers"))


def _unapplied_change(subject: str) -> Problem:
    action = "The repair keeps the present ones. Run site.yml afterwards."
    return Problem(CLUSTER, subject, "a change that site.yml has not applied", "none", action, "UnappliedChange")


def _check(run: checks.Run, selected_checks: Iterable[checks.Check]) -> None:
    for check in selected_checks:
        errors, warnings = check(run)
        run.plan.refusals += errors
        run.plan.warnings += warnings


def _with_failures(refusals: Iterable[Problem], failed: Sequence[Problem]) -> list[Problem]:
    """Add the errors of ``node_info``. A host on which it failed has no observation, but is not unreachable."""
    hosts = {problem.host for problem in failed}
    return [
        *failed,
        *(refusal for refusal in refusals if refusal.code != conflicts.UNREACHABLE or refusal.host not in hosts),
    ]


def _changed_settings(run: checks.Run) -> settings.Decision:
    wanted, details = run.wanted, run.wanted.details
    nodes = build.joined(run.plan, run.nodes) | kubespray.moved(run.of_kubespray)
    for host, names in run.plan.ownership.added.patches.items():
        nodes[host] = additions.as_patched(nodes[host], {name: details.patches[host][name] for name in names})
    endpoints = wanted.foreign_etcd.get("endpoints") or run.plan.etcd.endpoints
    complete = wanted.scope >= wanted.control_plane
    recorded = {} if run.is_between_versions else run.source.settings  # then the settings wait for site.yml
    return settings.decide(
        endpoint_move.with_name(run.plan.move, wanted.endpoint, run.effective.applied),
        wanted.version,
        recorded,
        nodes,
        details.patches,
        endpoints,
        complete=complete,
        of_nodes=details.kubelets,
        removed=run.plan.ownership.with_removed(run.effective.removed),
        added=run.plan.ownership.added,
        repairs=details.recovers,
        files={file.path: entry(file)["digest"] for file in wanted.profile.all_files()},
    )


def _node_labels(wanted: Wanted, plan: build.Plan) -> dict[str, dict[str, Any]]:
    """Return by host the name, labels and taints of each node in this run."""
    return {
        host: {"name": step.node_name, **wanted.details.nodes.get(host, {})}
        for host, step in plan.steps.items()
        if step.role in _NODES
    }


def text(wanted: Wanted, plan: build.Plan) -> str:
    """Return the printed plan: the state of each host, notes and warnings. With errors, it has only the warnings."""
    kind = "external" if wanted.external_etcd else "stacked"
    cluster = f", cluster {pki.cluster_id(plan.ca)}" if plan.ca else ""
    version = versions.described(wanted.version)
    lines = [f"Plan for Kubernetes {version}, {kind} etcd, endpoint {wanted.endpoint}{cluster}"]
    if plan.refusals:
        return "\n".join([*lines, *report(plan.warnings)])
    lines += preset_conflicts.network_lines(wanted, plan.network)
    if wanted.local_proxy:
        lines.append(f"A proxy on each node. Other clients use {wanted.external_endpoint or 'one control plane'}")
    if wanted.pods and not plan.ca:
        pods, services = (", ".join(map(str, networks)) for networks in (wanted.pods, wanted.services))
        lines.append(f"Subnets {pods} for pods and {services} for services, which cannot change later")
    if plan.taken_over:
        lines += [
            f"This run takes over nodes that kubeadm.ha did not create: {listed(plan.taken_over)}",
            "  It installs missing packages, and configures the kernel and the container runtime.",
            "  containerd keeps its data, its snapshotter and its mirrors.",
            "  It changes nothing else on these nodes, in Kubernetes and in etcd, except what this plan lists.",
        ]
    lines += kubespray.lines(plan.of_kubespray, pki.cluster_id(plan.ca))
    rows = grouped({host: (step.state, step.reason) for host, step in sorted(plan.steps.items())})
    host_width = max((len(hosts) for hosts, _row in rows), default=0)
    step_width = max((len(step.state) for step in plan.steps.values()), default=0)
    lines += [f"  {hosts:<{host_width}}  {step:<{step_width}}  {reason}" for hosts, (step, reason) in rows]
    if plan.security_lines:
        lines += ["Security:", *plan.security_lines]
    lines += plan.backup_lines
    lines += plan.supply_lines + plan.proxy_mode.lines()
    lines += plan.kubelets.lines()
    lines += own_settings.lines(plan, wanted.details.removed_settings)
    return "\n".join([*lines, *report(plan.warnings)])


def result(
    wanted: Wanted, observations: Mapping[str, Observation | None], plan: build.Plan, purpose: str = mode.RESTORE
) -> dict[str, Any]:
    """Return what the plays in playbooks/_site read, for a plan without errors. The purpose is one of ``mode.ALL``."""
    groups = plan.groups
    nodes = _node_labels(wanted, plan)
    role = build.ETCD_MEMBER if wanted.external_etcd else build.CONTROL_PLANE
    return {
        "mode": purpose,
        "api_host": plan.api_host,
        "ca": plan.ca,
        "cluster_id": pki.cluster_id(plan.ca),
        "control_plane_addresses": plan.control_plane_addresses,
        "addresses": plan.addresses,
        "is_complete": plan.is_complete,
        "nodes": sorted(node["name"] for node in nodes.values()),
        "members": sorted(step.node_name for step in plan.steps.values() if step.role == role),
        "node_labels": nodes,
        "etcd": {
            "authority": plan.etcd.authority,
            "external": wanted.foreign_etcd or plan.etcd.external(),
            "members": {
                host: {name: getattr(place, name) for name in ("name", "peer_url", "client_url")}
                for host, place in plan.etcd.places.items()
            },
            "initial_cluster": plan.etcd.initial_cluster,
        },
        "virtual_ip": virtual_ip.describe(wanted),
        "virtual_ip_hosts": plan.virtual_ip_hosts,
        "local_proxy": {"servers": list(plan.proxies.servers)},
        "given": plan.given,
        "settings": {
            **{name: getattr(plan.settings, name) for name in ("cluster", "kube_proxy", "objects")},
            "records": plan.records,
            "removed_flags": sorted(name for name in plan.ownership.removed if " --" in name),
        },
        "security": plan.security,
        "with_cryptography": sorted(plan.profile.with_cryptography),
        "certificate_renewal": wanted.certificate_renewal,
        "charts": plan.charts,
        "manifests": plan.manifests,
        "changed_settings": plan.settings.lines(),
        "warnings_found": [str(problem) for problem in plan.warnings],
        "hosts": {
            host: {**_host_result(wanted, observations, plan, host), "groups": groups[host]} for host in plan.steps
        },
    }


def _host_result(
    wanted: Wanted, observations: Mapping[str, Observation | None], plan: build.Plan, host: str
) -> dict[str, Any]:
    step, observation = plan.steps[host], observations[host]
    return {
        "action": step.action,
        "plan": str(step),
        "role": step.role,
        "reason": step.reason,
        "node_name": step.node_name,
        "address": step.address,
        "package_manager": observation.package_manager if observation else "auto",
        "join_role": f"{step.role.replace(' ', '_')}_join",
        "packages": _packages(wanted, plan, host),
        "kernel_packages": list(observation.machine.get("kernel_packages", ())) if observation else [],
        "upstream_runtime": host_software.needs_upstream(observation, wanted.details.packaged_runtimes.get(host)),
        "has_runtime": host_software.has_runtime(observation, wanted.details.runtimes.get(host, CONTAINERD)),
        "runtime_version": downloads.runtime_version(wanted, host, observation) if observation else "",
        "default_selinux": selinux.default_for(observation),
        **_kubelet_result(wanted, step, host, observations),
        "kubelet_configuration": plan.settings.kubelets.get(host, ""),
        **kubelet_steps.result(plan, host),
        "removed_patches": plan.ownership.patches.removed.get(host, []),
        "removed_kubelet_flags": plan.ownership.kubelet_flags.removed.get(host, []),
        "settings_parts": plan.settings.parts(host),
        "firewall": _firewall(wanted, observations, plan, host),
        "former_endpoint": plan.move.kept(host),
        "images": plan.images.get(host, []),
        "etcd_folder": _etcd_folder(wanted, observations, plan, host),
        **_backup_result(plan, host, observation),
    }


def _backup_result(plan: build.Plan, host: str, observation: Observation | None) -> dict[str, list[str]]:
    """Return the packages for backups that a host still lacks after the earlier plays, if it has named them."""
    if observation is None or "lacks" not in observation.backup:
        return {}
    installed = [_CRYPTOGRAPHY] if host in plan.profile.with_cryptography else []
    return {"backup_lacks": [package for package in observation.backup["lacks"] if package not in installed]}


def _etcd_folder(wanted: Wanted, observations: Mapping[str, Observation | None], plan: build.Plan, host: str) -> str:
    """Return the data folder of the etcd member that a host gets. In check mode, no manifest names it yet."""
    if host in wanted.etcd:
        return wanted.etcd_of(host).data_dir
    if wanted.external_etcd or host not in wanted.control_plane:
        return ""
    source = observations.get(plan.api_host or "")
    configured = find(wanted.details.applied["cluster_configuration"], "etcd.local.dataDir")
    return str(configured or (source and source.etcd.folder) or constants.ETCD_DATA_DIR)


def _firewall(
    wanted: Wanted, observations: Mapping[str, Observation | None], plan: build.Plan, host: str
) -> dict[str, Any]:
    observation = observations[host]
    if observation is None or host not in plan.firewalls:
        return {}
    is_new = build.is_new(plan.steps[host], observation)
    return open_firewalls.options(wanted, observations, host, plan.firewalls[host], is_new=is_new)


def _kubelet_result(
    wanted: Wanted, step: build.Step, host: str, observations: Mapping[str, Observation | None]
) -> dict[str, str]:
    """Return the kubelet's ``--node-ip`` and ``--resolv-conf``, and new flags for a node with another address."""
    observation = observations[host]
    if observation is None:
        return {}
    node_ip = node_registration.node_ip(observation, wanted.pods)
    flags = (
        {"kubelet_flags": node_registration.flags(observation.kubelet["flags"], node_ip)}
        if step.changes_address
        else {}
    )
    resolv_conf = "" if wanted.needs.resolver else host_software.resolv_conf(observation, observations)
    return {"node_ip": node_ip, "resolv_conf": resolv_conf, **flags, **kubespray.result(observation)}


def _packages(wanted: Wanted, plan: build.Plan, host: str) -> list[str]:
    """Return the packages for later steps. They are installed together with those for the first step."""
    packages = [_CRYPTOGRAPHY] if host in {*plan.etcd.clients, *wanted.etcd} else []
    if wanted.virtual_ip and not wanted.virtual_ip.in_pods and host in plan.virtual_ip_hosts:
        packages.append("keepalived")
    if host in plan.proxies.hosts:
        packages.append("haproxy")
    return packages
