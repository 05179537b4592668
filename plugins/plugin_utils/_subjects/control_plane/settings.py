# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changed settings of a running cluster: what differs from the inventory, and what the run does about it.

Only settings that the inventory names or takes back are compared. All others stay as the cluster has them.
"""

from __future__ import annotations

import copy
import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ETCD_DATA_DIR
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import (
    ETCD_FOLDER,
    FIXED_FOR_ETCD,
    NONE,
    SECTIONS,
    Difference,
    added_by_hand,
    differences,
    etcd_by_hand,
    etcd_differences,
    missing_names,
    mounts_by_hand,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.patches import COREDNS, KUBELET
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES, arguments, find, show

from ..._input.documents import ManifestLoader
from ..._state.observation import Observation
from . import audit_policy, kubelet_defaults, kubelet_patches
from .additions import Additions

Document = dict[str, Any]

KUBEADM_CONFIG, KUBELET_CONFIG, KUBE_PROXY = "kubeadm-config", "kubelet-config", "kube-proxy"
PLACES = {**SECTIONS, "etcd": "etcd.local"}
"""Where a ClusterConfiguration has the settings of each static pod."""
# APIs in which extraArgs is a mapping and not a list.
_OLD_APIS = ("kubeadm.k8s.io/v1beta2", "kubeadm.k8s.io/v1beta3")
# kubeadm does not write these fields if they are false or 0 (fields with omitempty, and without a pointer).
_OMITTED = frozenset(
    (
        *("readOnly", "disabled", "useHyperKubeImage", "sanitization", "splitStream", "windowsRunAsService"),
        *("serverTLSBootstrap", "enableContentionProfiling", "runOnce", "nodeLeaseDurationSeconds"),
        *("protectKernelDefaults", "kernelMemcgNotification", "port", "readOnlyPort", "registryBurst", "eventBurst"),
        *("maxPods", "podsPerCore", "maxOpenFiles", "kubeAPIBurst", "evictionMaxPodGracePeriod"),
    )
)
# kubeadm sets the first two itself on each node, whatever the configuration has (Default in its
# componentconfigs/kubelet.go, and instance-config.yaml or the flags of the kubelet). The third can have a password.
_NOT_APPLIED = ("rotateCertificates", "containerRuntimeEndpoint", "staticPodURLHeader")
_PART = re.compile(r"(\d+\.?\d*|\.\d+)(h|ms|m|s|us|\u00b5s|\u03bcs|ns)")
_NANOSECONDS = {"h": 3600e9, "m": 60e9, "s": 1e9, "ms": 1e6, "us": 1e3, "\u00b5s": 1e3, "\u03bcs": 1e3, "ns": 1.0}
# Without this flag, an API server cannot read encrypted Secrets.
_ENCRYPTION = "--encryption-provider-config"
_SUBNETS = ("--cluster-cidr", "--service-cluster-ip-range")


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
        """A ClusterConfiguration without them."""
        result = copy.deepcopy(dict(cluster))
        for pod, place in PLACES.items():
            section = find(result, place) or {}
            for kind, gone in (("extraArgs", self.flags.get(pod, ())), ("extraVolumes", self.volumes.get(pod, ()))):
                if isinstance(section.get(kind), Mapping):
                    section[kind] = {name: value for name, value in section[kind].items() if name not in gone}
                elif section.get(kind):
                    section[kind] = [one for one in section[kind] if one["name"] not in gone]
        return result

    def of_etcd(self, present: Mapping[str, str]) -> list[Difference]:
        names = sorted(present.keys() & {*self.flags.get("etcd", ())})
        return [Difference(f"etcd --{name}", present[name], NONE) for name in names]

    def differences(
        self, named: Mapping[str, Any], arguments: Mapping[str, list[str]], volumes: Mapping[str, Mapping[str, str]]
    ) -> Iterator[Difference]:
        """Those that a host or a configuration has, and the collection's volumes that it has for another content."""
        for pod, texts in arguments.items():
            for name, value in (text.partition("=")[::2] for text in texts):
                if name in self.flags.get(pod, ()):
                    yield Difference(f"{pod} --{name}", value, NONE)
            wanted = {one["mountPath"] for one in find(named, f"{SECTIONS[pod]}.extraVolumes") or ()}
            for name, path in volumes.get(pod, {}).items():
                if name in self.volumes.get(pod, ()):
                    found = ("another content", "that of the inventory") if path in wanted else ("mounted", NONE)
                    yield Difference(f"{pod} volume {path}", *found)


