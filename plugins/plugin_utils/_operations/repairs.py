# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which findings of the health report recover.yml can repair without a change of etcd. Pure."""

from __future__ import annotations

import datetime
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import reservations
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry

from .._health import drift
from .._health.finding import State
from .._input import subnets
from .._input.variables import DEFAULTS
from .._input.wanted import Wanted
from .._state import pod_ranges
from .._state.observation import Observation
from .._subjects.control_plane import settings
from .._subjects.hosts import host_changes
from .site import build
from .site.effective import Effective

_REPOSITORIES = ("registry.k8s.io", "k8s.gcr.io")


@dataclass(frozen=True)
class Repairs:
    """What the run repairs.

    Attributes:
        kubelets: hosts whose kubelet gets a new client certificate.
        config_maps: by phase of kubeadm init, the ConfigMap that it creates again.
        hosts: by host, the kernel settings and services that site.yml sets again.
        labels: control planes that site.yml marks again.
        pod_ranges: by host with a stale bridge, the range of its Node object.
        stale_pods: by host, the pods that restart to get an address that Calico has reserved.
        obstacles: why the run does not create missing ConfigMaps again.
    """

    kubelets: list[str] = field(default_factory=list)
    config_maps: dict[str, str] = field(default_factory=dict)
    hosts: dict[str, list[str]] = field(default_factory=dict)
    labels: list[str] = field(default_factory=list)
    pod_ranges: dict[str, str] = field(default_factory=dict)
    stale_pods: dict[str, list[str]] = field(default_factory=dict)
    obstacles: list[Problem] = field(default_factory=list)

    def covers(self, problem: Problem) -> bool:
        """Whether the run repairs this finding."""
        if problem.code == "MissingConfigMap":
            return problem.subject.removeprefix("ConfigMap ") in self.config_maps.values()
        repaired = {
            "CertificateExpired": self.kubelets,
            "RoleLabel": self.labels,
            pod_ranges.CODE: [*self.pod_ranges],
            reservations.CODE: [*self.stale_pods],
        }
        return problem.host in repaired.get(problem.code, self.hosts if problem.code in ("Swap", "ChangedHost") else ())

    def applied(self, host: str, look: Observation) -> Observation:
        """The state of a host afterwards."""
        others = tuple(one for one in look.certificates if one["path"] != constants.KUBELET_CERTIFICATE)
        return replace(
            look,
            certificates=others if host in self.kubelets else look.certificates,
            init_phases=look.init_phases | self.config_maps.keys() if look.api_answers else look.init_phases,
        )


def decide(wanted: Wanted, seen: Mapping[str, Observation | None], api_host: str) -> Repairs:
    """Plan the repairs of a cluster whose API answers on this host."""
    state = State(wanted, seen)
    if not state.control_planes:
        return Repairs()
    source = state.looks[api_host]
    # site.yml continues an interrupted kubeadm init.
    missing = {} if build.unfinished_init(wanted, source.node_name, source) else drift.missing_config_maps(state)
    configuration = Effective(wanted, seen).applied["cluster_configuration"]
    obstacles = sorted({*_contradictions(wanted, state.control_planes, configuration)}) if missing else []
    return Repairs(
        kubelets=[host for host, look in state.looks.items() if _only_the_kubelet_has_expired(look)],
        config_maps={} if obstacles else missing,
        hosts={host: names for host, look in state.looks.items() if (names := host_changes.since_preparation(look))},
        labels=[one.problem.host for one in drift.role_labels.function(state)],
        pod_ranges=_new_pod_ranges(state),
        stale_pods={host: names for host, health in state.hosts.items() if (names := health.pod_network.stale_pods)},
        obstacles=obstacles,
    )


def _new_pod_ranges(state: State) -> dict[str, str]:
    if state.wanted.network != "bridge":
        return {}
    # The repair needs the container runtime, which site.yml would start only afterwards.
    ready = {name: node for name, node in state.api.nodes.items() if node["ready"]}
    hosts = [problem.host for problem in pod_ranges.stale("bridge", state.looks, ready)]
    return {host: state.api.nodes[state.looks[host].node_name]["pod_cidr"] for host in hosts}


def _only_the_kubelet_has_expired(look: Observation) -> bool:
    """With other expired certificates, certificates.yml has to renew all of them."""
    now = datetime.datetime.now(datetime.timezone.utc)
    ended = {one.path for one in map(Expiry.from_dict, look.certificates) if one.is_due(now, 0)}
    return ended == {constants.KUBELET_CERTIFICATE}


def _contradictions(
    wanted: Wanted, planes: Mapping[str, Observation], configuration: Mapping[str, Any]
) -> Iterator[Problem]:
    """The ConfigMaps are made from the inventory. Upgrades and joins would apply what is wrong in it."""
    details = wanted.details
    action = "The run creates missing ConfigMaps of kubeadm only from an inventory that describes the cluster."

    def differs(variable: str, given: str, running: str) -> Problem:
        expected = f"{running}, as in the running cluster"
        return Problem(CLUSTER, variable, given, expected, f"Correct it. {action}", "MissingConfigMap")

    for look in planes.values():
        if not look.control_plane:
            continue
        flags = dict(text.partition("=")[::2] for texts in look.control_plane["arguments"].values() for text in texts)
        for variable, flag, given in (
            (constants.POD_SUBNET, "cluster-cidr", wanted.pods),
            (constants.SERVICE_SUBNET, "service-cluster-ip-range", wanted.services),
        ):
            if flag in flags and subnets.parse(flags[flag]) != given:
                yield differs(variable, ",".join(map(str, given)), flags[flag])
        name = details.name or str(DEFAULTS["cluster_name"])
        domain = details.dns_domain or str(DEFAULTS["cluster_dns_domain"])
        if flags.get("cluster-name", name) != name:
            yield differs("cluster_name", name, flags["cluster-name"])
        running = settings.load(look.kubelet.get("configuration", "")).get("clusterDomain", domain)
        if running != domain:
            yield differs("cluster_dns_domain", domain, running)
        repository = look.control_plane["image"].rpartition("/")[0]
        if repository not in ((details.image_repository,) if details.image_repository else _REPOSITORIES):
            yield differs("cluster_image_repository", details.image_repository or "none", repository)
        lacking = control_plane.added_by_hand(configuration, look.control_plane)
        lacking += control_plane.etcd_by_hand(configuration, look.etcd.flags, look.etcd.folder, look.etcd.patched)
        if lacking:
            yield differs("cluster_configuration", "other settings", some([one.setting for one in lacking]))
