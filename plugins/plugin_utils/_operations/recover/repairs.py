# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which findings of the health report recover.yml can repair without a change of etcd. Pure."""

from __future__ import annotations

import datetime
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane, orderly_stop
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import reservations
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry

from ..._health import drift
from ..._health.finding import State
from ..._input import subnets
from ..._input.variables import DEFAULTS
from ..._input.wanted import Wanted
from ..._state import pod_ranges
from ..._state.observation import Observation
from ..._subjects.control_plane import settings
from ..._subjects.hosts import host_changes
from ..site import build
from ..site.effective import Effective

_DEFAULT_REPOSITORIES = ("registry.k8s.io", "k8s.gcr.io")


@dataclass(frozen=True)
class Repairs:
    """What the run repairs.

    Attributes:
        kubelets: hosts whose kubelet gets a new client certificate.
        config_maps: by phase of kubeadm init, the ConfigMap that it creates again.
        hosts: by host, the kernel settings and services that site.yml sets again.
        hung: control planes whose kubelet and etcd member have stopped, so that their API server can hang.
        labels: control planes that site.yml marks again.
        pod_ranges: by host with a stale bridge, the range of its Node object.
        stale_pods: by host, the pods that restart to get a reserved address.
        obstacles: why the run does not create missing ConfigMaps again.
    """

    kubelets: list[str] = field(default_factory=list)
    config_maps: dict[str, str] = field(default_factory=dict)
    hosts: dict[str, list[str]] = field(default_factory=dict)
    hung: list[str] = field(default_factory=list)
    labels: list[str] = field(default_factory=list)
    pod_ranges: dict[str, str] = field(default_factory=dict)
    stale_pods: dict[str, list[str]] = field(default_factory=dict)
    obstacles: list[Problem] = field(default_factory=list)

    def covers(self, problem: Problem) -> bool:
        """Return whether the run repairs this finding."""
        if problem.code == "MissingConfigMap":
            return problem.subject.removeprefix("ConfigMap ") in self.config_maps.values()
        hosts_by_code: dict[str, Collection[str]] = {
            "CertificateExpired": self.kubelets,
            "RoleLabel": self.labels,
            "Swap": self.hosts,
            "ChangedHost": self.hosts,
            pod_ranges.CODE: self.pod_ranges,
            reservations.CODE: self.stale_pods,
        }
        return problem.host in hosts_by_code.get(problem.code, ())

    def applied(self, host: str, observation: Observation) -> Observation:
        """Return the state that a host will have after the repairs."""
        certificates = observation.certificates
        if host in self.kubelets:
            certificates = tuple(entry for entry in certificates if entry["path"] != constants.KUBELET_CERTIFICATE)
        init_phases = observation.init_phases
        if observation.api_answers:
            init_phases = init_phases | self.config_maps.keys()
        return replace(observation, certificates=certificates, init_phases=init_phases)


def decide(wanted: Wanted, observations: Mapping[str, Observation | None], api_host: str) -> Repairs:
    """Plan the repairs of a cluster whose API answers on this host."""
    state = State(wanted, observations)
    if not state.control_planes:
        return Repairs()
    cluster = state.answered[api_host]
    # site.yml continues an interrupted kubeadm init.
    missing = {} if build.unfinished_init(wanted, cluster.node_name, cluster) else drift.missing_config_maps(state)
    configuration = Effective(wanted, observations).applied["cluster_configuration"]
    obstacles = sorted(set(_contradictions(wanted, state.control_planes, configuration))) if missing else []
    host_drift = {host: host_changes.since_preparation(observation) for host, observation in state.answered.items()}
    return Repairs(
        kubelets=[host for host, observation in state.answered.items() if _only_the_kubelet_has_expired(observation)],
        config_maps={} if obstacles else missing,
        hosts={host: names for host, names in host_drift.items() if names},
        hung=[host for host, observation in state.answered.items() if _can_hang(wanted, host, observation)],
        labels=[finding.problem.host for finding in drift.role_labels.function(state)],
        pod_ranges=_new_pod_ranges(state),
        stale_pods={
            host: health.pod_network.stale_pods for host, health in state.hosts.items() if health.pod_network.stale_pods
        },
        obstacles=obstacles,
    )


