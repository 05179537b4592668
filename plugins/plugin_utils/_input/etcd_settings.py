# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for etcd on its own hosts, and their checks. Pure."""

from __future__ import annotations

import posixpath
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import check as config_check

STACKED, EXTERNAL = "stacked", "external"
# kubeadm's port for etcd's metrics and health (cmd/kubeadm/app/constants).
METRICS_PORT = 2381
# etcd's defaults and limits (embed/config.go of 3.4 to 3.6).
HEARTBEAT_MS, ELECTION_MS = 100, 1000
ELECTION_HEARTBEATS = 5
LONGEST_ELECTION_MS = 50_000

# Variables for one etcd host or for all of them.
VARIABLES = (
    "cluster_etcd_client_port",
    "cluster_etcd_data_dir",
    "cluster_etcd_election_milliseconds",
    "cluster_etcd_extra_args",
    "cluster_etcd_heartbeat_milliseconds",
    "cluster_etcd_local",
    "cluster_etcd_peer_port",
)
# Arguments that the role sets, and what to do instead.
_OWNED = {
    "data-dir": "Set cluster_etcd_data_dir.",
    "heartbeat-interval": "Set cluster_etcd_heartbeat_milliseconds.",
    "election-timeout": "Set cluster_etcd_election_milliseconds.",
    **dict.fromkeys(("listen-client-urls", "advertise-client-urls"), "Set cluster_etcd_client_port."),
    **dict.fromkeys(("listen-peer-urls", "initial-advertise-peer-urls"), "Set cluster_etcd_peer_port."),
    **dict.fromkeys(
        ("name", "initial-cluster", "initial-cluster-state", "initial-cluster-token"),
        "Remove it. The role sets it from the inventory and the current members.",
    ),
    "force-new-cluster": "Remove it. etcd would remove the other members at every start.",
}
# Fields of kubeadm's ``etcd.local`` that have their own variables.
_LOCAL = {"dataDir": "Set cluster_etcd_data_dir.", "extraArgs": "Set cluster_etcd_extra_args."}


@dataclass(frozen=True)
class EtcdSettings:
    """The settings of one etcd host.

    Attributes:
        data_dir: etcd's data directory.
        client_port: port for API servers.
        peer_port: port for other members.
        image_tag: the user's tag of etcd's image; empty for that of kubeadm.
    """

    data_dir: str = constants.ETCD_DATA_DIR
    client_port: int = 2379
    peer_port: int = 2380
    image_tag: str = ""

    @classmethod
    def from_variables(cls, variables: Mapping[str, Any]) -> EtcdSettings:
        """From the variables of one host, after ``check`` has found no problem."""
        return cls(
            data_dir=posixpath.normpath(variables.get("cluster_etcd_data_dir") or cls.data_dir),
            client_port=int(variables.get("cluster_etcd_client_port") or cls.client_port),
            peer_port=int(variables.get("cluster_etcd_peer_port") or cls.peer_port),
            image_tag=str((variables.get("cluster_etcd_local") or {}).get("imageTag") or ""),
        )


def check_topology(variables: Mapping[str, Any], groups: Mapping[str, frozenset[str]]) -> list[Problem]:
    """Check that the variables and groups define one place for etcd."""
    topology, etcd = variables.get("cluster_etcd_topology") or STACKED, groups.get("etcd", frozenset())
    endpoints = variables.get("cluster_etcd_endpoints") or ()
    problems = []
    if topology == STACKED and etcd & (groups["control_plane"] | groups["workers"]):
        found, wanted = ", ".join(sorted(etcd)), "no host, because stacked etcd runs on each control plane"
        action = "Remove this group. It is only for hosts that run etcd and are no nodes."
        problems.append(Problem(CLUSTER, "group etcd", found, wanted, action, "ConflictingGroups"))
    elif topology == STACKED and (etcd or endpoints):
        found = f"hosts in the group etcd ({', '.join(sorted(etcd))})" if etcd else "cluster_etcd_endpoints"
        action = "Remove them. Or set cluster_etcd_topology to external, with etcd on hosts of its own."
        problems.append(
            Problem(
                CLUSTER, "cluster_etcd_topology", f"stacked and {found}", "external", action, "ConflictingVariables"
            )
        )
    elif topology == EXTERNAL and not etcd and not endpoints:
        found, wanted = "external without etcd", "hosts in the group etcd, or cluster_etcd_endpoints"
        action = "Add hosts to the group etcd, or set cluster_etcd_endpoints to an existing etcd."
        problems.append(Problem(CLUSTER, "cluster_etcd_topology", found, wanted, action, "MissingVariable"))
    elif topology == EXTERNAL and etcd and endpoints:
        found = f"a list and hosts in the group etcd ({', '.join(sorted(etcd))})"
        action = "Remove the list. The cluster uses the members in the group."
        problems.append(
            Problem(CLUSTER, "cluster_etcd_endpoints", found, "one of them", action, "ConflictingVariables")
        )
    for group in ("control_plane", "workers") if topology == EXTERNAL else ():
        problems += [
            Problem(
                host=host,
                subject="groups",
                found=f"etcd and {group}",
                expected="one of them, because an etcd host is no node",
                action="Remove the host from one group, or use stacked etcd with an empty group etcd.",
                code="ConflictingGroups",
            )
            for host in sorted(etcd & groups[group])
        ]
    local = (variables.get("cluster_configuration") or {}) if topology == EXTERNAL else {}
    if isinstance(local, Mapping) and isinstance(local.get("etcd"), Mapping) and local["etcd"].get("local"):
        problems.append(
            Problem(
                host=CLUSTER,
                subject="cluster_configuration.etcd.local",
                found="a value",
                expected="no value, because cluster_etcd_topology is external",
                action="Use the variables cluster_etcd_*. After take_over_etcd.yml, delete those instead.",
                code="ConflictingVariables",
            )
        )
    return problems