@dataclass
class Decision:
    """What a run changes.

    Attributes:
        differences: each with the hosts and ConfigMaps that have it.
        cluster: the new ClusterConfiguration, for the control planes.
        control_planes: hosts whose control plane pods or certificates change.
        members: hosts whose stacked etcd member changes.
        undone: by host, the changes by hand that kubeadm would undo in this run.
        kubelets: the new configuration of the kubelet, by host.
        kubelet_defaults: by host, the new content of the patch with its defaults.
        recorded: by host or ConfigMap, fields that the kubelets already have, and that are recorded for upgrades.
        kube_proxy: the new configuration of kube-proxy; empty if it does not change.
        objects: parts of ConfigMaps to apply in the cluster.
        refusals: errors. With an error, the run changes nothing.
    """

    differences: dict[Difference, list[str]] = field(default_factory=dict)
    cluster: Document = field(default_factory=dict)
    control_planes: list[str] = field(default_factory=list)
    members: list[str] = field(default_factory=list)
    undone: dict[str, list[Difference]] = field(default_factory=dict)
    kubelets: dict[str, str] = field(default_factory=dict)
    kubelet_defaults: dict[str, Document] = field(default_factory=dict)
    recorded: dict[str, list[str]] = field(default_factory=dict)
    kube_proxy: str = ""
    objects: list[Document] = field(default_factory=list)
    refusals: list[Problem] = field(default_factory=list)

    def add(self, place: str, found: Iterable[Difference]) -> bool:
        """Add the differences of one host or ConfigMap, and return whether it has any."""
        found = list(found)
        for one in found:
            self.differences.setdefault(one, []).append(place)
        return bool(found)

    def groups(self, host: str) -> list[str]:
        """The groups of the plays that change settings on this host, or through it in the cluster."""
        found = {
            "plan_control_plane_settings": bool(self.parts(host)),
            "plan_kubelet_settings": host in self.kubelets,
            "plan_cluster_settings": bool(self.objects or self.kube_proxy),
        }
        return [name for name, belongs in found.items() if belongs]

    def parts(self, host: str) -> list[str]:
        """The option of the module ``control_plane_settings``."""
        return [name for name, hosts in (("etcd", self.members), ("kubernetes", self.control_planes)) if host in hosts]

    def lines(self) -> list[str]:
        """Each difference, with the places that have it."""
        return [
            f"{one.setting}: {one.found} → {one.wanted} ({some(places)})" for one, places in self.differences.items()
        ]

    def text(self) -> str:
        """The lines of the printed plan; empty without differences."""
        lines = self.lines()
        parts = ["\n  ".join(["Settings to change, one host at a time:", *lines])] if lines else []
        for names, hosts in by_value({host: ", ".join(names) for host, names in self.recorded.items()}).items():
            parts.append(f"Settings of kubelets that stay, and that upgrades then keep: {names} ({some(hosts)})")
        return "\n".join(parts)


def decide(
    variables: Mapping[str, Any],
    version: versions.Version,
    recorded: Mapping[str, Any],
    nodes: Mapping[str, Observation],
    patches: Mapping[str, Mapping[str, Any]],
    etcd_endpoints: list[str],
    *,
    complete: bool = True,
    of_nodes: Mapping[str, Mapping[str, Any]] | None = None,
    removed: Removed | None = None,
    files: Mapping[str, str] | None = None,
    added: Additions | None = None,
    repairs: bool = False,
) -> Decision:
    """Compare the inventory with the cluster and its nodes.

    Args:
        variables: see ``Inventory.applied``.
        version: of Kubernetes.
        recorded: see ``cluster_facts.cluster_settings``.
        nodes: the existing nodes in this run, by host.
        patches: ``cluster_patches`` by host.
        etcd_endpoints: those of an external etcd that this run uses; otherwise empty.
        complete: the run has all control planes.
        of_nodes: ``cluster_node_kubelet_configuration`` by host.
        removed: see there.
        files: by path, the digests of the files that the inventory has for the control planes.
        added: see there.
        repairs: the run gives no kubelet a default that it lacks.
    """
    made, removed, added = Decision(), removed or Removed(), added or Additions()
    configuration, kubelet = variables["cluster_configuration"], variables["cluster_kubelet_configuration"]
    _control_planes(
        made, configuration, recorded, nodes, etcd_endpoints, removed, added, files or {}, complete=complete
    )
    made.refusals += _other_version(version, made.cluster) or rejected_flags(version, nodes.values())
    _kubelets(made, kubelet, version, recorded, nodes, patches, of_nodes or {}, removed, added, repairs=repairs)
    if complete:  # its pods restart on all nodes
        _kube_proxy(made, variables["cluster_kube_proxy_configuration"], recorded, removed.kube_proxy)
    return made


