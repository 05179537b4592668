# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The observed state of the hosts."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.external import Look
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.cluster import Cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.host import Host
from ansible_collections.kubeadm.ha.plugins.module_utils._security.state import Security

from .._input.runtimes import Runtime

_OF_API = (
    *("nodes", "labels", "subnets", "network", "dns", "versions", "settings", "budgets", "servers"),
    "permits_proxies",
    "user_bindings",
    "user_groups",
)


@dataclass(frozen=True)
class EtcdLook:
    """The state of a host's own etcd member, without the list of members; see ``facts``.

    Attributes:
        answers: the member returns the list of members.
        leader: the member has a leader.
        keys: number of keys that API servers have stored; None if it was not counted with a quorum.
        cluster_id: ID of the etcd cluster in decimal, from the running member or from its data; empty if unknown.
        flags: flags in the static pod's manifest; empty without a manifest.
        folder: the folder of the host with its data.
        patched: the flags and the folder that this host's patches set.
        kubernetes: the Kubernetes version for which an etcd host runs its member; empty if unknown.
        data: the data directory has data.
        formed: this data belongs to a cluster that has had a leader.
        member_id: ID of the member in decimal, from its data.
        data_cluster: members of the first start, from its data, in the form of ``--initial-cluster``.
        began_alone: the member does not answer, and its data is a new cluster without other members.
        without_log: the member does not answer, and its data has no write-ahead log.
        log_cut: the member's last log message says that its write-ahead log is shorter than the leader's record of it.
        damaged: the member does not answer, and its last log says that it cannot read its data.
        process: the member does not answer, but its process exists.
        unreachable: IDs of the members whose peer port this host does not reach.
        unprotected: after a loss of its data, the member would begin a new cluster.
        service_manager: the kubelet is configured to run static pods without a cluster.
        ca_in_the_making: kubeadm was interrupted while it created etcd's CA, or certificates for this host.
        restore: see ``restore_record``.
        snapshots: the paths of those that upgrades have taken on this host.
    """

    answers: bool = False
    leader: bool = False
    keys: int | None = None
    cluster_id: str = ""
    flags: Mapping[str, str] = field(default_factory=dict)
    folder: str = ""
    patched: tuple[str, ...] = ()
    kubernetes: str = ""
    data: bool = False
    formed: bool = False
    member_id: str = ""
    data_cluster: str = ""
    began_alone: bool = False
    without_log: bool = False
    log_cut: bool = False
    damaged: bool = False
    process: bool = False
    unreachable: tuple[str, ...] = ()
    unprotected: bool = False
    service_manager: bool = False
    ca_in_the_making: bool = False
    restore: Mapping[str, Any] = field(default_factory=dict)
    snapshots: tuple[str, ...] = ()

    @property
    def lost(self) -> bool:
        """Whether the host has lost data that a voter needs, as far as the host alone shows it."""
        return not self.answers and (not self.formed or self.without_log or self.log_cut or self.damaged)

    def lacks_data(self, voters: int) -> bool:
        """Whether the member must not start. The data of a new cluster is only right for a single voter."""
        return self.lost or (self.began_alone and voters > 1)

    @property
    def runs(self) -> bool:
        """Whether the member runs with its data. On an overloaded host, it does not answer in time."""
        return self.answers or (self.process and not self.lost)

    @classmethod
    def from_results(cls, etcd: Mapping[str, Any], files: Mapping[str, Any]) -> EtcdLook:
        """From the results of ``own_node.etcd_state`` and ``facts.etcd_files``."""
        data = files["data"]
        others = {
            **{name: etcd[name] if etcd else None for name in ("answers", "leader", "keys")},
            "cluster_id": (etcd and etcd["cluster_id"]) or (data and data["cluster_id"]),
            "unreachable": etcd.get("unreachable") if etcd else None,
            "data": bool(data),
            **{name: files.get(name) for name in ("restore", "snapshots", "unprotected")},
            "formed": data and data["formed"],
            "member_id": data and data["member_id"],
            "data_cluster": data and data["initial_cluster"],
        }
        return cls(**_of(cls, {**files, **others}))


