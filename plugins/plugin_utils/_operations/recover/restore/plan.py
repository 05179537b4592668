# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a whole restore before its first change. Pure.

A restore builds the control plane again, as site.yml would on empty hosts, but with the cluster's keys and data. So it
makes no difference what was lost or has changed, and the plan of that build finds the errors before the first change.
"""

from __future__ import annotations

import hashlib
import ipaddress
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed, some
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ...._input import installation
from ...._input.inventory import GROUPS
from ...._input.wanted import Wanted
from ...._state import conflicts, preparation, split_brain
from ...._state.observation import Observation
from ...._state.split_brain import Observations
from ...._subjects.control_plane import settings
from ...site import build, site
from ...site.steps import without_preparation
from . import identity, networks
from .configuration import Configuration
from .source import Source


@dataclass(frozen=True)
class Request:
    """What a restore needs besides the inventory and the state of the hosts.

    Attributes:
        source: the snapshot, or the data of a member.
        survivor: the host on which the user wants etcd to be restored.
        absent: by host that is dead or does not answer, its node name.
        key_names: by control plane, the keys in its EncryptionConfiguration.
        looked_for_seconds: see ``site.make``.
        confirmation: the value of ``recover_confirm``.
    """

    source: Source
    survivor: str = ""
    absent: Mapping[str, str] = field(default_factory=dict)
    key_names: Mapping[str, Collection[str]] = field(default_factory=dict)
    looked_for_seconds: float = 0.0
    confirmation: str = ""


@dataclass
class Restore:
    """The plan of a restore.
    Attributes:
        wanted: the inventory, without the hosts that do not answer.
        observations: the present state of these hosts.
        first: the control plane that is built first.
        data_host: the host of the first etcd member.
        keys: the CAs and keys of the restored cluster.
        backup_host: the host that takes a snapshot of the present state; empty without a quorum.
        staying: the workers that only connect again. All other nodes and etcd hosts are cleared, and join.
        losing_pods: the nodes whose containers are removed, each with the reason.
        deleted: names of the nodes in the data that leave the cluster.
        record: see ``restore_record``. It has ``etcd`` if the run continues an interrupted one.
        seen: the state of the hosts after they are cleared, for which ``built`` is the plan of site.yml.
    """

    wanted: Wanted
    observations: Observations
    source: Source
    first: str
    data_host: str
    keys: identity.Identity
    configuration: Configuration
    backup_host: str = ""
    staying: set[str] = field(default_factory=set)
    losing_pods: dict[str, str] = field(default_factory=dict)
    deleted: list[str] = field(default_factory=list)
    record: dict[str, Any] = field(default_factory=dict)
    seen: dict[str, Observation] = field(default_factory=dict)
    built: build.Plan = field(default_factory=build.Plan)
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)

    @property
    def cluster_id(self) -> str:
        return pki.cluster_id(self.keys.ca)

    @property
    def nodes(self) -> dict[str, Observation]:
        return build.nodes_of(self.wanted, self.observations)

    @property
    def cleared(self) -> list[str]:
        """Return the hosts whose files and data are moved aside, so that they join again."""
        return sorted(self.nodes.keys() - self.staying | self.wanted.etcd)


def among(wanted: Wanted, hosts: Collection[str]) -> Wanted:
    """Return the inventory with these hosts only."""
    groups: dict[str, Any] = {group: getattr(wanted, group) & {*hosts} for group in (*GROUPS, "scope")}
    return replace(wanted, **groups)


def has_other_version(wanted: Wanted, observation: Observation) -> bool:
    """Return whether the kubelet has another version than the inventory, or was configured for another one."""
    installed = observation.programs.get("kubelet", {}).get("version")
    return installed not in (None, str(wanted.version)) or bool(observation.etcd.restore.get("rejoins"))


def make(wanted: Wanted, observations: Observations, request: Request) -> Restore:
    """Plan the restore on the hosts that answer. Among them must be a control plane, and a host for etcd."""
    wanted, source = among(wanted, observations), request.source
    interrupted = split_brain.unfinished(observations)
    first, data_host = _choose_first_hosts(wanted, observations, request, interrupted)
    keys = identity.decide(wanted, observations, source, first, data_host)
    configuration = Configuration(wanted, source, observations[first])
    restore = Restore(wanted, observations, source, first, data_host, keys, configuration)
    restore.refusals += keys.refusals
    if restore.refusals:
        return restore
    _plan_nodes(restore, request)
    restore.record = _new_record(restore, request, interrupted)
    live_members = _live_members(restore, interrupted)
    if live_members:
        restore.backup_host = data_host if data_host in live_members else live_members[0]
    restore.refusals += configuration.refusals(request.key_names.get(first, ()))
    restore.refusals += _check_unreached_servers(restore, live_members)
    restore.refusals += _check_endpoint(restore)
    with_same_version = (
        observation
        for observation in observations.values()
        if observation.control_plane.get("image", "").endswith(f":v{wanted.version}")
    )
    restore.refusals += settings.rejected_flags(wanted.version, with_same_version)
    restore.warnings += [*keys.warnings, *configuration.dropped_settings(observations), *_warnings(restore)]
    _plan_build(restore, request)
    return restore


def _choose_first_hosts(
    wanted: Wanted, observations: Observations, request: Request, interrupted: split_brain.Record
) -> tuple[str, str]:
    """Return the first control plane, and the host of the first etcd member."""
    member_hosts = wanted.etcd or wanted.control_plane
    best = identity.best_control_plane(wanted, observations, request.source)
    preferred = (request.source.host, request.survivor, interrupted.get("data_host"), best, min(member_hosts))
    data_host = next(str(host) for host in preferred if host in member_hosts)
    first = next(str(host) for host in (data_host, interrupted.get("first"), best) if host in wanted.control_plane)
    return first, data_host


def _live_members(restore: Restore, interrupted: split_brain.Record) -> list[str]:
    """Return the hosts whose etcd has a quorum with the data that this restore replaces."""
    observations = restore.observations
    stale = set() if interrupted else split_brain.stale(observations)
    return [
        host
        for quorum in split_brain.with_quorum(observations)
        for host in quorum
        if host not in stale and observations[host].etcd.cluster_id != restore.record.get("etcd")
    ]


def _plan_nodes(restore: Restore, request: Request) -> None:
    """Decide which nodes lose their pods, which workers stay as they are, and which Node objects are deleted."""
    kept_names = _workers_outside_of_the_run(restore, request)
    for host, observation in restore.nodes.items():
        is_control_plane = host in restore.wanted.control_plane
        saved_node = restore.source.nodes.get(observation.node_name)
        if saved_node and saved_node["addresses"] and saved_node["control_plane"] != is_control_plane:
            saved_node = None  # the host has another role now
        if saved_node is not None:
            kept_names.add(observation.node_name)
        if reason := _why_pods_are_removed(restore, observation, saved_node):
            if observation.is_member or observation.is_reused:
                restore.losing_pods[host] = reason
        elif not is_control_plane and _can_stay(restore, host, observation):
            restore.staying.add(host)
    restore.deleted = sorted(restore.source.nodes.keys() - kept_names)


def _workers_outside_of_the_run(restore: Restore, request: Request) -> set[str]:
    """Return the names of the workers that keep their Node objects, although the run does not reach them."""
    saved_nodes = restore.source.nodes
    names = {name for name in request.absent.values() if not saved_nodes.get(name, {}).get("control_plane")}
    # Workers can be outside of the inventory on purpose, such as those of an autoscaler.
    if restore.source.path:
        node_lists = [observation.nodes for observation in restore.observations.values()]
    else:
        node_lists = [saved_nodes]
    for nodes in node_lists:
        names.update(name for name, node in nodes.items() if node.get("ready", True) and not node.get("control_plane"))
    return names - {observation.node_name for observation in restore.nodes.values()}


def _why_pods_are_removed(restore: Restore, observation: Observation, saved_node: Mapping[str, Any] | None) -> str:
    """Return the reason, or the empty text if the pods of this node can keep running."""
    if saved_node is None:
        return f"{restore.source.title} has no such node"
    if observation.ca and restore.keys.ca not in (observation.ca, *observation.kubelet.get("other_cas", ())):
        return "they trust another CA"
    if networks.are_different(restore.source, observation):
        return f"{restore.source.title} has another pod network"
    saved_subnets = [ipaddress.ip_network(subnet) for subnet in saved_node.get("subnets", ())]
    if not saved_subnets:
        return ""
    for bridge_subnet in map(ipaddress.ip_network, observation.machine.get("bridge_subnets", ())):
        if not any(bridge_subnet.overlaps(subnet) for subnet in saved_subnets):
            return f"their node has another subnet in {restore.source.title}"
    return ""


def _can_stay(restore: Restore, host: str, worker: Observation) -> bool:
    """Return whether this worker only has to connect to the restored cluster, and need not join again."""
    if not worker.has_run or worker.identity != worker.node_name or worker.unusable:
        return False
    if not worker.files >= {constants.CLUSTER_CA, constants.KUBELET_CONFIGURATION}:
        return False
    if any(certificate["path"] == constants.KUBELET_CERTIFICATE for certificate in worker.certificates):
        return False  # the observation lists only certificates that expire soon
    if worker.kubelet.get("other_cas"):
        return False
    method = restore.wanted.installations.get(host, installation.Installation()).method
    if method != installation.EXISTING and has_other_version(restore.wanted, worker):
        return False
    saved_addresses = restore.source.nodes[worker.node_name].get("addresses")
    return not saved_addresses or worker.address in saved_addresses


def _new_record(restore: Restore, request: Request, interrupted: split_brain.Record) -> dict[str, Any]:
    """Return the record that the restore leaves on its hosts; see ``restore_record``."""
    wanted, observations = restore.wanted, restore.observations
    hosts = sorted(
        (observation.node_name, observation.address)
        for host, observation in observations.items()
        if host in wanted.etcd or host in restore.nodes
    )
    inputs = (restore.source.digest, wanted.version, wanted.endpoint, restore.data_host, *hosts)
    digest = hashlib.sha256(" ".join(map(str, inputs)).encode()).hexdigest()[:16]
    former_etcd_ids = {observation.etcd.cluster_id for observation in observations.values()}
    for earlier in split_brain.records(observations).values():
        former_etcd_ids.update([earlier["etcd"], *earlier["replaces"]])
    record = {
        "plan": digest,
        "clusters": sorted(restore.keys.clusters),
        "replaces": sorted(former_etcd_ids - {""}),
        "source": restore.source.origin or restore.source.path,
        "key_file": restore.source.key_file,
        "digest": restore.source.digest,
        "confirmation": request.confirmation,
        "first": restore.first,
        "data_host": restore.data_host,
        "missed": sorted(request.absent),
        "encryption": restore.configuration.encryption_file,
    }
    if interrupted.get("plan") == digest:
        record["etcd"] = interrupted["etcd"]  # the same plan continues with the data that it has restored
    return record


def _check_unreached_servers(restore: Restore, live_members: Collection[str]) -> Iterator[Problem]:
    """Refuse servers that this run cannot stop, because they would go on with the former data."""
    wanted, observations = restore.wanted, restore.observations
    reached = {observations[host].node_name for host in wanted.control_plane | wanted.etcd}
    running = {
        membership.title(member) for host in live_members for member in observations[host].members if member.healthy
    }
    if wanted.external_etcd and live_members:
        for observation in observations.values():
            running.update(name for name, node in observation.nodes.items() if node["control_plane"] and node["ready"])
    for name in sorted(running - reached):
        found, action = "a running server that this run does not reach", "Let Ansible reach it, or switch it off."
        yield Problem(name, "connection", found, "an answer, or a dead host", action, conflicts.UNREACHABLE)


def _check_endpoint(restore: Restore) -> Iterator[Problem]:
    """Refuse an endpoint that leads to an API server, although no control plane of this run has one."""
    wanted, observations = restore.wanted, restore.observations
    witnesses = sorted(host for host, observation in observations.items() if observation.endpoint_ca)
    if witnesses and not any(constants.POD_MANIFESTS[0] in observations[host].files for host in wanted.control_plane):
        found = f"an API server that is not on a control plane of this run (seen from {listed(witnesses)})"
        action = "For a drill, set another endpoint. Otherwise, switch the former control planes off."
        yield Problem(CLUSTER, f"control plane endpoint {wanted.endpoint}", found, "none", action, "ForeignCluster")


def _warnings(restore: Restore) -> Iterator[Problem]:
    nodes, cluster_id = restore.nodes.values(), restore.cluster_id
    ids_on_nodes = {pki.cluster_id(node.ca) for node in nodes if node.ca}
    later_ids = sorted(ids_on_nodes - restore.source.cluster_ids - {cluster_id})
    if later_ids:
        found = f"{cluster_id}, because no control plane has an intact ca.crt and ca.key of {listed(later_ids)}"
        action = (
            "Kubeconfigs of the later CA stop working. If only ca.crt is damaged, copy it from another node first. "
            "Otherwise, replace the CA again with certificates.yml afterwards."
        )
        yield Problem(CLUSTER, "CA of the restored cluster", found, "the present one", action, "FormerCA")
    if any(node.kubelet.get("other_cas") for node in nodes):
        action = (
            f"The restored cluster trusts only {cluster_id}, so kubeconfigs of the other CA stop working. "
            "If the API answers, finish the replacement with certificates.yml first."
        )
        yield Problem(CLUSTER, "cluster's CA", "one that is being replaced", "only one CA", action, "UnfinishedCA")
    if restore.source.webhooks and not any(node.is_member for node in nodes):
        found = f"{some(restore.source.webhooks)}, whose servers do not run yet"
        action = "If no pod starts after the restore, exempt kube-system and their own namespace, and run again."
        yield Problem(CLUSTER, "admission webhooks", found, "none that blocks pods", action, "AdmissionWebhook")


def _plan_build(restore: Restore, request: Request) -> None:
    """Plan site.yml for the hosts as they will be when they are cleared."""
    wanted = restore.configuration.wanted
    details = replace(wanted.details, first=restore.first, restored_kubelet=restore.source.kubelet, recovers=True)
    wanted = replace(wanted, details=details)
    restore.seen = _predict_cleared_hosts(restore)
    plan = restore.built = site.make(wanted, restore.seen, request.looked_for_seconds)
    restore.refusals += plan.refusals
    restore.warnings += plan.warnings
    if plan.refusals:
        return
    # Only the host with the restored data begins the etcd cluster. The other etcd hosts are added to it.
    plan.etcd.authority = restore.keys.etcd_ca_host if wanted.etcd else None
    plan.etcd.places = {host: place for host, place in plan.etcd.places.items() if host == restore.data_host}
    for host in wanted.etcd - {restore.data_host}:
        plan.steps[host] = replace(plan.steps[host], action=phases.ADD)
    current = preparation.current(plan.given, (), complete=True)
    without_addresses = build.hosts_without_addresses(wanted)
    for host, observation in restore.nodes.items():
        plans = None if host in without_addresses else current
        if observation.has_run and preparation.changes(observation.preparation, plans) == []:
            plan.work = without_preparation(plan.work, [host])


def _predict_cleared_hosts(restore: Restore) -> dict[str, Observation]:
    """Return the state of all hosts when they are cleared, and the first control plane has the snapshot's files."""
    hosts = {host: split_brain.cleared(observation) for host, observation in restore.observations.items()}
    for host, observation in restore.nodes.items():
        if networks.are_different(restore.source, observation):
            hosts[host] = replace(hosts[host], machine={**observation.machine, "cni": []})
    first = hosts[restore.first]
    file_kinds = dict.fromkeys(restore.keys.receives[restore.first], "file") | first.security.kinds
    if restore.source.host:  # such a source has no files, and the inventory may not name this one
        file_kinds.setdefault(restore.configuration.encryption_file, "file")
    hosts[restore.first] = replace(first, security=replace(first.security, kinds=file_kinds))
    return hosts