def _control_planes(
    made: Decision,
    configuration: Mapping[str, Any],
    recorded: Mapping[str, Any],
    nodes: Mapping[str, Observation],
    etcd_endpoints: list[str],
    removed: Removed,
    added: Additions,
    files: Mapping[str, str],
    *,
    complete: bool,
) -> None:
    before, named = load(recorded.get("cluster", "")), _sections(configuration)
    etcd = etcd_fields(configuration) if find(before, "etcd.local") else {}
    if not before or not (
        named or etcd or removed.patches or added.patches or any((*removed.flags.values(), *removed.volumes.values()))
    ):
        return
    after = with_sections(removed.applied(before), configuration)
    after = combined(after, {"etcd": _converted(before, etcd["etcd"])}) if etcd else after
    if etcd_endpoints and find(after, "etcd.external"):
        # An earlier step of this run may have changed them.
        after = combined(after, {"etcd": {"external": {"endpoints": etcd_endpoints}}})
    volumes = {
        pod: {one["name"]: one["mountPath"] for one in find(before, f"{section}.extraVolumes") or ()}
        for pod, section in SECTIONS.items()
    }
    found = [*differences(named, _as_host(before)), *removed.differences(named, flags(before), volumes)]
    # Such as environment variables, which the state of a host does not have.
    hidden = [] if found else changes(before, _converted(before, named))
    is_recorded = not found and not hidden
    # Otherwise the control planes outside of this run would not get the hidden changes in a later one.
    # The name only stands for a manifest.
    flags_before = {"name": "", **dict(arguments(find(before, "etcd.local.extraArgs")))}
    of_etcd = etcd_differences(etcd, flags_before, str(find(before, "etcd.local.dataDir") or ETCD_DATA_DIR), ())
    of_etcd += removed.of_etcd(flags_before)
    if complete and made.add(KUBEADM_CONFIG, found + hidden + of_etcd):
        made.objects.append(_config_map(KUBEADM_CONFIG, {"ClusterConfiguration": dump(after)}))
    for host, look in sorted(nodes.items()):
        own = differences(named, look.control_plane) if look.control_plane else []
        taken = [*removed.differences(named, look.control_plane.get("arguments", {}), look.security.volumes)]
        # A removed flag that kubeadm also writes itself is still in the manifest, with kubeadm's value.
        surplus = {one.setting for one in added_by_hand(after, look.control_plane)} if taken else set()
        own += [one for one in taken if " --" not in one.setting or one.setting in surplus]
        own += removed.patches_of(host, *SECTIONS, COREDNS).values()
        own += added.patches_of(host, look, *SECTIONS, COREDNS).values()
        if look.control_plane and not own:
            paths = (path for path, digest in files.items() if look.security.files.get(path) != digest)
            paths = (path for path in paths if not audit_policy.is_former(look, path))
            own += [Difference(f"file {path}", "changed or missing", "that of the inventory") for path in paths]
        if look.control_plane and (made.add(host, own + hidden) or not is_recorded):
            made.control_planes.append(host)
            made.undone[host] = [one for one in added_by_hand(after, look.control_plane) if one not in own]
            unrecorded = mounts_by_hand(before, look.control_plane)  # the inventory may remove the others
            made.undone[host] += [one for one in mounts_by_hand(after, look.control_plane) if one in unrecorded]
            made.undone[host] = [one for one in made.undone[host] if one.setting not in {x.setting for x in taken}]
            made.refusals += lost_encryption(host, made.undone[host]) + _other_subnets(own)
        member = (look.etcd.flags, look.etcd.folder, look.etcd.patched)
        surplus = {one.setting for one in etcd_by_hand(after, *member)}
        dropped = [one for one in removed.of_etcd(look.etcd.flags) if one in of_etcd or one.setting in surplus]
        dropped += (removed.patches_of(host, "etcd") | added.patches_of(host, look, "etcd")).values()
        if made.add(host, wanted := etcd_differences(etcd, *member) + dropped):
            made.members.append(host)
            settled = {one.setting for one in wanted}
            made.undone[host] = [
                *made.undone.get(host, ()),
                *(one for one in etcd_by_hand(after, *member) if one.setting not in settled),
            ]
        made.add(host, made.undone.get(host, ()))
    made.cluster = after if made.control_planes or made.members else {}


