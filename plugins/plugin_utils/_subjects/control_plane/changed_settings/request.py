# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the inventory wants of the settings of a running cluster, and what the cluster has. Pure."""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import NONE, Difference
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find

from ...._state.observation import Observation
from ..additions import Additions
from . import cluster_configuration
from .yaml_text import Document


@dataclass(frozen=True)
class Removed:
    """What a run takes out of the cluster, because the inventory no longer has it.

    Attributes:
        flags: their names, by pod.
        volumes: the same.
        kubelet: fields of its configuration, such as ``featureGates.NodeSwap``.
        kube_proxy: the same.
        patches: their file names, by host.
        kubelet_flags: their names, by host.
    """

    flags: Mapping[str, Collection[str]] = field(default_factory=dict)
    volumes: Mapping[str, Collection[str]] = field(default_factory=dict)
    kubelet: Collection[str] = ()
    kube_proxy: Collection[str] = ()
    patches: Mapping[str, Collection[str]] = field(default_factory=dict)
    kubelet_flags: Mapping[str, Collection[str]] = field(default_factory=dict)

    def patches_of(self, host: str, *targets: str) -> dict[str, Difference]:
        names = (name for name in self.patches.get(host, ()) if name.startswith(targets))
        return {name: Difference(f"patch {name}", "applied", NONE) for name in names}

    def applied(self, cluster: Mapping[str, Any]) -> Document:
        """Return a ClusterConfiguration without these flags and volumes."""
        result = copy.deepcopy(dict(cluster))
        for pod, place in cluster_configuration.PLACES.items():
            section = find(result, place) or {}
            for kind, names in (("extraArgs", self.flags.get(pod, ())), ("extraVolumes", self.volumes.get(pod, ()))):
                if isinstance(section.get(kind), Mapping):
                    section[kind] = {name: value for name, value in section[kind].items() if name not in names}
                elif section.get(kind):
                    section[kind] = [entry for entry in section[kind] if entry["name"] not in names]
        return result

    def of_etcd(self, present: Mapping[str, str]) -> list[Difference]:
        names = sorted(present.keys() & {*self.flags.get("etcd", ())})
        return [Difference(f"etcd --{name}", present[name], NONE) for name in names]

    def differences(
        self, named: Mapping[str, Any], arguments: Mapping[str, list[str]], volumes: Mapping[str, Mapping[str, str]]
    ) -> Iterator[Difference]:
        """Yield those that a host or a configuration has. A volume that is mounted again has a new content."""
        for pod, texts in arguments.items():
            for name, value in (text.partition("=")[::2] for text in texts):
                if name in self.flags.get(pod, ()):
                    yield Difference(f"{pod} --{name}", value, NONE)
            wanted = {volume["mountPath"] for volume in cluster_configuration.volumes(named, pod)}
            for name, path in volumes.get(pod, {}).items():
                if name in self.volumes.get(pod, ()):
                    found = ("another content", "that of the inventory") if path in wanted else ("mounted", NONE)
                    yield Difference(f"{pod} volume {path}", *found)


@dataclass(frozen=True, kw_only=True)
class Request:
    """The arguments of ``settings.decide``, which describes them."""

    variables: Mapping[str, Any]
    version: versions.Version
    recorded: Mapping[str, Any]
    nodes: Mapping[str, Observation]
    patches: Mapping[str, Mapping[str, Any]]
    etcd_endpoints: list[str]
    complete: bool
    of_nodes: Mapping[str, Mapping[str, Any]]
    removed: Removed
    files: Mapping[str, str]
    added: Additions
    repairs: bool