def _can_hang(wanted: Wanted, host: str, observation: Observation) -> bool:
    if wanted.external_etcd or host not in wanted.control_plane:
        return False
    return "kubelet.service" in host_changes.since_preparation(observation) and not observation.etcd.answers


def _new_pod_ranges(state: State) -> dict[str, str]:
    if state.wanted.network != "bridge":
        return {}
    # The repair needs the container runtime, which site.yml would start only afterwards.
    ready = {name: node for name, node in state.api.nodes.items() if node["ready"]}
    hosts = [problem.host for problem in pod_ranges.stale("bridge", state.answered, ready)]
    return {host: state.api.nodes[state.answered[host].node_name]["pod_cidr"] for host in hosts}


def _only_the_kubelet_has_expired(observation: Observation) -> bool:
    """Return False if other certificates have expired too, because certificates.yml then has to renew all of them."""
    now = datetime.datetime.now(datetime.timezone.utc)
    expired = {expiry.path for expiry in map(Expiry.from_dict, observation.certificates) if expiry.is_due(now, 0)}
    return expired == {constants.KUBELET_CERTIFICATE}


def _contradictions(
    wanted: Wanted, control_planes: Mapping[str, Observation], configuration: Mapping[str, Any]
) -> Iterator[Problem]:
    """Find where the inventory contradicts the running control planes.

    The ConfigMaps are made from the inventory. Upgrades and joins would apply what is wrong in it.
    """
    for observation in control_planes.values():
        if observation.control_plane:
            yield from _compare_flags(wanted, observation)
            yield from _compare_settings(wanted, observation, configuration)


def _compare_flags(wanted: Wanted, observation: Observation) -> Iterator[Problem]:
    flags = {}
    for arguments in observation.control_plane["arguments"].values():
        for argument in arguments:
            flag, _separator, value = argument.partition("=")
            flags[flag] = value
    for variable, flag, wanted_subnets in (
        (constants.POD_SUBNET, "cluster-cidr", wanted.pods),
        (constants.SERVICE_SUBNET, "service-cluster-ip-range", wanted.services),
    ):
        if flag in flags and subnets.parse(flags[flag]) != wanted_subnets:
            yield _contradiction(variable, ",".join(map(str, wanted_subnets)), flags[flag])
    name = wanted.details.name or str(DEFAULTS["cluster_name"])
    if flags.get("cluster-name", name) != name:
        yield _contradiction("cluster_name", name, flags["cluster-name"])


def _compare_settings(wanted: Wanted, observation: Observation, configuration: Mapping[str, Any]) -> Iterator[Problem]:
    domain = wanted.details.dns_domain or str(DEFAULTS["cluster_dns_domain"])
    running_domain = settings.load(observation.kubelet.get("configuration", "")).get("clusterDomain", domain)
    if running_domain != domain:
        yield _contradiction("cluster_dns_domain", domain, running_domain)

    repository = wanted.details.image_repository
    running_repository = observation.control_plane["image"].rpartition("/")[0]
    matching_repositories = (repository,) if repository else _DEFAULT_REPOSITORIES
    if running_repository not in matching_repositories:
        yield _contradiction("cluster_image_repository", repository or "none", running_repository)

    etcd = observation.etcd
    uploaded = orderly_stop.with_flags(configuration, wanted.version)
    manual_changes = control_plane.added_by_hand(uploaded, observation.control_plane)
    manual_changes += control_plane.etcd_by_hand(configuration, etcd.flags, etcd.folder, etcd.patched)
    if manual_changes:
        running_settings = some([change.setting for change in manual_changes])
        yield _contradiction("cluster_configuration", "other settings", running_settings)


def _contradiction(variable: str, in_inventory: str, running: str) -> Problem:
    expected = f"{running}, as in the running cluster"
    action = (
        "Correct it. The run creates missing ConfigMaps of kubeadm only from an inventory that describes the cluster."
    )
    return Problem(CLUSTER, variable, in_inventory, expected, action, "MissingConfigMap")