def etcd_fields(configuration: Mapping[str, Any]) -> Document:
    """The part of ``cluster_configuration`` that a run applies to a running stacked etcd; empty if it has none."""
    given = arguments(find(configuration, "etcd.local.extraArgs"))
    local = {
        "extraArgs": {name: value for name, value in given if name not in FIXED_FOR_ETCD},
        "dataDir": find(configuration, "etcd.local.dataDir"),
    }
    return {"etcd": {"local": {name: value for name, value in local.items() if value}}} if any(local.values()) else {}


def by_hand(host: str, one: Difference, effect: str) -> Problem:
    """A setting of a manifest that ``kubeadm-config`` lacks. The effect says what would undo it."""
    pod, name = one.setting.split()[:2]
    kind, entries = ("volume", "extraVolumes") if name == "volume" else ("flag", "extraArgs")
    field = "etcd.local.dataDir" if one.setting == ETCD_FOLDER else f"{SECTIONS.get(pod, 'etcd.local')}.{entries}"
    action = f"{effect} To keep it, set it in {field} of cluster_configuration, and run site.yml."
    if pod in SECTIONS and one.wanted == NONE:
        found, expected = f"a {kind} that only the manifest has", f"the same {kind} in {KUBEADM_CONFIG}"
        return Problem(host, one.setting, found, expected, action, "ChangedByHand")
    return Problem(host, one.setting, one.found, f"{one.wanted}, as in {KUBEADM_CONFIG}", action, "ChangedByHand")


def flags(configuration: Mapping[str, Any]) -> dict[str, list[str]]:
    """The flags in ``cluster_configuration`` as ``name=value``, by pod."""
    return {
        pod: ["=".join(pair) for pair in arguments(find(configuration, f"{section}.extraArgs"))]
        for pod, section in SECTIONS.items()
    }


def new_flags(configuration: Mapping[str, Any]) -> dict[str, list[str]]:
    """``flags``, with those for a running stacked etcd if there are any."""
    of_etcd = ["=".join(pair) for pair in arguments(find(etcd_fields(configuration), "etcd.local.extraArgs"))]
    return {**flags(configuration), **({"etcd": of_etcd} if of_etcd else {})}


def rejected_flags(version: versions.Version, looks: Iterable[Observation]) -> list[Problem]:
    """Flags that the running programs do not accept."""
    errors = {error for look in looks for error in look.control_plane.get("rejected", {}).items()}
    return [
        Problem(
            host=CLUSTER,
            subject=f"cluster_configuration: {SECTIONS.get(pod, 'etcd.local')}.extraArgs",
            found=error,
            expected=f"flags and values of {pod} {version}"
            if pod in SECTIONS
            else "flags and values of the running etcd",
            action="Correct it. The pod would not start.",
            code="UnsupportedSetting",
        )
        for pod, error in sorted(errors)
    ]


def _other_version(version: versions.Version, cluster: Mapping[str, Any]) -> list[Problem]:
    """Refuse to write manifests for another version, such as after an interrupted upgrade."""
    found = versions.find(cluster.get("kubernetesVersion"))
    if found in (None, version):
        return []
    expected = f"v{found}, as in {KUBEADM_CONFIG}"
    action = "Finish the upgrade with upgrade.yml first, and change the settings afterwards."
    return [Problem(CLUSTER, "cluster_kubernetes_version", f"v{version}", expected, action, "FixedSetting")]


