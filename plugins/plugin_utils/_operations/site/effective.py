# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kubeadm's effective configuration: that of the user, and what the profile and the files add or take back. Pure."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS, extended
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._security import encryption, files, keys

from ..._input.profile_parts import (
    ANONYMOUS,
    API_SERVER,
    ENCRYPTION,
    KUBELET_CA,
    KUBELET_CERTIFICATES,
    VARIABLES,
    File,
    Part,
    Profile,
)
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..._subjects.control_plane import metrics, settings
from . import build


def entry(file: File) -> dict[str, Any]:
    """A file as ``files.Replacement`` takes it."""
    found = {"path": file.path, "digest": files.digest(file.path, file.content.encode())}
    return found | (
        {"mode": files.SECRET_MODE} if file.secret else {"mode": files.PUBLIC_MODE, "content": file.content}
    )


def _volume(path: str, kind: str, content: str = "", *, read_only: bool = True) -> dict[str, Any]:
    """Its name changes with a file's content. So the manifest changes, and a rollback has an old one to restore."""
    words = re.sub(r"[^a-z0-9]+", "-", posixpath.basename(path).lower())[:30].strip("-")
    name = f"{constants.OWN_VOLUME}{words}-{files.digest(path, content.encode())}"
    return {"name": name, "hostPath": path, "mountPath": path, "readOnly": read_only, "pathType": kind}


