# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state that the user wants."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from .charts.release import ABSENT, Release
from .etcd_settings import EtcdSettings
from .installation import Installation
from .machine_needs import Needs
from .profile_parts import Profile
from .runtimes import Runtime
from .subnets import Network


@dataclass(frozen=True)
class VirtualIp:
    """An IP address that one of several hosts has at a time.

    Attributes:
        address: the address as text.
        prefix_length: its prefix length on the interface.
        router_id: the VRRP router ID, which must be unique in the subnet.
        in_pods: kube-vip on the control planes manages it, and not keepalived on the load balancers.
    """

    address: str
    prefix_length: int
    router_id: int
    in_pods: bool = False


APPLIED = ("cluster_configuration", "cluster_kubelet_configuration", "cluster_kube_proxy_configuration")


@dataclass(frozen=True)
class Details:
    """The variables that only the plan of site.yml reads. The defaults are those of an inventory without them.

    Attributes:
        applied: see ``Inventory.applied``.
        patches: ``cluster_patches`` by host.
        kubelets: ``cluster_node_kubelet_configuration`` by host.
        nodes: see ``Inventory.nodes``.
        runtimes: the container runtime by host.
        packaged_runtimes: see ``Inventory.packaged_runtimes``.
        hosts_entries: the hosts with ``cluster_hosts_entries``.
        open_firewalls: the hosts with ``cluster_firewall: open``.
        balancer_ports: the port of HAProxy by host, if it is set.
        name: the name of the cluster; empty if the inventory has none.
        dns_domain: empty if the inventory has none.
        image_repository: empty if the inventory has none.
        sealed: control planes that join get the certificates sealed, and not through the API.
        confirmed_endpoint: the endpoint to which a running cluster may move.
        backup: what ``cluster_backup`` asks for; see ``backup.kind``.
        backup_digest: the digest of its settings, as the hosts record it.
        dead: the node names of the hosts in the group ``cluster_dead``. The other groups lack these hosts.
        recovers: the plan is for recover.yml, which also works between two versions.
        only_repairs: it restores nothing, so that changed settings and labels wait for site.yml.
        first: the control plane on which a restore begins.
        restored_kubelet: the configuration of all kubelets in the data of that restore.
        warnings: those that follow from the inventory alone.
    """

    applied: Mapping[str, Mapping[str, Any]] = field(default_factory=lambda: {name: {} for name in APPLIED})
    patches: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    kubelets: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    nodes: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    runtimes: Mapping[str, str] = field(default_factory=dict)
    packaged_runtimes: Mapping[str, str] = field(default_factory=dict)
    hosts_entries: frozenset[str] = frozenset()
    open_firewalls: frozenset[str] = frozenset()
    balancer_ports: Mapping[str, int] = field(default_factory=dict)
    name: str = ""
    dns_domain: str = ""
    image_repository: str = ""
    sealed: bool = False
    confirmed_endpoint: str = ""
    backup: str = "none"
    backup_digest: str = ""
    dead: frozenset[str] = frozenset()
    recovers: bool = False
    only_repairs: bool = False
    first: str = ""
    restored_kubelet: str = ""
    warnings: tuple[Problem, ...] = ()
    removed_settings: tuple[str, ...] = ()
    kubelet_flags: Mapping[str, list[tuple[str, str]]] = field(default_factory=dict)
    init_kubelet_flags: Mapping[str, list[tuple[str, str]]] = field(default_factory=dict)
    cloud_hosts: frozenset[str] = frozenset()