def _other_subnets(found: Iterable[Difference]) -> list[Problem]:
    """Refuse flags that change the subnet of pods or of services."""
    action = "Remove it from extraArgs. Pods and services have addresses from the present subnet."
    return [
        Problem(CLUSTER, one.setting, one.wanted, f"{one.found}, as in the running cluster", action, "FixedSetting")
        for one in found
        if one.setting.endswith(_SUBNETS) and one.found != NONE
    ]


def lost_encryption(host: str, removed: Iterable[Difference]) -> list[Problem]:
    """Refuse to remove the flag for encrypted Secrets."""
    return [
        Problem(
            host=host,
            subject=one.setting,
            found="a flag that only the manifest has",
            expected="the same flag in cluster_configuration",
            action="Add it to apiServer.extraArgs, and its folder to apiServer.extraVolumes. kubeadm writes the whole "
            "manifest again, and without this flag, the API server cannot read encrypted Secrets.",
            code="ChangedByHand",
        )
        for one in removed
        if one.setting.endswith(_ENCRYPTION) and one.wanted in (NONE, "")
    ]


def with_sections(recorded: Mapping[str, Any], configuration: Mapping[str, Any]) -> Document:
    """Return the cluster's ClusterConfiguration with the inventory's settings for the pods of Kubernetes."""
    return combined(recorded, _converted(recorded, _sections(configuration)))


def _sections(configuration: Mapping[str, Any]) -> Document:
    """The fields of ClusterConfiguration that a run changes in a running cluster. Empty lists name no settings."""
    sections = {
        name: {field: value for field, value in (configuration.get(name) or {}).items() if value}
        for name in SECTIONS.values()
    }
    return {name: fields for name, fields in sections.items() if fields}


def _converted(before: Mapping[str, Any], named: Mapping[str, Any]) -> Document:
    """The named fields in the form of the cluster's configuration, with all its names for the certificate."""
    converted = {}
    for section, fields in named.items():
        converted[section] = fields = dict(fields)
        if fields.get("extraArgs"):
            pairs = arguments(fields["extraArgs"])
            is_old = before["apiVersion"] in _OLD_APIS
            fields["extraArgs"] = dict(pairs) if is_old else [{"name": name, "value": value} for name, value in pairs]
        if fields.get("certSANs"):
            names = find(before, "apiServer.certSANs") or []
            fields["certSANs"] = [*names, *missing_names(named, names)]
    return converted


def _as_host(configuration: Mapping[str, Any]) -> Document:
    """The flags, volumes and names of a ClusterConfiguration in the form of ``facts.control_plane``."""
    return {
        "arguments": flags(configuration),
        "mounts": {
            pod: [volume["mountPath"] for volume in find(configuration, f"{section}.extraVolumes") or ()]
            for pod, section in SECTIONS.items()
        },
        "names": find(configuration, "apiServer.certSANs") or [],
        "patched": {},
    }


