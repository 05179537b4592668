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
    RELOAD_FLAG,
    VARIABLES,
    File,
    Part,
    Profile,
)
from ..._input.wanted import Wanted
from ..._state import in_force
from ..._state.observation import Observation
from ..._subjects.control_plane import metrics, settings
from . import build


def entry(file: File) -> dict[str, Any]:
    """Describe a file as ``file_transfer.Replacement`` takes it. The content of a secret one is left out."""
    description = {"path": file.path, "digest": files.digest(file.path, file.content.encode())}
    if file.secret:
        return {**description, "mode": files.SECRET_MODE}
    return {**description, "mode": files.PUBLIC_MODE, "content": file.content}


def _volume(path: str, kind: str, content: str = "", *, read_only: bool = True) -> dict[str, Any]:
    """Return a volume whose name changes with a file's content.

    So the manifest changes, too, and a rollback has an old one to restore.
    """
    label = re.sub(r"[^a-z0-9]+", "-", posixpath.basename(path).lower())[:30].strip("-")
    name = f"{constants.OWN_VOLUME}{label}-{files.digest(path, content.encode())}"
    return {"name": name, "hostPath": path, "mountPath": path, "readOnly": read_only, "pathType": kind}


def _folder_volumes(part: Part) -> list[dict[str, Any]]:
    return [
        _volume(path, "Directory" if read_only else "DirectoryOrCreate", read_only=read_only)
        for path, read_only in part.folders.items()
    ]


def with_encryption(recorded: str) -> dict[str, Any]:
    """Return the cluster's ClusterConfiguration with the flags and the volume for the keys, and no other change."""
    part = Profile().part(ENCRYPTION)
    additions = {"apiServer": {"extraArgs": part.flags[API_SERVER], "extraVolumes": _folder_volumes(part)}}
    return settings.with_sections(settings.load(recorded), extended({}, additions))