def unread(variables: Collection[str], groups: Mapping[str, frozenset[str]]) -> list[Problem]:
    """Variables for etcd hosts although there are none.

    Args:
        variables: names of the variables that hosts of the run have.
        groups: inventory names by group.
    """
    if groups["etcd"]:
        return []
    action = "Remove it. For stacked etcd, use cluster_configuration.etcd.local."
    return [
        Problem(CLUSTER, name, "a value", "no value, because the group etcd is empty", action, "UnusedVariable")
        for name in VARIABLES
        if name in variables
    ]


def check(hosts: Mapping[str, Mapping[str, Any]], version: Any) -> list[Problem]:
    """Check the variables of etcd hosts.

    Args:
        hosts: by inventory name, the values of ``VARIABLES``.
        version: ``cluster_kubernetes_version``. If it is invalid, the checks that need it are left out.
    """
    kubernetes = versions.find(version)
    problems = [problem for host, given in sorted(hosts.items()) for problem in _check_host(host, given, kubernetes)]
    for name in ("cluster_etcd_heartbeat_milliseconds", "cluster_etcd_election_milliseconds"):
        values = {str(given.get(name) or "etcd's default"): host for host, given in sorted(hosts.items(), reverse=True)}
        if len(values) > 1:
            found = ", ".join(f"{value} on {host}" for value, host in sorted(values.items()))
            action = "Set it for the whole group. With different values, the members keep electing new leaders."
            problems.append(Problem(CLUSTER, name, found, "the same value on all hosts", action, "InvalidVariable"))
    return problems


def _check_host(host: str, given: Mapping[str, Any], version: versions.Version | None) -> list[Problem]:
    arguments, local = given.get("cluster_etcd_extra_args") or {}, given.get("cluster_etcd_local") or {}
    conflicts = {f"cluster_etcd_extra_args.{name}": _OWNED[name] for name in sorted({*arguments} & {*_OWNED})}
    conflicts |= {f"cluster_etcd_local.{name}": action for name, action in _LOCAL.items() if name in local}
    return [
        *_check_ports(host, given),
        *_check_times(host, given),
        *config_check.check("LocalEtcd", local, version, "cluster_etcd_local", host),
        *(
            replace(problem, subject=problem.subject.replace(".extraArgs", ""))
            for problem in config_check.check(
                "LocalEtcd", {"extraArgs": arguments}, None, "cluster_etcd_extra_args", host
            )
        ),
        *(
            Problem(host, subject, "a value", "no value", action, "ConflictingVariables")
            for subject, action in conflicts.items()
        ),
        *(
            config_check.removed_etcd_flag(host, "cluster_etcd_extra_args", flag)
            for flag in config_check.removed_etcd_flags(map(str, arguments), local.get("imageTag"), version)
        ),
    ]


def _check_ports(host: str, given: Mapping[str, Any]) -> list[Problem]:
    problems = []
    taken = {METRICS_PORT: "etcd's metrics", **dict.fromkeys(constants.KUBELET_PORTS, "the kubelet")}
    for name, default in (("cluster_etcd_client_port", 2379), ("cluster_etcd_peer_port", 2380)):
        port = given.get(name, default)
        if port in taken:
            found, action = f"{port}, the port of {taken[port]}", "Choose another port."
            problems.append(Problem(host, name, found, "an unused port", action, "InvalidVariable"))
        taken[port] = name
    return problems


def _check_times(host: str, given: Mapping[str, Any]) -> list[Problem]:
    subject = "cluster_etcd_election_milliseconds"
    heartbeat = given.get("cluster_etcd_heartbeat_milliseconds", HEARTBEAT_MS)
    election, least = given.get(subject, ELECTION_MS), ELECTION_HEARTBEATS * heartbeat
    if election < least:
        wanted = f"at least {least}, {ELECTION_HEARTBEATS} times the heartbeat"
        action = "Set the heartbeat to the longest round trip between members, and this to ten times that."
    elif election > LONGEST_ELECTION_MS:
        wanted, action = f"at most {LONGEST_ELECTION_MS}, etcd's limit", "Set a lower value."
    else:
        return []
    return [Problem(host, subject, str(election), wanted, action, "InvalidVariable")]