def _kubelets(
    made: Decision,
    named: Mapping[str, Any],
    version: versions.Version,
    recorded: Mapping[str, Any],
    nodes: Mapping[str, Observation],
    patches: Mapping[str, Mapping[str, Any]],
    of_nodes: Mapping[str, Mapping[str, Any]],
    removed: Removed,
    added: Additions,
    *,
    repairs: bool,
) -> None:
    if not recorded:
        return
    before = load(recorded.get("kubelet", ""))
    named = {name: value for name, value in named.items() if name not in _NOT_APPLIED}
    rest, gone = _without(before, removed.kubelet, "kubelet ")
    shared = combined(rest, named)
    new = changes(before, named, "kubelet ")
    texts = ((look.kubelet.get("configuration", ""), of_nodes.get(host, {})) for host, look in nodes.items())
    lacking = (damage(text) or changes(load(text), combined(named, own)) for text, own in texts)
    if before and new and nodes and not gone and not any(lacking):
        made.recorded[KUBELET_CONFIG] = [name for name, value in named.items() if changes(before, {name: value})]
    if KUBELET_CONFIG in made.recorded or (before and made.add(KUBELET_CONFIG, new + gone)):
        made.objects.append(_config_map(versions.kubelet_config_map(version), {"kubelet": dump(shared)}))
    for host, look in sorted(nodes.items()):
        text, own, kept = look.kubelet.get("configuration", ""), of_nodes.get(host, {}), look.kubelet.get("patch", "")
        new_files, former_defaults = added.patches_of(host, look, KUBELET), kubelet_defaults.recorded(look)
        files = removed.patches_of(host, KUBELET) | new_files
        new_flags = [Difference(f"kubelet --{name}", "set", NONE) for name in removed.kubelet_flags.get(host, ())]
        new_flags += added.differences.get(host, ())
        if not text or damage(text):
            made.refusals += _unreadable(host, [*new_files.values(), *added.differences.get(host, ())])
            continue
        if not (named or own or kept or removed.kubelet or files or new_flags) and former_defaults is None:
            continue
        present, former = load(text), json.loads(kept or "{}")
        # A patch of kubeadm has precedence on its host.
        patched = kubelet_patches.fields(patches.get(host, {}))
        # A field that the node no longer has for itself gets the value of all nodes again.
        reverted = {name for file in files for name in look.patch_files.get(file, {}).get("sets", ())}
        reverted |= kubelet_patches.fields({name: patches[host][name] for name in new_files})
        # A patch can set one entry of a mapping, and the inventory another one.
        reverted |= {
            name for name in patched if isinstance(shared.get(name), Mapping) and shared[name] != before.get(name)
        }
        reverted = reverted - {*_NOT_APPLIED} | {*former}
        try:
            inherited = kubelet_patches.applied(shared, patches[host]) if reverted & patched else shared
        except kubelet_patches.DoesNotApply as error:
            made.refusals.append(_failing_patch(host, *error.args))
            continue
        after = kubelet_defaults.without_recorded(present, look)
        after = {name: value for name, value in after.items() if name not in reverted}
        after |= {name: inherited[name] for name in sorted(reverted) if name in inherited}
        # No pod would start after a restart with a driver that somebody has changed only in this file.
        running_driver = look.kubelet.get("driver")
        if running_driver and running_driver == shared.get("cgroupDriver") and "cgroupDriver" not in patched:
            after["cgroupDriver"] = running_driver
        unpatched = [name for name in removed.kubelet if name.partition(".")[0] not in patched]
        after = _without(after, unpatched, "kubelet ")[0]
        after = combined(combined(after, {name: value for name, value in named.items() if name not in patched}), own)
        if former_defaults is not None:
            of_user = {*named, *own, *patched, *kubelet_defaults.patched_fields(look, files)}
            flags = kubelet_defaults.flags_of(look, removed.kubelet_flags.get(host, ()))
            flags |= dict(added.kubelet_flags.get(host, ()))
            defaults = kubelet_defaults.of_running_node(look, kubelet_defaults.Own(after, of_user, flags), present)
            defaults = kubelet_defaults.only_recorded(defaults, look) if repairs else defaults
            after, reverted = combined(after, defaults), reverted | {*former_defaults}
            if defaults != former_defaults:
                made.kubelet_defaults[host], made.kubelets[host] = defaults, text
        found = changes(present, after, "kubelet ")
        dropped = (one for one in kubelet_changes(after, present, sorted(reverted)) if one.found == NONE)
        found += [Difference(f"kubelet {one.setting}", one.wanted, NONE) for one in dropped]
        of_node = {one.setting for one in (*found, *_without(own, unpatched, "kubelet ")[1])}
        of_cluster = _without(kubelet_defaults.without_recorded(present, look), unpatched, "kubelet ")[1]
        found += [one for one in of_cluster if one.setting not in of_node]
        wanted = dump(after) if found else text
        found = [*files.values(), *found, *new_flags]
        if former != own and not found and former.keys() <= own.keys():
            made.recorded[host], made.kubelets[host] = [name for name in own if former.get(name) != own[name]], text
        elif former != own and not found:
            found.append(Difference("kubelet settings that upgrades keep", _brief([*former]), _brief([*own])))
        if host in made.kubelet_defaults and not found:
            found.append(Difference("kubelet defaults", show(former_defaults), show(made.kubelet_defaults[host])))
        if look.kubelet.get("restarts"):
            found.append(Difference("kubelet", "started before its configuration changed", "a restart"))
        if made.add(host, found):
            made.kubelets[host] = wanted