@dataclass(frozen=True)
class Observation:
    """The state of one host; see ``facts.collect`` for the source of each value.

    Attributes:
        node_name: name of the host's node, which may not exist yet.
        address: the address that the host advertises.
        package_manager: name of the Ansible module that installs its packages.
        packages_interrupted: an installation of packages was interrupted, and has to be completed first.
        unavailable: packages and programs that it cannot install; see ``node_info``.
        expired_keys: files with expired keys of package repositories. apt does not update their indexes.
        machine: see ``machine.collect``; empty if it was not asked for.
        files: paths of kubeadm's files on the host.
        ca: public key hash of the cluster's CA.
        public_keys: public key hashes of certificates and keys, by path.
        unusable: unreadable or invalid files: subject, found, expected, action and code of each problem.
        has_run: the kubelet has a certificate from a running cluster.
        identity: node name in this certificate.
        endpoint_addresses: addresses to which the host resolves the control plane endpoint.
        cri_socket: socket of the container runtime in the kubelet's configuration.
        endpoint_answers: an API server answers at the control plane endpoint.
        endpoint_ca: public key hash of the CA that this API server publishes.
        endpoint_error: why there is no connection to the endpoint; None if it accepts or refuses connections.
        endpoint_use: see ``endpoint_use.observe``.
        api_answers: the host's own API server answers.
        api_error: why it does not answer; empty if it answers, or if there is none.
        api_forbids: it is ready, but the user of admin.conf has no permissions.
        api_emptied: its etcd has lost the cluster's data; see ``cluster_facts.has_lost_data``.
        nodes: the cluster's nodes from this API server; see ``client.describe_node``.
        labels: their labels and taints; see ``node_labels.describe``.
        init_phases: completed phases of kubeadm init, by the objects in this API server.
        subnets: the subnets with which the cluster was created, by ``cluster_*`` variable; see
            ``cluster_facts.cluster_subnets``.
        etcd_record: topology and endpoints of etcd in the cluster's configuration; see ``cluster_facts.cluster_etcd``.
        network: the recorded pod network; see ``cluster_facts.cluster_network``.
        dns: the state of cluster DNS; see ``dns.describe``.
        versions: versions of the control plane; see ``components.describe``.
        settings: kubeadm's configurations in the cluster; see ``cluster_facts.cluster_settings``.
        budgets: PodDisruptionBudgets that allow no eviction, and the nodes of their pods; see ``disruptions.blocked``.
        control_plane: the settings of its control plane pods; see ``facts.control_plane``.
        members: etcd members from the host's own member; see ``client.Member``.
        etcd: more about this member.
        external_etcd: what the host sees of an external etcd; None if it was not asked for.
        etcd_servers: etcd endpoints in the manifest of its API server.
        programs: installed Kubernetes programs; see ``programs.collect``.
        kubelet_unit: the kubelet's systemd unit; see ``programs.collect``.
        virtual_ip: see ``virtual_ip_probe.look``; empty if it was not asked for.
        back_ends: addresses of the servers in its HAProxy configuration.
        proxy_servers: addresses of the servers of its own proxy; none without one.
        missing_routes: nodes to which the bridge network has no route; see ``pod_routes.missing``.
        kubelet: see ``facts.kubelet``.
        preparation: what has changed since a run prepared it; see ``preparation.compare``.
        certificates: those that expire soon; see ``Expiry.as_dict``.
        stray_manifests: see ``static_pods.strays``.
        self_hosted: see ``self_hosted.found``.
        servers: see ``cluster_facts.published_servers``.
        permits_proxies: see ``cluster_facts.api_state``.
        user_bindings: see there.
        user_groups: see there.
        security: see there.
        backup: see ``installed.observe``.
        releases: those of Helm; see ``releases.observe``. Empty if they were not asked for.
        certificate_timer: see ``observe`` in ``_renewal/installed.py``.
        schedules: see ``timers.examine``.
        patch_files: see ``patch_files.observe``.
        coredns: see ``observe`` in ``_coredns/installed.py``.
        manifests: see ``observe`` in ``_manifests/record.py``.
        offline: what it has of a bundle; see ``_offline.state.observe``. Empty without one.
        health: what runs on the host; None if it was not asked for.
        cluster_health: what its API server shows; None if it was not asked for, or without an answer.
        cluster_health_error: why there was no answer.
        repeated: see ``repeated.noted``. Empty without ``health``.
    """

    node_name: str
    address: str
    package_manager: str = "auto"
    packages_interrupted: bool = False
    unavailable: Mapping[str, str] = field(default_factory=dict)
    expired_keys: tuple[str, ...] = ()
    machine: Mapping[str, Any] = field(default_factory=dict)
    files: frozenset[str] = frozenset()
    ca: str | None = None
    public_keys: Mapping[str, str] = field(default_factory=dict)
    unusable: tuple[tuple[str, ...], ...] = ()
    has_run: bool = False
    identity: str | None = None
    endpoint_addresses: tuple[str, ...] = ()
    cri_socket: str | None = None
    endpoint_answers: bool = False
    endpoint_ca: str | None = None
    endpoint_error: str | None = None
    endpoint_use: Mapping[str, Any] = field(default_factory=dict)
    api_answers: bool = False
    api_error: str = ""
    api_forbids: bool = False
    api_emptied: bool = False
    nodes: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    labels: str = "{}"
    init_phases: frozenset[str] = frozenset()
    subnets: Mapping[str, str] = field(default_factory=dict)
    etcd_record: Mapping[str, Any] = field(default_factory=dict)
    network: Mapping[str, Any] = field(default_factory=dict)
    dns: Mapping[str, Any] = field(default_factory=dict)
    versions: Mapping[str, Any] = field(default_factory=dict)
    settings: Mapping[str, Any] = field(default_factory=dict)
    budgets: Mapping[str, Sequence[str]] = field(default_factory=dict)
    control_plane: Mapping[str, Any] = field(default_factory=dict)
    members: tuple[Member, ...] = ()
    etcd: EtcdLook = field(default_factory=EtcdLook)
    external_etcd: Look | None = None
    etcd_servers: tuple[str, ...] = ()
    programs: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    kubelet_unit: Mapping[str, Any] = field(default_factory=dict)
    virtual_ip: Mapping[str, Any] = field(default_factory=dict)
    back_ends: tuple[str, ...] = ()
    proxy_servers: tuple[str, ...] = ()
    missing_routes: Sequence[str] | None = None
    kubelet: Mapping[str, Any] = field(default_factory=dict)
    preparation: Mapping[str, Any] | None = None
    certificates: tuple[Mapping[str, str], ...] = ()
    stray_manifests: Mapping[str, str] = field(default_factory=dict)
    self_hosted: bool = False
    servers: Mapping[str, str] = field(default_factory=dict)
    permits_proxies: bool = False
    user_bindings: tuple[Mapping[str, Any], ...] = ()
    user_groups: Mapping[str, list[str] | None] = field(default_factory=dict)
    security: Security = field(default_factory=Security)
    releases: Mapping[str, Any] = field(default_factory=dict)
    certificate_timer: Mapping[str, Any] = field(default_factory=dict)
    schedules: Mapping[str, Any] = field(default_factory=dict)
    patch_files: Mapping[str, Any] = field(default_factory=dict)
    coredns: Mapping[str, Any] = field(default_factory=dict)
    manifests: Mapping[str, Any] = field(default_factory=dict)
    backup: Mapping[str, Any] = field(default_factory=dict)
    offline: Mapping[str, Any] = field(default_factory=dict)
    health: Host | None = None
    cluster_health: Cluster | None = None
    cluster_health_error: str = ""
    repeated: tuple[list[str], ...] = ()

    @property
    def is_member(self) -> bool:
        """Whether the host has run as a node or as a member of etcd."""
        return self.has_run or bool(self.etcd.flags)

    @property
    def is_reused(self) -> bool:
        """Whether a restore has worked on the host. It can have pods and routes of the cluster without being a node."""
        return bool(self.etcd.restore.get("reused"))

    def flags_of(self, pod: str = "kube-apiserver") -> dict[str, str]:
        """The flags in a manifest of this host."""
        return dict(text.partition("=")[::2] for text in self.control_plane.get("arguments", {}).get(pod, ()))

    def release_of(self, runtime: Runtime) -> str:
        """The release of this container runtime on the host; empty if it is missing or unknown."""
        return str(self.machine.get("runtime_releases", {}).get(runtime.name, ""))

    @classmethod
    def from_result(cls, result: Mapping[str, Any]) -> Observation:
        """From the return values of the module ``node_info``.

        Raises:
            KeyError: a value is missing. Its default could hide a fault.
        """
        api, endpoint, etcd, health = result["api"], result["endpoint"], result["etcd"] or {}, result["health"]
        others = {
            "address": result["address"] or "",
            "files": frozenset(result["kubeadm_files"]),
            "unusable": tuple(map(tuple, result["problems"])),
            "endpoint_answers": endpoint["answers"],
            "endpoint_ca": endpoint["ca"],
            "endpoint_error": endpoint["error"],
            "members": tuple(map(Member.from_dict, etcd["members"] if etcd else ())),
            "etcd": EtcdLook.from_results(etcd, result["etcd_files"]),
            "external_etcd": Look.from_result(result["external_etcd"]),
            "security": result["security"] and Security.from_dict(result["security"]),
            "health": health and Host.from_dict(health["host"]),
            "cluster_health": health and health["cluster"] and Cluster.from_dict(health["cluster"]),
            "cluster_health_error": health and health["error"],
            "repeated": health and health["repeated"],
            **dict.fromkeys((*_OF_API, "api_error", "api_forbids", "init_phases", "etcd_record")),
            "schedules": result.get("schedules"),
            "api_answers": api and api["answers"],
            "api_emptied": api and api["emptied"],
        }
        if api and api["answers"]:
            others |= {name: api[name] for name in _OF_API}
            others |= {"init_phases": frozenset(api["finished_phases"]), "etcd_record": api["etcd"]}
        elif api:
            others |= {"api_error": api["error"], "api_forbids": api["forbids"]}
        return cls(**_of(cls, {**result, **others}))


def _of(cls: type, values: Mapping[str, Any]) -> dict[str, Any]:
    """The values for the attributes of a class, by their names. None stands for the default, and lists are tuples."""
    found = {one.name: values[one.name] for one in fields(cls)}
    return {name: tuple(one) if isinstance(one, list) else one for name, one in found.items() if one is not None}
