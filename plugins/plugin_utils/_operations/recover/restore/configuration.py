# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The version and the settings of a restored cluster, and how they differ from those in the snapshot. Pure.

They come from the inventory. If it does not name a setting on which the data depends, that of the snapshot stays.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import cluster_facts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import check as kubeadm_check
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane, orderly_stop
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import published_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._rebuild import steps
from ansible_collections.kubeadm.ha.plugins.module_utils._security import encryption, files, keys

from ...._input import profile_parts, subnets
from ...._input.wanted import Wanted
from ...._state import in_force
from ...._state.observation import Observation
from ...._state.split_brain import Observations
from ...._subjects.control_plane import settings
from ...site.effective import Effective
from . import networks
from .source import Source, parse_configuration

# Without them, objects cannot be read, or tokens are refused.
_FLAGS_THE_DATA_NEEDS = (encryption.FLAG, "etcd-prefix", "service-account-issuer", "api-audiences")
# These fields of the kubelet and of kube-proxy belong to one host or one version.
_NOT_KEPT = (
    *("apiVersion", "kind", "address", "authentication", "containerRuntimeEndpoint", "featureGates", "logging"),
    *("resolvConf", "hostnameOverride"),
)


@dataclass(frozen=True)
class Configuration:
    """Compares an inventory with a source. ``first`` is the present state of the control plane that is built first."""

    inventory: Wanted
    source: Source
    first: Observation

    @cached_property
    def _kept_api_server(self) -> dict[str, Any]:
        """Return the API server's settings that stay, as a part of a ClusterConfiguration."""
        recorded = self.source.configuration.get("apiServer") or {}
        configured = self.inventory.details.applied["cluster_configuration"].get("apiServer") or {}
        former_flags = [*arguments(recorded.get("extraArgs")), *self._encryption_flag_of_manifest(recorded)]
        flags, volumes = [], []
        for name, value in former_flags:
            if name not in _FLAGS_THE_DATA_NEEDS or value == constants.ENCRYPTION_FILE:
                continue
            if name in dict(arguments(configured.get("extraArgs"))):
                continue
            flags.append({"name": name, "value": value})
            if name == encryption.FLAG and not self._is_mounted(value, configured):
                volumes.append({**_volume_for(value, recorded), "name": "encryption-of-snapshot"})
        return {"apiServer": {"extraArgs": flags, "extraVolumes": volumes, "certSANs": recorded.get("certSANs")}}

    def _is_mounted(self, path: str, api_server: Mapping[str, Any]) -> bool:
        """Return whether an API server with these settings of the inventory sees the file."""
        mounts = [
            *control_plane.MOUNTS_OF_KUBEADM.split(),
            *(volume["mountPath"] for volume in api_server.get("extraVolumes") or ()),
            *(file.path for file in self.inventory.profile.files),
        ]
        return files.is_below(path, mounts)

    def _encryption_flag_of_manifest(self, recorded: Mapping[str, Any]) -> list[tuple[str, str]]:
        """Return the flag if only the manifest has it. Kubernetes' own guide turns encryption on in this way."""
        if encryption.FLAG in dict(arguments(recorded.get("extraArgs"))):
            return []
        path = self.first.security.keyring.configuration
        if path is None:  # an interrupted restore has moved the manifest away
            path = self.first.etcd.restore.get("encryption")
        return [(encryption.FLAG, path)] if path else []

    @property
    def _parts_of_source(self) -> dict[str, Any]:
        """Return the parts of the profile in the snapshot, with their values, if the host has no record of its own."""
        if self.first.security.parts or self.first.control_plane:
            return {}
        contents, configured = self.source.contents, self.inventory.details.applied["cluster_configuration"]
        parts = profile_parts.parts_in(self.source.configuration, contents) - profile_parts.parts_in(configured, {})
        return profile_parts.values_of(parts, contents)

    @cached_property
    def wanted(self) -> Wanted:
        """Return the inventory with the settings that stay."""
        details, profile = self.inventory.details, self.inventory.profile.keeping(self._parts_of_source)
        cluster = control_plane.extended(details.applied["cluster_configuration"], self._kept_api_server)
        if provider := in_force.provider_of([*self.source.labels[:1], *self._used_collection_keys]):
            profile = profile.keeping({profile_parts.ENCRYPTION: provider} | profile.kept)
        if self.first.security.keyring.labels or self.source.labels or self._used_collection_keys:
            # Only encryption.yml decrypts a cluster, so the keys stay in use.
            profile = replace(profile, on={profile_parts.ENCRYPTION: "none", **profile.on})
        details = replace(details, applied={**details.applied, "cluster_configuration": cluster})
        wanted = in_force.with_cilium_values(self.inventory, self.source.cilium_values)
        return replace(wanted, details=details, profile=profile)

    @cached_property
    def _effective(self) -> Effective:
        return Effective(self.wanted, {})

    @cached_property
    def _cluster(self) -> Mapping[str, Any]:
        return self._effective.applied["cluster_configuration"]

    @cached_property
    def _written(self) -> Mapping[str, Any]:
        """Return the ClusterConfiguration with the flags that ``kubeadm_init`` adds."""
        return orderly_stop.with_flags(self._cluster, self.inventory.version)

    @property
    def _used_collection_keys(self) -> list[str]:
        return [label for label in self.source.used_keys if keys.LABEL.fullmatch(label) and label != keys.IDENTITY]

    @property
    def encryption_file(self) -> str:
        return dict(arguments(find(self._cluster, "apiServer.extraArgs"))).get(encryption.FLAG, "")

    def keys_to_read(self) -> dict[str, Any]:
        """Return the provider and the keys that the data needs, if the API servers use the collection's keys."""
        options = {"provider": self.wanted.profile.on.get(profile_parts.ENCRYPTION), "used": [*self.source.used_keys]}
        return options if self._effective.encrypts else {}

    @cached_property
    def _kept_cluster_fields(self) -> dict[str, Any]:
        """Return the fields of the source's ClusterConfiguration that stay, because the inventory does not set them."""
        details, recorded = self.inventory.details, self.source.configuration
        default_repository = self.source.version and versions.image_repository(self.source.version)
        kept = {}
        if not details.name:
            kept["clusterName"] = recorded.get("clusterName")
        if not details.dns_domain:
            kept["networking"] = recorded.get("networking")
        if not details.image_repository and recorded.get("imageRepository") != default_repository:
            kept["imageRepository"] = recorded.get("imageRepository")
        return {name: value for name, value in kept.items() if value and name not in self._cluster}

    def images(self, etcd: Mapping[str, Any]) -> dict[str, Any]:
        """Return the fields of the ClusterConfiguration that choose images. ``etcd`` is ``cluster_etcd_local``."""
        local_etcd = etcd if self.inventory.external_etcd else find(self._cluster, "etcd.local") or {}
        repository = {**self._kept_cluster_fields, **self._cluster}.get(
            "imageRepository"
        ) or self.inventory.details.image_repository
        return {
            "kubernetesVersion": f"v{self.inventory.version}",
            "imageRepository": repository or None,
            "etcd": {"local": {name: local_etcd.get(name) for name in ("imageRepository", "imageTag")}},
        }

    def for_init(self) -> dict[str, Any]:
        """Return the options of ``kubeadm_init``."""
        source, additions, profile = self.source, self._effective.additions, self.inventory.profile
        set_by_profile = {name for part in profile_parts.VARIABLES for name in profile.part(part).kubelet}
        kubelet = {
            name: value
            for name, value in self._kept_fields("Kubelet", source.kubelet).items()
            if name not in set_by_profile
        }
        kube_proxy = self._effective.applied["cluster_kube_proxy_configuration"]
        return {
            "additions": {
                **control_plane.extended(additions, self._kept_api_server),
                "cluster": self._kept_cluster_fields,
                "kubelet": kubelet | additions.get("kubelet", {}),
            },
            "kube_proxy": settings.combined(self._kept_fields("KubeProxy", source.kube_proxy), kube_proxy),
            "skip_phases": sorted(self.inventory.skip_phases | self._skipped_addon_phases()),
        }

    def _skipped_addon_phases(self) -> set[str]:
        """Leave CoreDNS and kube-proxy as they are in the source, unless it has them and their images change."""
        source, version = self.source, self.inventory.version
        repository = self.images({})["imageRepository"] or versions.image_repository(version)
        has_same_images = (
            source.version == version
            and source.configuration.get("imageRepository") == repository
            and (not source.kube_proxy_image or source.kube_proxy_image.endswith(f":v{version}"))
        )
        phases = set()
        if has_same_images or not source.has_dns:
            phases.add("addon/coredns")
        if has_same_images or source.kube_proxy_image is None:
            phases.add("addon/kube-proxy")
        return phases

    def managed_addons(self) -> list[str]:
        """Return the sections of the ClusterConfiguration whose add-ons upgrades have to go on replacing."""
        sections = []
        if self.source.has_dns and not self.inventory.skips("addon/coredns"):
            sections.append("dns")
        if self.source.kube_proxy_image is not None and not self.inventory.skips("addon/kube-proxy"):
            sections.append("proxy")
        return sections

    def _kept_fields(self, kind: str, text: str) -> dict[str, Any]:
        """Return the source's fields that stay unless the inventory sets them, as with site.yml.

        Running nodes have these fields, too.
        """
        return {
            name: value
            for name, value in _without_defaults(parse_configuration(text)).items()
            if name not in _NOT_KEPT
            and not kubeadm_check.check(f"{kind}Configuration", {name: value}, self.inventory.version)
        }

    def refusals(self, key_names: Collection[str]) -> Iterator[Problem]:
        """Yield why the data does not fit the inventory.

        ``key_names`` are those in the EncryptionConfiguration of the first control plane.
        """
        wanted, source = self.inventory, self.source
        if source.version and not source.version.minor <= wanted.version.minor <= source.version.minor + 1:
            expected = f"1.{source.version.minor} or 1.{source.version.minor + 1}, for data of {source.version}"
            is_newer = wanted.version > source.version
            afterwards = "Then run upgrade.yml." if is_newer else "A rollback needs an earlier snapshot."
            action = f"Set it to {source.version}, and restore. {afterwards}"
            yield Problem(
                CLUSTER, "cluster_kubernetes_version", str(wanted.version), expected, action, "SnapshotVersion"
            )
        if not source.prefix and not source.nodes:
            yield Problem(
                CLUSTER, source.title, "no objects of Kubernetes", "a cluster", "Use another snapshot.", "EtcdDataLost"
            )
        wanted_subnets = {constants.POD_SUBNET: wanted.pods, constants.SERVICE_SUBNET: wanted.services}
        changed = subnets.check_fixed(wanted_subnets, cluster_facts.cluster_subnets(source.cluster))
        changed += settings.fixed(
            wanted.details.dns_domain, {"cluster": source.cluster} if source.configuration else {}
        )
        changed += networks.refusals(wanted, source)
        yield from (
            replace(problem, expected=problem.expected.replace("the running cluster", source.title))
            for problem in changed
        )
        prefix = dict(arguments(find(self._cluster, "apiServer.extraArgs"))).get("etcd-prefix", "/registry")
        if source.prefix and prefix.strip("/") != source.prefix.strip("/"):
            action = "Set it in apiServer.extraArgs of cluster_configuration."
            yield Problem(CLUSTER, "kube-apiserver --etcd-prefix", prefix, source.prefix, action, "FixedSetting")
        yield from self._lost_keys(key_names)

    def _lost_keys(self, key_names: Collection[str]) -> Iterator[Problem]:
        """Refuse a restore after which the API server could not decrypt the Secrets."""
        keyring, lost = self.first.security.keyring, {*self.source.used_keys} - {keys.IDENTITY}
        action = f"Give the API server an EncryptionConfiguration with them: set --{encryption.FLAG} in the inventory."
        if self._effective.encrypts:
            lost -= {*keyring.labels, *keyring.retired, *self.source.labels}
            action = f"Use a snapshot of snapshot.yml, or copy {constants.ENCRYPTION_FOLDER} from a control plane."
            if keyring.damaged:
                yield keys.changed_by_hand(self.first.node_name, keyring.damaged)
        elif self.encryption_file:
            contents = [file.content for file in self.inventory.profile.files if file.path == self.encryption_file]
            names = steps.key_names(contents[0]) if contents else (key_names or self.source.key_names)
            lost = {label for label in lost if names and label.partition(":")[2] not in names}
            action = f"Add them to {self.encryption_file}. open_snapshot.yml shows the file of the snapshot."
        if lost:
            expected = f"{some(sorted(lost))}, for the Secrets in {self.source.title}"
            yield Problem(CLUSTER, "encryption keys", "none", expected, action, "EncryptionKeyLost")

    def differences(self) -> Iterator[str]:
        """Yield each setting that changes, with its value in the source and in the restored cluster."""
        source, wanted = self.source, self.inventory
        topology = "external" if wanted.external_etcd else "stacked"
        for subject, before, after in (
            ("Kubernetes", source.version, wanted.version),
            ("endpoint", published_endpoint.recorded(source.cluster), wanted.endpoint),
            ("etcd", cluster_facts.cluster_etcd(source.cluster).get("topology"), topology),
        ):
            if before and before != after:
                yield f"{subject}: {before} → {after}"
        old, new = _flags(source.configuration), _flags(self._written)
        for name in sorted(old.keys() | new.keys()):
            if source.configuration and old.get(name) != new.get(name):
                yield f"{name}: {old.get(name, control_plane.NONE)} → {new.get(name, control_plane.NONE)}"
        for kind, text in (("kubelet", source.kubelet), ("kube_proxy", source.kube_proxy)):
            if not text:
                continue
            configured = self._effective.applied[f"cluster_{kind}_configuration"]
            for change in settings.changes(parse_configuration(text), configured, f"{kind.replace('_', '-')} "):
                yield f"{change.setting}: {change.found} → {change.wanted}"

    def dropped_settings(self, observations: Observations) -> Iterator[Problem]:
        """Warn of settings that only the present manifests have. kubeadm writes them again from the inventory."""
        configured = _flags(self._cluster).keys()
        set_by_profile = {
            f"{pod} --{flag}"
            for part in profile_parts.VARIABLES
            for pod, flags in self.inventory.profile.part(part).flags.items()
            for flag in flags
        }
        action = "The restore drops them. To keep one, add it to cluster_configuration first."
        for host, observation in sorted(observations.items()):
            if not observation.control_plane:
                continue
            names = sorted(self._set_by_hand(observation) - configured - set_by_profile)
            if names:
                expected = "only settings of the inventory"
                yield Problem(host, "static pods", ", ".join(names), expected, action, "ChangedByHand")

    def _set_by_hand(self, observation: Observation) -> set[str]:
        """Return the names of the flags and mounts that a person has added to the manifests of a control plane."""
        manifests, etcd = observation.control_plane, observation.etcd
        changes = control_plane.added_by_hand(self._written, manifests)
        changes += control_plane.etcd_by_hand(self._cluster, etcd.flags, etcd.folder, etcd.patched)
        profile_paths = {path for paths in observation.security.volumes.values() for path in paths.values()}
        mounts = control_plane.mounts_by_hand(self._cluster, manifests)
        changes += [mount for mount in mounts if mount.setting.split()[-1] not in profile_paths]
        return {change.setting for change in changes}


def _volume_for(path: str, api_server: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the volume through which this API server saw the file, or else one for only the file."""
    volumes: list[Mapping[str, Any]] = api_server.get("extraVolumes") or []
    former = [volume for volume in volumes if files.is_below(path, [volume["mountPath"]])]
    return former[0] if former else {"hostPath": path, "mountPath": path, "readOnly": True}


def _flags(cluster: Mapping[str, Any]) -> dict[str, str]:
    """Return the values of the flags in a ClusterConfiguration, by names such as ``kube-apiserver --v``."""
    flags = {}
    for pod, assignments in settings.new_flags(cluster).items():
        for assignment in assignments:
            name, _equals, value = assignment.partition("=")
            flags[f"{pod} --{name}"] = value
    return flags


def _without_defaults(document: Mapping[str, Any]) -> dict[str, Any]:
    """Drop the empty value that kubeadm writes for each field that is not set."""
    cleaned = {
        name: _without_defaults(value) if isinstance(value, Mapping) else value for name, value in document.items()
    }
    return {name: value for name, value in cleaned.items() if value not in (None, "", "0s", {}, [])}