def _without(document: Mapping[str, Any], names: Collection[str], prefix: str) -> tuple[Document, list[Difference]]:
    """The configuration without these fields, and those of them that it had. The prefix is for their names."""
    rest, gone = dict(document), []
    for key, value in document.items():
        inner = [name.removeprefix(f"{key}.") for name in names if name.startswith(f"{key}.")]
        if key in names and value not in (None, "", "0s"):
            gone.append(Difference(f"{prefix}{key}", _brief(rest.pop(key)), NONE))
        elif inner and isinstance(value, Mapping):
            rest[key], gone_inside = _without(value, inner, f"{prefix}{key}.")
            gone += gone_inside
            if gone_inside and not rest[key]:
                del rest[key]  # an empty evictionHard would turn the default thresholds off
    return rest, gone


def kubelet_changes(found: Mapping[str, Any], other: Mapping[str, Any], names: Iterable[str]) -> list[Difference]:
    """Like ``changes`` for these fields of another configuration, without the empty values that kubeadm writes."""
    fields = {name: other[name] for name in names if name in other}
    return [one for one in changes(found, fields) if one.wanted not in ("0", "0s", "''", NONE)]


def _unreadable(host: str, wanted: Iterable[Difference]) -> list[Problem]:
    """Refuse to change a kubelet whose configuration the run does not see."""
    found = "a configuration that is missing, is damaged, or has staticPodURLHeader"
    action = "Correct it, or make the change by hand. A header can have a password, so no run reads such a file."
    return [Problem(host, one.setting, found, "one that the run can read", action, "FixedSetting") for one in wanted]


def _failing_patch(host: str, name: str, path: str) -> Problem:
    found, action = f"an operation on {path} that fails", "Correct it. kubeadm would fail with it, too."
    return Problem(
        host, f"cluster_patches[{name}]", found, f"one that fits {KUBELET_CONFIG}", action, "InvalidVariable"
    )


def _kube_proxy(
    made: Decision, named: Mapping[str, Any], recorded: Mapping[str, Any], removed: Collection[str]
) -> None:
    before = load(recorded.get("kube_proxy", ""))
    if not before or not (named or removed):
        return
    rest, gone = _without(before, removed, "kube-proxy ")
    found = changes(before, named, "kube-proxy ") + gone
    if recorded["restarts"]:
        found.append(Difference("kube-proxy", "started before its configuration changed", "a restart"))
    if made.add(KUBE_PROXY, found):
        made.kube_proxy = dump(combined(rest, named))


def _config_map(name: str, data: Mapping[str, str]) -> Document:
    metadata = {"name": name, "namespace": "kube-system"}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}


def fixed(dns_domain: str | None, recorded: Mapping[str, Any]) -> list[Problem]:
    """Refuse another DNS domain than that of the running cluster, if the inventory names one."""
    found = find(load(recorded.get("cluster", "")), "networking.dnsDomain")
    if not dns_domain or not found or dns_domain == found:
        return []
    action = f"Set it to {found}. All pods have it in their resolv.conf, and certificates contain it."
    expected = f"{found}, as in the running cluster"
    return [Problem(CLUSTER, "cluster_dns_domain", dns_domain, expected, action, "FixedSetting")]


def unapplied(configuration: Mapping[str, Any], recorded: Mapping[str, Any]) -> list[Problem]:
    """Warn of other fields of ClusterConfiguration that the running cluster has with another value."""
    before = load(recorded.get("cluster", ""))
    if not before:
        return []
    others = {name: value for name, value in configuration.items() if name not in SECTIONS.values()}
    etcd = {name: value for name, value in (find(others, "etcd.local") or {}).items() if name != "dataDir"}
    if find(others, "etcd.local"):
        fixed_flags = {name: value for name, value in arguments(etcd.get("extraArgs")) if name in FIXED_FOR_ETCD}
        etcd["extraArgs"] = fixed_flags or None
        others["etcd"] = _converted(before, {"local": etcd})
    return [
        Problem(
            host=CLUSTER,
            subject=f"cluster_configuration: {one.setting}",
            found=one.wanted,
            expected=f"{one.found}, as in the running cluster",
            action="The cluster keeps its value, because no run changes this field after the installation.",
            code="FixedSetting",
        )
        for one in changes(before, others)
    ]


def changes(found: Mapping[str, Any], named: Mapping[str, Any], path: str = "") -> list[Difference]:
    """The named fields that have another value."""
    return [Difference(f"{path}{name}", _brief(old), _brief(new)) for name, old, new in _changes(found, named)]