@dataclass(frozen=True)
class Effective:
    """The configuration that a run applies, for an inventory and the present state of its hosts."""

    wanted: Wanted
    seen: Mapping[str, Observation | None]

    @cached_property
    def nodes(self) -> dict[str, Observation]:
        return build.nodes_of(self.wanted, self.seen)

    @cached_property
    def control_planes(self) -> dict[str, Observation]:
        """Return the control planes with an API server."""
        return {host: observation for host, observation in sorted(self.nodes.items()) if observation.control_plane}

    @cached_property
    def source(self) -> Observation:
        """Return the control plane whose API server shows the cluster, or an empty observation without one."""
        host = build.choose_api_host(self.nodes, self.wanted.control_plane)
        return self.nodes[host] if host else Observation("", "")

    @cached_property
    def recorded(self) -> dict[str, Any]:
        """Return the ClusterConfiguration in the cluster."""
        text = self.source.settings.get("cluster", "")
        return {} if settings.damage(text) else settings.load(text)

    @property
    def configured(self) -> Mapping[str, Any]:
        """Return the ClusterConfiguration in the inventory."""
        return self.wanted.details.applied["cluster_configuration"]

    def present(self, pod: str = API_SERVER) -> set[tuple[str, str]]:
        """Return the flags that the cluster's configuration or a manifest has for a pod."""
        recorded_flags = {*arguments(find(self.recorded, f"{SECTIONS[pod]}.extraArgs"))}
        return recorded_flags.union(
            *(observation.flags_of(pod).items() for observation in self.control_planes.values())
        )

    def absent(self, *, only_control_planes: bool = False) -> list[str]:
        """Return the names of the cluster's nodes that this run does not change."""
        in_run = {observation.node_name for host, observation in self.nodes.items() if host in self.wanted.scope}
        left_out = {name: node for name, node in self.source.nodes.items() if name not in in_run}
        return sorted(name for name, node in left_out.items() if node["control_plane"] or not only_control_planes)

    @cached_property
    def has_own_encryption(self) -> bool:
        """Return whether the user has configured encryption at rest in another way."""
        flags = {*self.present(), *arguments(find(self.configured, "apiServer.extraArgs"))}
        return any(name == encryption.FLAG and path != constants.ENCRYPTION_FILE for name, path in flags)

    @cached_property
    def encrypts(self) -> bool:
        """Return whether API servers read the collection's keys after this run. Once they do, that stays so."""
        if self.has_own_encryption:
            return False
        if (encryption.FLAG, constants.ENCRYPTION_FILE) in self.present():
            return True
        return ENCRYPTION in self.wanted.profile.on and not self.absent(only_control_planes=True)

    @cached_property
    def former(self) -> set[str]:
        """Return the parts that an earlier run has turned on, and that the inventory turns off."""
        on_hosts = {part for observation in self.seen.values() if observation for part in observation.security.parts}
        return on_hosts & VARIABLES.keys() - self.wanted.profile.on.keys()

    @property
    def present_profile(self) -> Profile:
        """Return the profile with the parts that the hosts have, whatever the inventory turns on or off."""
        profile, keyring = self.wanted.profile, self.source.security.keyring
        on_hosts = {part for observation in self.control_planes.values() for part in observation.security.parts}
        on = {part: profile.on.get(part, VARIABLES[part][2]) for part in on_hosts & VARIABLES.keys()}
        encrypts = keyring.in_use and keyring.writer != keys.IDENTITY
        provider = (keyring.writer or "").partition(":")[0]
        if encrypts and provider:
            on[ENCRYPTION] = provider
        return replace(profile, on=on)

    @cached_property
    def parts(self) -> dict[str, Part]:
        """Return the parts of the profile that are on after this run."""
        profile = self.wanted.profile
        names = [name for name in profile.on if name != ENCRYPTION] + ([ENCRYPTION] if self.encrypts else [])
        parts = {name: profile.part(name) for name in names}
        if ENCRYPTION in parts and not in_force.supports_encryption(self.wanted):
            # After a rollback to such a version, the keys stay in use. Its API server does not know this flag.
            flags = {name: value for name, value in parts[ENCRYPTION].flags[API_SERVER].items() if name != RELOAD_FLAG}
            parts[ENCRYPTION] = replace(parts[ENCRYPTION], flags={API_SERVER: flags})
        if KUBELET_CERTIFICATES in parts and self.absent() and KUBELET_CA not in dict(self.present()):
            # The other kubelets have no such certificate yet.
            parts[KUBELET_CERTIFICATES] = Part({}, kubelet=parts[KUBELET_CERTIFICATES].kubelet)
        return parts

    @cached_property
    def additions(self) -> dict[str, Any]:
        """Return the option ``additions`` of the module ``kubeadm_init``."""
        additions = self._control_plane_additions()
        if etcd_flags := metrics.flags(self.wanted, "etcd", self.recorded, self.control_planes.values()):
            additions["etcd"] = {"local": {"extraArgs": etcd_flags}}
        if kube_proxy := metrics.kube_proxy_fields(self.wanted, self.source):
            additions["kube_proxy"] = kube_proxy
        if self.wanted.external_endpoint:
            names = {split_endpoint(self.wanted.external_endpoint)[0]}
            if self.wanted.virtual_ip:
                names.add(self.wanted.virtual_ip.address)
            additions["apiServer"] = {**additions.get("apiServer", {}), "certSANs": sorted(names)}
        kubelet = {name: value for part in self.parts.values() for name, value in part.kubelet.items()}
        if kubelet:
            additions["kubelet"] = kubelet
        return additions

    def _control_plane_additions(self) -> dict[str, Any]:
        """Return the added flags and volumes, by section of the ClusterConfiguration."""
        parts = self.parts.values()
        mounted = [
            (file.pods, _volume(file.path, "File", file.former or file.content))
            for file in self.wanted.profile.all_files()
        ]
        mounted += [((API_SERVER,), volume) for part in parts for volume in _folder_volumes(part)]
        sections = {}
        for pod, section in SECTIONS.items():
            taken = {volume["mountPath"] for volume in find(self.configured, f"{section}.extraVolumes") or ()}
            flags = {name: value for part in parts for name, value in part.flags.get(pod, {}).items()}
            flags |= metrics.flags(self.wanted, pod, self.recorded, self.control_planes.values())
            volumes = [volume for pods, volume in mounted if pod in pods and volume["mountPath"] not in taken]
            if flags or volumes:
                sections[section] = {"extraArgs": flags, "extraVolumes": volumes}
        return sections

    @cached_property
    def applied(self) -> dict[str, Mapping[str, Any]]:
        """Return ``Inventory.applied`` with the additions."""
        configured = self.wanted.details.applied
        kubelet = {**self.additions.get("kubelet", {}), **configured["cluster_kubelet_configuration"]}
        cluster = extended(self.configured, self.additions)
        kube_proxy = {**self.additions.get("kube_proxy", {}), **configured["cluster_kube_proxy_configuration"]}
        return {
            "cluster_configuration": cluster,
            "cluster_kubelet_configuration": kubelet,
            "cluster_kube_proxy_configuration": kube_proxy,
        }

    @cached_property
    def removed(self) -> settings.Removed:
        """Return what the run takes back. With some nodes left out, that is only what it replaces."""
        cluster, is_complete = self.applied["cluster_configuration"], not self.absent()
        turned_off = [self.wanted.profile.part(name) for name in self.former - {ENCRYPTION} if is_complete]
        volumes, flags = {}, {}
        for pod, section in SECTIONS.items():
            wanted_mounts = _mounts(find(cluster, f"{section}.extraVolumes"))
            volumes[pod] = self._removed_volumes(pod, wanted_mounts, is_complete=is_complete)
            unmounted = {*volumes[pod].values()} - {*wanted_mounts.values()}
            names = {name for name, value in self.present(pod) if files.is_below(value, unmounted)}
            names |= {name for part in turned_off for name in part.flags.get(pod, ())}
            if pod == API_SERVER and ANONYMOUS in self.parts:
                names.add("anonymous-auth")
            flags[pod] = names - dict(arguments(find(cluster, f"{section}.extraArgs"))).keys()
        kubelet_fields = {name for part in turned_off for name in part.kubelet}
        return settings.Removed(flags, volumes, kubelet_fields - {*self.applied["cluster_kubelet_configuration"]})

    def _removed_volumes(self, pod: str, wanted_mounts: Mapping[str, str], *, is_complete: bool) -> dict[str, str]:
        """Return by name the paths of the volumes that one of ours replaces, and of ours that are no longer wanted."""
        our_paths = {path for name, path in wanted_mounts.items() if name.startswith(constants.OWN_VOLUME)}
        present = _mounts(find(self.recorded, f"{SECTIONS[pod]}.extraVolumes"))
        for observation in self.control_planes.values():
            present.update(observation.security.volumes.get(pod, {}))
        removed = {}
        for name, path in present.items():
            if name in wanted_mounts:
                continue
            is_unwanted = name.startswith(constants.OWN_VOLUME) and not self._has_keys_of_user(path)
            if path in our_paths or (is_complete and is_unwanted):
                removed[name] = path
        return removed

    def _has_keys_of_user(self, path: str) -> bool:
        """Return whether API servers go on encrypting with this file, also if the inventory no longer has it."""
        profile = self.wanted.profile
        if ENCRYPTION not in profile.unset | profile.on.keys():
            return False
        configured = dict(arguments(find(self.configured, "apiServer.extraArgs"))).get(encryption.FLAG, path)
        return configured == path and (encryption.FLAG, path) in self.present()


def _mounts(volumes: Iterable[Mapping[str, Any]] | None) -> dict[str, str]:
    return {volume["name"]: volume["mountPath"] for volume in volumes or ()}