@dataclass(frozen=True)
class Effective:
    """The configuration that a run applies, for an inventory and the present state of its hosts."""

    wanted: Wanted
    seen: Mapping[str, Observation | None]

    @cached_property
    def nodes(self) -> dict[str, Observation]:
        return build.nodes_of(self.wanted, self.seen)

    @cached_property
    def planes(self) -> dict[str, Observation]:
        """The control planes with an API server."""
        return {host: look for host, look in sorted(self.nodes.items()) if look.control_plane}

    @cached_property
    def source(self) -> Observation:
        host = build.choose_api_host(self.nodes, self.wanted.control_plane)
        return self.nodes[host] if host else Observation("", "")

    @cached_property
    def recorded(self) -> dict[str, Any]:
        """The ClusterConfiguration in the cluster."""
        text = self.source.settings.get("cluster", "")
        return {} if settings.damage(text) else settings.load(text)

    @property
    def given(self) -> Mapping[str, Any]:
        return self.wanted.details.applied["cluster_configuration"]

    def present(self, pod: str = API_SERVER) -> set[tuple[str, str]]:
        """The flags that the cluster's configuration or a manifest has for a pod."""
        found = {*arguments(find(self.recorded, f"{SECTIONS[pod]}.extraArgs"))}
        return found.union(*(look.flags_of(pod).items() for look in self.planes.values()))

    def absent(self, *, only_control_planes: bool = False) -> list[str]:
        """The cluster's nodes that this run does not change."""
        here = {look.node_name for host, look in self.nodes.items() if host in self.wanted.scope}
        others = {name: node for name, node in self.source.nodes.items() if name not in here}
        return sorted(name for name, node in others.items() if node["control_plane"] or not only_control_planes)

    @cached_property
    def has_own_encryption(self) -> bool:
        """Whether the user has configured encryption at rest in another way."""
        flags = {*self.present(), *arguments(find(self.given, "apiServer.extraArgs"))}
        return any(name == encryption.FLAG and path != constants.ENCRYPTION_FILE for name, path in flags)

    @cached_property
    def encrypts(self) -> bool:
        """Whether API servers read the collection's keys after this run. Once they do, that stays so."""
        if self.has_own_encryption:
            return False
        if (encryption.FLAG, constants.ENCRYPTION_FILE) in self.present():
            return True
        return ENCRYPTION in self.wanted.profile.on and not self.absent(only_control_planes=True)

    @cached_property
    def former(self) -> set[str]:
        """The parts that an earlier run has turned on, and that the inventory no longer has."""
        found = {part for look in self.seen.values() if look for part in look.security.parts}
        return found & VARIABLES.keys() - self.wanted.profile.on.keys()

    @property
    def present_profile(self) -> Profile:
        """The parts that the hosts have, whatever the inventory turns on or off."""
        profile, ring = self.wanted.profile, self.source.security.keyring
        found = {part for look in self.planes.values() for part in look.security.parts} & VARIABLES.keys()
        on = {part: profile.on.get(part, VARIABLES[part][2]) for part in found}
        provider = ring.writer.partition(":")[0] if ring.in_use and ring.writer and ring.writer != keys.IDENTITY else ""
        return replace(profile, on=on | ({ENCRYPTION: provider} if provider else {}))

    @cached_property
    def parts(self) -> dict[str, Part]:
        profile = self.wanted.profile
        names = [name for name in profile.on if name != ENCRYPTION] + ([ENCRYPTION] if self.encrypts else [])
        found = {name: profile.part(name) for name in names}
        if KUBELET_CERTIFICATES in found and self.absent() and KUBELET_CA not in dict(self.present()):
            # The other kubelets have no such certificate yet.
            found[KUBELET_CERTIFICATES] = Part({}, kubelet=found[KUBELET_CERTIFICATES].kubelet)
        return found

    @cached_property
    def additions(self) -> dict[str, Any]:
        """The option ``additions`` of the module ``kubeadm_init``."""
        parts, found = self.parts.values(), dict[str, Any]()
        mounted = [
            (file.pods, _volume(file.path, "File", file.former or file.content))
            for file in self.wanted.profile.all_files()
        ]
        for path, reads in (folder for part in parts for folder in part.folders.items()):
            mounted.append(
                ((API_SERVER,), _volume(path, "Directory" if reads else "DirectoryOrCreate", read_only=reads))
            )
        for pod, section in SECTIONS.items():
            taken = {one["mountPath"] for one in find(self.given, f"{section}.extraVolumes") or ()}
            flags = {name: value for part in parts for name, value in part.flags.get(pod, {}).items()}
            flags |= metrics.flags(self.wanted, pod, self.recorded, self.planes.values())
            volumes = [volume for pods, volume in mounted if pod in pods and volume["mountPath"] not in taken]
            found |= {section: {"extraArgs": flags, "extraVolumes": volumes}} if flags or volumes else {}
        if of_etcd := metrics.flags(self.wanted, "etcd", self.recorded, self.planes.values()):
            found["etcd"] = {"local": {"extraArgs": of_etcd}}
        if of_kube_proxy := metrics.kube_proxy_fields(self.wanted, self.source):
            found["kube_proxy"] = of_kube_proxy
        if self.wanted.external_endpoint:
            names = {split_endpoint(self.wanted.external_endpoint)[0]}
            names |= {self.wanted.virtual_ip.address} if self.wanted.virtual_ip else set()
            found["apiServer"] = {**found.get("apiServer", {}), "certSANs": sorted(names)}
        kubelet = {name: value for part in parts for name, value in part.kubelet.items()}
        return found | ({"kubelet": kubelet} if kubelet else {})

    @cached_property
    def applied(self) -> dict[str, Mapping[str, Any]]:
        """Like ``Inventory.applied``."""
        given = self.wanted.details.applied
        kubelet = {**self.additions.get("kubelet", {}), **given["cluster_kubelet_configuration"]}
        cluster = extended(self.given, self.additions)
        kube_proxy = {**self.additions.get("kube_proxy", {}), **given["cluster_kube_proxy_configuration"]}
        return {
            "cluster_configuration": cluster,
            "cluster_kubelet_configuration": kubelet,
            "cluster_kube_proxy_configuration": kube_proxy,
        }

    @cached_property
    def removed(self) -> settings.Removed:
        """What the run takes back. With some nodes left out, that is only what it replaces."""
        cluster, is_complete = self.applied["cluster_configuration"], not self.absent()
        parts = [self.wanted.profile.part(name) for name in self.former - {ENCRYPTION} if is_complete]
        volumes, flags = {}, {}
        for pod, section in SECTIONS.items():
            wanted = _mounts(find(cluster, f"{section}.extraVolumes"))
            own = {path for name, path in wanted.items() if name.startswith(constants.OWN_VOLUME)}
            found = _mounts(find(self.recorded, f"{section}.extraVolumes"))
            found |= {
                n: path for look in self.planes.values() for n, path in look.security.volumes.get(pod, {}).items()
            }
            volumes[pod] = {
                name: path
                for name, path in found.items()
                if name not in wanted and (path in own or (is_complete and name.startswith(constants.OWN_VOLUME)))
            }
            unmounted = {*volumes[pod].values()} - {*wanted.values()}
            names = {name for name, value in self.present(pod) if files.is_below(value, unmounted)}
            names |= {name for part in parts for name in part.flags.get(pod, ())}
            names |= {"anonymous-auth"} if pod == API_SERVER and ANONYMOUS in self.parts else set()
            flags[pod] = names - dict(arguments(find(cluster, f"{section}.extraArgs"))).keys()
        fields = {name for part in parts for name in part.kubelet} - {*self.applied["cluster_kubelet_configuration"]}
        return settings.Removed(flags, volumes, fields)


def _mounts(volumes: Iterable[Mapping[str, Any]] | None) -> dict[str, str]:
    return {one["name"]: one["mountPath"] for one in volumes or ()}
