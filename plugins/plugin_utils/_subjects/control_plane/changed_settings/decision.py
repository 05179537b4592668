# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run changes in the settings of a running cluster, and how the plan prints it. Pure."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import Difference

from .yaml_text import Document

KUBEADM_CONFIG, KUBELET_CONFIG, KUBE_PROXY = "kubeadm-config", "kubelet-config", "kube-proxy"


@dataclass
class Decision:
    """What a run changes.

    Attributes:
        differences: each with the hosts and ConfigMaps that have it.
        of_kubelets: those differences that kubelets have.
        cluster: the new ClusterConfiguration, for the control planes.
        control_planes: hosts whose control plane pods or certificates change.
        members: hosts whose stacked etcd member changes.
        undone: by host, the changes by hand that kubeadm would undo in this run.
        kubelets: the new configuration of the kubelet, by host.
        kubelet_defaults: by host, the new content of the patch with its defaults.
        new_own_settings: hosts that get another patch with the settings that only their kubelet has.
        recorded: by host or ConfigMap, fields that the kubelets already have, and that are recorded for upgrades.
        kube_proxy: the new configuration of kube-proxy; empty if it does not change.
        objects: parts of ConfigMaps to apply in the cluster.
        refusals: errors. With an error, the run changes nothing.
    """

    differences: dict[Difference, list[str]] = field(default_factory=dict)
    of_kubelets: set[Difference] = field(default_factory=set)
    cluster: Document = field(default_factory=dict)
    control_planes: list[str] = field(default_factory=list)
    members: list[str] = field(default_factory=list)
    undone: dict[str, list[Difference]] = field(default_factory=dict)
    kubelets: dict[str, str] = field(default_factory=dict)
    kubelet_defaults: dict[str, Document] = field(default_factory=dict)
    new_own_settings: set[str] = field(default_factory=set)
    recorded: dict[str, list[str]] = field(default_factory=dict)
    kube_proxy: str = ""
    objects: list[Document] = field(default_factory=list)
    refusals: list[Problem] = field(default_factory=list)

    def add(self, place: str, differences: Iterable[Difference]) -> None:
        """Note the differences of one host or ConfigMap."""
        for difference in differences:
            self.differences.setdefault(difference, []).append(place)

    def parts(self, host: str) -> list[str]:
        """Return the option of the module ``control_plane_settings``."""
        return [name for name, hosts in (("etcd", self.members), ("kubernetes", self.control_planes)) if host in hosts]

    def lines(self) -> list[str]:
        """Return each difference, with the places that have it."""
        return [
            f"{change.setting}: {change.found} → {change.wanted} ({some(places)})"
            for change, places in self.differences.items()
        ]