def _changes(found: Mapping[str, Any], named: Mapping[str, Any], path: str = "") -> Iterator[tuple[str, Any, Any]]:
    for name, value in named.items():
        old = found.get(name)
        if isinstance(value, Mapping):
            yield from _changes(old or {}, value, f"{path}{name}.")
        elif not _is_same(name, old, value):
            yield f"{path}{name}", old, value


def combined(found: Mapping[str, Any], named: Mapping[str, Any]) -> Document:
    """The found configuration with the named values."""
    result = dict(found)
    for name, value in named.items():
        old = found.get(name)
        if isinstance(value, Mapping):
            result[name] = combined(old or {}, value)
        elif not _is_same(name, old, value):
            result[name] = [*_others(old, value), *value] if _have_names(value) else value
    return result


def _is_same(name: str, found: Any, wanted: Any) -> bool:
    if wanted is None or (found is None and _is_omitted(name, wanted)):
        return True
    if isinstance(wanted, Mapping):
        return not list(_changes(found or {}, wanted))
    if _have_names(wanted):
        others = _others(found, wanted)
        found, wanted = _sorted(entry for entry in found or () if entry not in others), _sorted(wanted)
    if isinstance(wanted, list) and isinstance(found, list):
        return len(found) == len(wanted) and all(_is_same(name, old, new) for old, new in zip(found, wanted))
    return bool(found == wanted) or (_duration(found) is not None and _duration(found) == _duration(wanted))


def _is_omitted(name: str, value: Any) -> bool:
    """Whether kubeadm leaves this value out. It keeps an empty ``resolvConf``, which has a meaning."""
    return (value in ("", []) and name != "resolvConf") or (not value and name in _OMITTED)


def _have_names(value: Any) -> bool:
    """Whether it is a list of arguments, volumes or variables, which have names."""
    return isinstance(value, list) and bool(value) and all(isinstance(one, Mapping) and "name" in one for one in value)


def _others(found: Any, wanted: Iterable[Mapping[str, Any]]) -> list[Any]:
    names = {entry["name"] for entry in wanted}
    return [entry for entry in found or () if entry["name"] not in names]


def _sorted(entries: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    return sorted(entries, key=lambda entry: str(entry["name"]))


def _duration(value: Any) -> int | None:
    """A duration of Go in nanoseconds. kubeadm writes 5m as 5m0s."""
    if not TYPES["duration"].accepts(value):
        return None
    total = round(sum(float(number) * _NANOSECONDS[unit] for number, unit in _PART.findall(value)))
    return -total if value.startswith("-") else total


def _brief(value: Any) -> str:
    if value is None:
        return NONE
    if isinstance(value, list) and not any(isinstance(one, (Mapping, list)) for one in value):
        return ", ".join(map(str, value)) or NONE
    return str(value) if isinstance(value, str) and value else show(value)


@lru_cache(maxsize=64)  # most nodes have the same configuration
def load(text: str) -> Document:
    """A configuration in YAML; empty if the text is."""
    found = yaml.load(text, Loader=ManifestLoader) or {}
    if not isinstance(found, dict):
        raise yaml.YAMLError("no mapping")
    return found


@lru_cache  # most nodes have the same text
def damage(text: str) -> str:
    """Why ``load`` fails; empty if it does not."""
    try:
        load(text)
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        return f"an error near line {mark.line + 1}" if mark else "another text"
    return ""


class _Dumper(yaml.SafeDumper):
    """Writes YAML as kubeadm does, one field a line."""


def _text(dumper: yaml.SafeDumper, text: str) -> yaml.Node:
    # Go reads more texts as numbers or booleans than PyYAML does, such as 1e3 and y.
    quoted = re.fullmatch(r"[-+]?[\d_]*\.?[\d_]*([eE][-+]?\d+)?|[yYnN]", text)
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style='"' if quoted else None)


_Dumper.add_representer(str, _text)


def dump(document: Mapping[str, Any]) -> str:
    """A configuration as YAML."""
    plain = json.loads(json.dumps(document))  # without the types with which Ansible marks variables
    return yaml.dump(plain, Dumper=_Dumper, width=float("inf"), allow_unicode=True)