@dataclass(frozen=True)
class Wanted:
    """What the inventory and its variables ask for. All hosts are inventory names.

    Attributes:
        version: the version of Kubernetes.
        endpoint: ``host:port`` at which all nodes reach the API.
        control_plane: the hosts in this group.
        addresses: addresses from the inventory, by host.
        workers: the hosts in this group.
        load_balancers: the hosts in this group.
        etcd: the hosts in this group; empty if etcd runs on the control planes or outside of the inventory.
        etcd_settings: settings of the members on these hosts, by host.
        foreign_etcd: kubeadm's ``etcd.external`` for an etcd outside of the inventory; otherwise empty.
        cri_sockets: sockets of the container runtimes on nodes in scope, by host.
        external_etcd: etcd does not run on the control planes.
        skip_phases: phases of kubeadm init that the user skips.
        pods: subnets of pods; empty if they are not checked.
        services: subnets of services; empty if they are not checked.
        network: the pod network, one of ``pod_network.NETWORKS``.
        network_objects: names of the objects in its manifests.
        needs: the requirements for machines.
        scope: the hosts that this run may change (``--limit``).
        allows_limit: the playbook lets ``--limit`` leave out a host, so messages can advise that.
        installations: how programs are installed, by host.
        runtimes: the container runtime and its version, by host.
        virtual_ip: the virtual IP of the endpoint.
        node_names: node names from the inventory, by host.
        profile: the security profile, and the files of the control planes.
        charts: the releases of Helm. See ``enforcement.settled`` for that of kube-router.
        default_enforcer: the release of kube-router, if no variable turns it on or off and the cluster can run it.
        ignores_policies: ``cluster_network_policy`` is false.
        certificate_renewal: the schedule of its timer, with a time zone. Empty for no timer, and None if the
            inventory leaves it open; see ``in_force.settled``.
        coredns: ``cluster_coredns``.
        manifests: the names of the entries of ``cluster_manifests`` that the cluster should have.
        details: see ``Inventory.details``. ``site.make`` needs them.
        local_proxy: the endpoint is a proxy on each node.
        external_endpoint: with these proxies, ``host:port`` for other clients; empty if there is none.
    """

    version: Version
    endpoint: str
    control_plane: frozenset[str]
    addresses: Mapping[str, str] = field(default_factory=dict)
    workers: frozenset[str] = frozenset()
    load_balancers: frozenset[str] = frozenset()
    etcd: frozenset[str] = frozenset()
    etcd_settings: Mapping[str, EtcdSettings] = field(default_factory=dict)
    cri_sockets: Mapping[str, str] = field(default_factory=dict)
    foreign_etcd: Mapping[str, Any] = field(default_factory=dict)
    external_etcd: bool = False
    skip_phases: frozenset[str] = frozenset()
    pods: tuple[Network, ...] = ()
    services: tuple[Network, ...] = ()
    network: str = ""
    network_objects: frozenset[str] = frozenset()
    needs: Needs = field(default_factory=Needs)
    scope: frozenset[str] = frozenset()
    installations: Mapping[str, Installation] = field(default_factory=dict)
    runtimes: Mapping[str, Runtime] = field(default_factory=dict)
    virtual_ip: VirtualIp | None = None
    node_names: Mapping[str, str] = field(default_factory=dict)
    profile: Profile = field(default_factory=Profile)
    charts: tuple[Release, ...] = ()
    default_enforcer: Release | None = None
    ignores_policies: bool = False
    details: Details = field(default_factory=Details)
    local_proxy: bool = False
    external_endpoint: str = ""
    manifests: tuple[str, ...] = ()
    certificate_renewal: str | None = ""
    coredns: Mapping[str, Any] = field(default_factory=dict)
    allows_limit: bool = True

    @property
    def balanced_endpoint(self) -> str:
        """The endpoint that the load balancers serve."""
        return self.external_endpoint or self.endpoint

    def preset(self, name: str) -> Release | None:
        """Return the release of this preset, if the cluster should have it."""
        return next((release for release in self.charts if release.preset == name and release.state != ABSENT), None)

    def node_name(self, host: str) -> str:
        """Return the node name of a host that did not answer, from the inventory."""
        return self.node_names.get(host, host).lower()

    def runtime_of(self, host: str) -> Runtime:
        """Return the container runtime of a host."""
        return self.runtimes.get(host, Runtime())

    def etcd_of(self, host: str) -> EtcdSettings:
        """Return the settings of a host's own etcd member."""
        return self.etcd_settings.get(host, EtcdSettings())

    @property
    def etcd_client_files(self) -> frozenset[str]:
        """Files that control planes get from external etcd before the cluster exists."""
        return frozenset(pki.ETCD_CLIENT_FILES) if self.external_etcd else frozenset()

    def skips(self, phase: str) -> bool:
        """Return whether the user skips this phase of kubeadm init, or the one that contains it."""
        return bool({phase, phase.partition("/")[0]} & self.skip_phases)

    @property
    def virtual_ip_hosts(self) -> frozenset[str]:
        """The hosts that can have the virtual IP."""
        if self.virtual_ip is None:
            return frozenset()
        return self.control_plane if self.virtual_ip.in_pods else self.load_balancers
