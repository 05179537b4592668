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
from ansible_collections.kubeadm.ha.plugins.module_utils._host import cluster_facts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import check as kubeadm_check
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import published_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._rebuild.steps import KEY_NAME
from ansible_collections.kubeadm.ha.plugins.module_utils._security import encryption, files, keys

from ..._input import pod_network, profile_parts, subnets
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..._state.split_brain import Looks
from ..._subjects.control_plane import settings
from ..site.effective import Effective
from .source import Source, loaded

# Without them, objects cannot be read, or tokens are refused.
_OF_DATA = (encryption.FLAG, "etcd-prefix", "service-account-issuer", "api-audiences")
# These fields of the kubelet and of kube-proxy belong to one host or one version.
_NOT_KEPT = (
    *("apiVersion", "kind", "address", "authentication", "containerRuntimeEndpoint", "featureGates", "logging"),
    *("resolvConf", "hostnameOverride"),
)


@dataclass(frozen=True)
class Configuration:
    """Compares an inventory with a source. ``first`` is the present state of the control plane that begins."""

    given: Wanted
    source: Source
    first: Observation

    @cached_property
    def _kept(self) -> dict[str, Any]:
        recorded = self.source.configuration.get("apiServer") or {}
        named = self.given.details.applied["cluster_configuration"].get("apiServer") or {}
        flags = [
            {"name": name, "value": value}
            for name, value in (*arguments(recorded.get("extraArgs")), *self._only_in_manifest(recorded))
            if name in _OF_DATA and value != constants.ENCRYPTION_FILE
            if name not in dict(arguments(named.get("extraArgs")))
        ]
        volumes: list[Any] = []
        for path in (flag["value"] for flag in flags if flag["name"] == encryption.FLAG):
            mounts = [
                *control_plane.MOUNTS_OF_KUBEADM.split(),
                *(v["mountPath"] for v in named.get("extraVolumes") or ()),
            ]
            if not files.is_below(path, [*mounts, *(file.path for file in self.given.profile.files)]):
                former = [one for one in recorded.get("extraVolumes") or () if files.is_below(path, [one["mountPath"]])]
                volume = next(iter(former), {"hostPath": path, "mountPath": path, "readOnly": True})
                volumes.append({**volume, "name": "encryption-of-snapshot"})
        return {"apiServer": {"extraArgs": flags, "extraVolumes": volumes, "certSANs": recorded.get("certSANs")}}

    def _only_in_manifest(self, recorded: Mapping[str, Any]) -> list[tuple[str, str]]:
        """Kubernetes' own guide turns encryption on by a change of the manifest."""
        path = self.first.security.keyring.configuration
        path = self.first.etcd.restore.get("encryption") if path is None else path
        is_recorded = encryption.FLAG in dict(arguments(recorded.get("extraArgs")))
        return [(encryption.FLAG, path)] if path and not is_recorded else []

    @cached_property
    def wanted(self) -> Wanted:
        """The inventory with the settings that stay."""
        details, profile = self.given.details, self.given.profile
        cluster = control_plane.extended(details.applied["cluster_configuration"], self._kept)
        if self.first.security.keyring.labels or self.source.labels or self._own_labels:
            profile = replace(
                profile, on={profile_parts.ENCRYPTION: "none", **profile.on}
            )  # only encryption.yml decrypts
        details = replace(details, applied={**details.applied, "cluster_configuration": cluster})
        return replace(self.given, details=details, profile=profile)

    @cached_property
    def _effective(self) -> Effective:
        return Effective(self.wanted, {})

    @cached_property
    def _cluster(self) -> Mapping[str, Any]:
        return self._effective.applied["cluster_configuration"]

    @property
    def _own_labels(self) -> list[str]:
        return [one for one in self.source.used_keys if keys.LABEL.fullmatch(one) and one != keys.IDENTITY]

    @property
    def encryption_file(self) -> str:
        return dict(arguments(find(self._cluster, "apiServer.extraArgs"))).get(encryption.FLAG, "")

    def keys_to_read(self) -> dict[str, Any]:
        """Empty if the API servers do not use the collection's keys."""
        found = {"provider": self.wanted.profile.on.get(profile_parts.ENCRYPTION), "used": [*self.source.used_keys]}
        return found if self._effective.encrypts else {}

    @cached_property
    def _unnamed(self) -> dict[str, Any]:
        details, recorded = self.given.details, self.source.configuration
        default = self.source.version and versions.image_repository(self.source.version)
        repository = recorded.get("imageRepository")
        found = {
            "clusterName": not details.name and recorded.get("clusterName"),
            "networking": not details.dns_domain and recorded.get("networking"),
            "imageRepository": not details.image_repository and repository != default and repository,
        }
        return {name: value for name, value in found.items() if value and name not in self._cluster}

    def images(self, etcd: Mapping[str, Any]) -> dict[str, Any]:
        """The fields of the ClusterConfiguration that choose images. ``etcd`` is ``cluster_etcd_local``."""
        local = etcd if self.given.external_etcd else find(self._cluster, "etcd.local") or {}
        repository = {**self._unnamed, **self._cluster}.get("imageRepository") or self.given.details.image_repository
        return {
            "kubernetesVersion": f"v{self.given.version}",
            "imageRepository": repository or None,
            "etcd": {"local": {name: local.get(name) for name in ("imageRepository", "imageTag")}},
        }

    def for_init(self) -> dict[str, Any]:
        """Options of ``kubeadm_init``. CoreDNS and kube-proxy stay as they are, unless their images change."""
        source, version, added = self.source, self.given.version, self._effective.additions
        of_profile = {name for part in profile_parts.VARIABLES for name in self.given.profile.part(part).kubelet}
        kubelet = {name: one for name, one in self._fields("Kubelet", source.kubelet).items() if name not in of_profile}
        repository = self.images({})["imageRepository"] or versions.image_repository(version)
        is_same = source.version == version and source.configuration.get("imageRepository") == repository
        is_same = is_same and (source.kube_proxy_image or f":v{version}").endswith(f":v{version}")
        has = {"addon/coredns": source.has_dns, "addon/kube-proxy": source.kube_proxy_image is not None}
        named = self._effective.applied["cluster_kube_proxy_configuration"]
        return {
            "additions": {
                **control_plane.extended(added, self._kept),
                "cluster": self._unnamed,
                "kubelet": kubelet | added.get("kubelet", {}),
            },
            "kube_proxy": settings.combined(self._fields("KubeProxy", source.kube_proxy), named),
            "skip_phases": sorted(
                self.given.skip_phases | {one for one, exists in has.items() if is_same or not exists}
            ),
        }

    def managed_addons(self) -> list[str]:
        """The sections of the ClusterConfiguration whose add-ons upgrades have to go on replacing."""
        has = {
            ("dns", "coredns"): self.source.has_dns,
            ("proxy", "kube-proxy"): self.source.kube_proxy_image is not None,
        }
        return [section for (section, name), exists in has.items() if exists and not self.given.skips(f"addon/{name}")]

    def _fields(self, kind: str, text: str) -> dict[str, Any]:
        """As with site.yml, fields that the inventory does not name stay. Running nodes have them, too."""
        return {
            name: value
            for name, value in _without_defaults(loaded(text)).items()
            if name not in _NOT_KEPT
            and not kubeadm_check.check(f"{kind}Configuration", {name: value}, self.given.version)
        }

    def refusals(self, key_names: Collection[str]) -> Iterator[Problem]:
        """``key_names`` are those in the EncryptionConfiguration of the first control plane."""
        wanted, source = self.given, self.source
        if source.version and not source.version.minor <= wanted.version.minor <= source.version.minor + 1:
            expected = f"1.{source.version.minor} or 1.{source.version.minor + 1}, for data of {source.version}"
            action = f"Set it to {source.version}, and restore. " + (
                "Then run upgrade.yml." if wanted.version > source.version else "A rollback needs an earlier snapshot."
            )
            yield Problem(
                CLUSTER, "cluster_kubernetes_version", str(wanted.version), expected, action, "SnapshotVersion"
            )
        if not source.prefix and not source.nodes:
            yield Problem(
                CLUSTER, source.title, "no objects of Kubernetes", "a cluster", "Use another snapshot.", "EtcdDataLost"
            )
        networks = {constants.POD_SUBNET: wanted.pods, constants.SERVICE_SUBNET: wanted.services}
        fixed = subnets.check_fixed(networks, cluster_facts.cluster_subnets(source.cluster))
        fixed += settings.fixed(wanted.details.dns_domain, {"cluster": source.cluster} if source.configuration else {})
        fixed += pod_network.check_record(wanted.network, (), {"network": source.network})[0]
        yield from (replace(one, expected=one.expected.replace("the running cluster", source.title)) for one in fixed)
        prefix = dict(arguments(find(self._cluster, "apiServer.extraArgs"))).get("etcd-prefix", "/registry")
        if source.prefix and prefix.strip("/") != source.prefix.strip("/"):
            action = "Set it in apiServer.extraArgs of cluster_configuration."
            yield Problem(CLUSTER, "kube-apiserver --etcd-prefix", prefix, source.prefix, action, "FixedSetting")
        yield from self._lost_keys(key_names)

    def _lost_keys(self, key_names: Collection[str]) -> Iterator[Problem]:
        ring, lost = self.first.security.keyring, {*self.source.used_keys} - {keys.IDENTITY}
        action = f"Give the API server an EncryptionConfiguration with them: set --{encryption.FLAG} in the inventory."
        if self._effective.encrypts:
            lost -= {*ring.labels, *ring.retired, *self.source.labels}
            action = f"Use a snapshot of snapshot.yml, or copy {constants.ENCRYPTION_FOLDER} from a control plane."
            yield from [keys.changed_by_hand(self.first.node_name, ring.damaged)] if ring.damaged else []
        elif self.encryption_file:
            listed = [file.content for file in self.given.profile.files if file.path == self.encryption_file]
            names = KEY_NAME.findall(listed[0]) if listed else key_names or self.source.key_names
            lost = {label for label in lost if names and label.partition(":")[2] not in names}
            action = f"Add them to {self.encryption_file}. open_snapshot.yml shows the file of the snapshot."
        if lost:
            expected = f"{some(sorted(lost))}, for the Secrets in {self.source.title}"
            yield Problem(CLUSTER, "encryption keys", "none", expected, action, "EncryptionKeyLost")

    def differences(self) -> Iterator[str]:
        """Each with the value of the source, and that of the restored cluster."""
        source, wanted = self.source, self.given
        topology = "external" if wanted.external_etcd else "stacked"
        for subject, before, after in (
            ("Kubernetes", source.version, wanted.version),
            ("endpoint", published_endpoint.recorded(source.cluster), wanted.endpoint),
            ("etcd", cluster_facts.cluster_etcd(source.cluster).get("topology"), topology),
        ):
            yield from [f"{subject}: {before} → {after}"] if before and before != after else []
        old, new = _flags(source.configuration), _flags(self._cluster)
        for name in sorted(old.keys() | new.keys()) if source.configuration else ():
            if old.get(name) != new.get(name):
                yield f"{name}: {old.get(name, control_plane.NONE)} → {new.get(name, control_plane.NONE)}"
        for kind, text in (("kubelet", source.kubelet), ("kube_proxy", source.kube_proxy)):
            named = self._effective.applied[f"cluster_{kind}_configuration"]
            for one in settings.changes(loaded(text), named, f"{kind.replace('_', '-')} ") if text else ():
                yield f"{one.setting}: {one.found} → {one.wanted}"

    def undone(self, looks: Looks) -> Iterator[Problem]:
        """What only the present manifests have. kubeadm writes them again from the inventory."""
        named = _flags(self._cluster).keys()
        of_profile = {
            f"{pod} --{flag}"
            for part in profile_parts.VARIABLES
            for pod, flags in self.given.profile.part(part).flags.items()
            for flag in flags
        }
        action = "The restore drops them. To keep one, add it to cluster_configuration first."
        for host, look in sorted(looks.items()):
            if look.control_plane:
                found = control_plane.added_by_hand(self._cluster, look.control_plane)
                found += control_plane.etcd_by_hand(self._cluster, look.etcd.flags, look.etcd.folder, look.etcd.patched)
                own = {path for paths in look.security.volumes.values() for path in paths.values()}
                mounts = control_plane.mounts_by_hand(self._cluster, look.control_plane)
                found += [one for one in mounts if one.setting.split()[-1] not in own]
                if names := sorted({one.setting for one in found} - named - of_profile):
                    yield Problem(
                        host, "static pods", ", ".join(names), "only settings of the inventory", action, "ChangedByHand"
                    )


def _flags(cluster: Mapping[str, Any]) -> dict[str, str]:
    pairs = ((pod, *text.partition("=")[::2]) for pod, texts in settings.new_flags(cluster).items() for text in texts)
    return {f"{pod} --{name}": value for pod, name, value in pairs}


def _without_defaults(document: Mapping[str, Any]) -> dict[str, Any]:
    """kubeadm writes an empty value for each field that is not set."""
    found = {name: _without_defaults(one) if isinstance(one, Mapping) else one for name, one in document.items()}
    return {name: one for name, one in found.items() if one not in (None, "", "0s", {}, [])}
