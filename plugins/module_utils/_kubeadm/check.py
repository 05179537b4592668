# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check configurations for kubeadm, the kubelet and kube-proxy, and report all problems at once."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from .._common import versions
from .._common.problems import CLUSTER, Problem
from .._pki import files as pki
from . import fields as config_fields
from . import retired
from . import values as config_values
from .values import show

SEPARATE_GATEWAY = "listen-client-http-urls"
"""With this flag, etcd's client port serves only gRPC. All modules use the JSON gateway on that port."""

# Required fields by object.
_REQUIRED = {
    "BootstrapTokenDiscovery": ("apiServerEndpoint",),
    "EnvVar": ("name",),
    "ExternalEtcd": ("endpoints",),
    "FileDiscovery": ("kubeConfigPath",),
    "HostPathMount": ("name", "hostPath", "mountPath"),
    "Patches": ("directory",),
    "Taint": ("key", "effect"),
}
# Pairs of fields that exclude each other.
_EXCLUSIVE = {
    "Discovery": ("bootstrapToken", "file"),
    "EnvVar": ("value", "valueFrom"),
    "Etcd": ("local", "external"),
}
# Fields of older APIs, and the same fields in the newest one.
_MOVED = {
    ("APIServer", "timeoutForControlPlane"): "timeouts.controlPlaneComponentHealthCheck of InitConfiguration",
    ("Discovery", "timeout"): "timeouts.discovery",
}
# kubeadm's own feature gates that do not exist in all versions, with their first and last minor (kubeadm's features.go
# and the release notes). kubeadm fails on an unknown feature gate.
_FEATURE_GATES = {
    "ControlPlaneKubeletLocalMode": (31, 35),
    "EtcdLearnerMode": (27, 32),
    "IPv6DualStack": (versions.OLDEST_MINOR, 23),
    "NodeLocalCRISocket": (32, 36),
    "PublicKeysECDSA": (versions.OLDEST_MINOR, 36),
    "RootlessControlPlane": (22, versions.NEWEST_MINOR),
    "UnversionedKubeletConfigMap": (22, 25),
    "UpgradeAddonsBeforeControlPlane": (28, 30),
    "WaitForAllControlPlaneComponents": (30, 34),
}
# By minor of kubeadm, the oldest etcd that works with the flags and probes of its static pod (kubernetes#135701 and
# #124465).
_OLDEST_ETCD = {36: (3, 6, 0), 31: (3, 5, 11)}


def check(
    kind: str, body: Any, version: versions.Version | None, root: str | None = None, host: str = CLUSTER
) -> list[Problem]:
    """All problems of one configuration.

    Args:
        kind: such as ClusterConfiguration.
        body: the configuration, of any type.
        version: the Kubernetes version that reads it. If it is None, fields of all versions are valid.
        root: the start of the path in messages; by default the kind.
        host: the host of the problems.
    """
    walk = _Walk(kind, version, host)
    walk.object(kind, body, root or kind)
    return walk.problems


def removed_etcd_flags(flags: Iterable[str], image_tag: Any, version: versions.Version | None) -> list[str]:
    """The flags that the etcd of kubeadm's static pod does not have. etcd 3.7 removed all experimental ones."""
    release = _etcd_release(image_tag)
    if not image_tag and version and version.minor >= 37:
        release = (3, 7, 0)  # kubeadm's default
    return sorted(flag for flag in flags if flag.startswith("experimental-")) if release >= (3, 7) else []


def removed_etcd_flag(host: str, subject: str, flag: str) -> Problem:
    """The problem with a flag that ``removed_etcd_flags`` has found."""
    action = "Use the flag or feature gate that replaced it. etcd's upgrade guide for 3.7 lists them."
    return Problem(host, subject, f"the flag {flag}", "flags of etcd 3.7", action, "UnsupportedSetting")


def needed_etcd(image_tag: Any, kubeadm_minor: int) -> str:
    """Return the oldest etcd that works with this kubeadm if the tag names an older one, or else an empty text."""
    release = _etcd_release(image_tag)
    oldest = next((needed for minor, needed in _OLDEST_ETCD.items() if kubeadm_minor >= minor), ())
    return ".".join(map(str, oldest)) if release and release < oldest else ""


def _etcd_release(image_tag: Any) -> tuple[int, ...]:
    """The release in a tag such as ``3.6.8-0``, or empty."""
    match = re.match(r"v?(\d+)\.(\d+)\.(\d+)", image_tag, re.ASCII) if isinstance(image_tag, str) else None
    return tuple(map(int, match.groups())) if match else ()


class _Walk:
    """Walks through one configuration and collects its problems."""

    def __init__(self, kind: str, version: versions.Version | None, host: str) -> None:
        self.kind = kind
        self.version = version
        self.minor = version.minor if version else None
        self.host = host
        self.problems: list[Problem] = []

    def wrong(self, where: str, found: str, expected: str, action: str, code: str = "InvalidVariable") -> None:
        self.problems.append(Problem(self.host, where, found, expected, action, code))

    def object(self, name: str, value: Any, where: str) -> None:
        """Check an object of ``fields``."""
        if not isinstance(value, Mapping):
            self.wrong(where, show(value), "a mapping of fields", "Write the fields below it, or remove it.")
            return
        known = config_fields.fields(name)
        for key, inner in value.items():
            here = f"{where}.{key}"
            if name == self.kind and key in ("apiVersion", "kind"):
                self._identity(str(key), inner, here)
            elif key not in known:
                self._unknown(name, known, str(key), here)
            elif not known[key].is_of(self.minor):
                self._of_another_version(known[key], here)
            elif inner is not None:
                self.value(known[key].type, inner, here)
        for key in _REQUIRED.get(name, ()):
            if value.get(key) in (None, "", []):
                action = f"Set it, or remove {where}."
                self.wrong(f"{where}.{key}", show(value.get(key)), "a value", action, "MissingVariable")
        pair = _EXCLUSIVE.get(name, ())
        if pair and all(value.get(key) is not None for key in pair):
            found = f"{pair[0]} and {pair[1]}"
            self.wrong(where, found, "one of them", "Remove the other one.", "ConflictingVariables")
        rule = getattr(self, f"_rule_{name}", None)
        if rule:
            rule(value, where)

    def value(self, type_name: str, value: Any, where: str) -> None:
        """Check a value of this type."""
        if type_name in config_fields.TYPES:
            self.object(type_name, value, where)
        elif type_name == "arguments":
            self._arguments(value, where)
        elif type_name.startswith("list of "):
            if not isinstance(value, (list, tuple)):
                self.wrong(where, show(value), "a list", "Write a list, even for one item.")
                return
            for index, inner in enumerate(value):
                self.value(type_name[len("list of ") :], inner, f"{where}[{index}]")
        elif type_name.startswith("map of "):
            if not isinstance(value, Mapping):
                self.wrong(where, show(value), "a mapping of names to values", "Write each name with its value.")
                return
            for key, inner in value.items():
                if not isinstance(key, str):
                    self.wrong(where, f"the name {show(key)}", "text", "Put the name in quotes.")
                self.value(type_name[len("map of ") :], inner, f"{where}.{key}")
        elif type_name in config_values.CHOICES:
            self._choice(config_values.CHOICES[type_name], value, where)
        else:
            wanted = config_values.TYPES[type_name]
            if not wanted.accepts(value):
                hidden = wanted.secret and isinstance(value, (str, int, float))
                self.wrong(where, "another value" if hidden else show(value), wanted.expected, wanted.action)

    def _identity(self, key: str, value: Any, where: str) -> None:
        wanted = config_fields.KINDS[self.kind] if key == "apiVersion" else self.kind
        if value != wanted:
            self.wrong(where, show(value), wanted, "Remove it. The collection sets it.")

    def _unknown(self, name: str, known: Mapping[str, config_fields.Field], key: str, where: str) -> None:
        near = _nearest(key, known)
        if (name, key) in _MOVED:
            action = f"Use {_MOVED[name, key]}."
        elif near:
            action = f"Did you mean {near}?"
        else:
            elsewhere = sorted(_places(key), key=lambda place: (place[0] != self.kind, place))
            action = "Correct its name, or remove it."
            if elsewhere:
                kind, path = elsewhere[0]
                action = f"Did you mean {path}{'' if kind == self.kind else f' of {kind}'}?"
        self.wrong(where, "an unknown field", _field_names(name, known), action, "UnknownVariable")

    def _of_another_version(self, field: config_fields.Field, where: str) -> None:
        removed = self.minor is not None and self.minor > field.until
        found = f"a field up to 1.{field.until}" if removed else f"a field from 1.{field.since} on"
        action = "Remove it." if removed else "Remove it, or use a newer Kubernetes version."
        self.wrong(where, found, f"a field of Kubernetes {self.version}", action, "UnsupportedSetting")

    def _choice(self, choices: Mapping[str, tuple[int, int]], value: Any, where: str) -> None:
        words = [word for word, (since, until) in choices.items() if self._is_of(since, until)]
        if isinstance(value, str) and value in words:
            return
        expected, code = f"one of {', '.join(word for word in words if word)}", "InvalidVariable"
        if isinstance(value, str) and value in choices:
            expected, code = f"{expected} for Kubernetes {self.version}", "UnsupportedSetting"
        near = _nearest(value, words) if isinstance(value, str) else None
        self.wrong(where, show(value), expected, f"Did you mean {near}?" if near else "Choose one of them.", code)

    def _is_of(self, since: int, until: int) -> bool:
        return self.minor is None or since <= self.minor <= until

    def _arguments(self, value: Any, where: str) -> None:
        """Check the arguments of a component, which are a mapping, or a list of names and values."""
        if isinstance(value, Mapping):
            pairs = [(f"{where}.{name}", name, inner) for name, inner in value.items()]
        elif isinstance(value, (list, tuple)):
            pairs = []
            for index, item in enumerate(value):
                here = f"{where}[{index}]"
                if not isinstance(item, Mapping):
                    self.wrong(here, show(item), "a name and a value", "Write {name: …, value: …}.")
                    continue
                for key in item.keys() - {"name", "value"}:
                    self.wrong(f"{here}.{key}", "an unknown field", "name and value", "Remove it.", "UnknownVariable")
                if "name" not in item:
                    self.wrong(f"{here}.name", "nothing", "the argument's name", "Set it.", "MissingVariable")
                    continue
                pairs.append((f"{here}.value", item["name"], item.get("value")))
        else:
            expected = "a mapping, or a list of names and values"
            self.wrong(where, show(value), expected, "Write each argument with its value.")
            return
        for here, name, inner in pairs:
            if not isinstance(name, str) or not re.fullmatch(r"[^-\s=][^\s=]*", name):
                self.wrong(where, f"the argument {show(name)}", "a name without leading dashes", "Correct the name.")
            if not isinstance(inner, (str, int, float)):
                self.wrong(here, show(inner), "text, a number, true or false", "Write the value, or '' for no value.")
            if name == "feature-gates" and isinstance(inner, str):
                # Such as "A=true,kube:B=false".
                self._component_gates([gate.split("=")[0].split(":")[-1].strip() for gate in inner.split(",")], here)
        if self.version and versions.config_api(self.version) != "v1beta4":
            names = [name for _here, name, _inner in pairs if isinstance(name, str)]
            for name in sorted({name for name in names if names.count(name) > 1}):
                self.wrong(
                    where,
                    f"the argument {name} twice",
                    "each argument once before Kubernetes 1.31",
                    "Remove one of them.",
                )

    def _component_gates(self, names: Iterable[str], where: str) -> None:
        """Check feature gates of the API server, the kubelet and the other components."""
        for name in names:
            removed = retired.FEATURE_GATES.get(name)
            if removed and self.minor is not None and self.minor >= removed:
                found, expected = f"the feature gate {name}", f"feature gates of Kubernetes {self.version}"
                action = f"Remove it. Kubernetes 1.{removed} removed it, and no component starts with it."
                self.wrong(where, found, expected, action, "UnsupportedSetting")

    # Rules between the fields of one object, by its name.

    def _rule_LocalEtcd(self, etcd: Mapping[str, Any], where: str) -> None:
        tag = etcd.get("imageTag")
        if needed := needed_etcd(tag, self.minor or versions.OLDEST_MINOR):
            expected = f"{needed} or later for kubeadm {self.version}"
            action = "Remove it for kubeadm's default, or set a newer version."
            self.wrong(f"{where}.imageTag", show(tag), expected, action, "EtcdVersion")
        flags = [name for name, _value in config_values.arguments(etcd.get("extraArgs"))]
        for flag in removed_etcd_flags(flags, tag, self.version):
            self.problems.append(removed_etcd_flag(self.host, f"{where}.extraArgs", flag))
        if SEPARATE_GATEWAY in flags:
            found, expected = f"the flag {SEPARATE_GATEWAY}", "HTTP and gRPC on etcd's client port"
            action = "Remove it. With it, no run can reach etcd to check, save or repair it."
            self.wrong(f"{where}.extraArgs", found, expected, action, "UnsupportedSetting")

    def _rule_KubeletConfiguration(self, component: Mapping[str, Any], where: str) -> None:
        gates = component.get("featureGates")
        self._component_gates(map(str, gates) if isinstance(gates, Mapping) else (), f"{where}.featureGates")

    _rule_KubeProxyConfiguration = _rule_KubeletConfiguration

    def _rule_ExternalEtcd(self, etcd: Mapping[str, Any], where: str) -> None:
        files = [key for key in pki.ETCD_CLIENT_FIELDS if etcd.get(key)]
        if {"certFile", "keyFile"} & {*files} and len(files) < 3:
            found, expected = f"only {' and '.join(files)}", "caFile, certFile and keyFile"
            self.wrong(where, found, expected, "Set all three, or only caFile.", "MissingVariable")
        for key in ("endpoints", "httpEndpoints"):
            urls = etcd.get(key)
            for index, url in enumerate(urls if isinstance(urls, (list, tuple)) else ()):
                if files and isinstance(url, str) and url.startswith("http:"):
                    action = f"Use https, or remove {files[0]}."
                    self.wrong(f"{where}.{key}[{index}]", show(url), "https", action, "ConflictingVariables")

    def _rule_BootstrapToken(self, token: Mapping[str, Any], where: str) -> None:
        # SetDefaults_BootstrapToken and ValidateBootstrapTokens, in 1.20 as in newer ones.
        if token.get("expires") is not None:
            action = "Use ttl. kubeadm sets it for every token, and then rejects expires."
            self.wrong(f"{where}.expires", "a time", "no value", action, "ConflictingVariables")

    def _rule_APIServer(self, component: Mapping[str, Any], where: str) -> None:
        volumes = component.get("extraVolumes")
        names = [
            volume["name"]
            for volume in (volumes if isinstance(volumes, (list, tuple)) else ())
            if isinstance(volume, Mapping) and isinstance(volume.get("name"), str)
        ]
        for name in sorted({name for name in names if names.count(name) > 1}):
            self.wrong(f"{where}.extraVolumes", f"the name {name} twice", "a different name for each", "Rename one.")

    _rule_ControlPlaneComponent = _rule_APIServer

    def _rule_ClusterConfiguration(self, cluster: Mapping[str, Any], where: str) -> None:
        gates = cluster.get("featureGates")
        for name, value in gates.items() if isinstance(gates, Mapping) else ():
            here = f"{where}.featureGates.{name}"
            if name in _FEATURE_GATES and not self._is_of(*_FEATURE_GATES[name]):
                since, until = _FEATURE_GATES[name]
                found, expected = f"a gate of 1.{since} to 1.{until}", f"a gate of kubeadm {self.version}"
                self.wrong(here, found, expected, "Remove it. kubeadm fails with it.", "UnsupportedSetting")
            elif name == "EtcdLearnerMode" and value is False and self.minor in range(29, 33):
                self.wrong(here, "false", "true", "Remove it. Members join as learners to protect the quorum.")
            elif name not in _FEATURE_GATES and (near := _nearest(str(name), _FEATURE_GATES)):
                self.wrong(here, "an unknown gate", "a gate of kubeadm", f"Did you mean {near}?", "UnknownVariable")

    def _rule_NodeRegistrationOptions(self, node: Mapping[str, Any], where: str) -> None:
        for name, _value in config_values.arguments(node.get("kubeletExtraArgs")):
            removed = retired.KUBELET_FLAGS.get(name)
            if removed and self.minor is not None and self.minor >= removed:
                self.wrong(
                    f"{where}.kubeletExtraArgs",
                    f"the flag {name}",
                    f"flags of the kubelet {self.version}",
                    f"Remove it. Kubernetes 1.{removed} removed it, and the kubelet does not start with it.",
                    "UnsupportedSetting",
                )
        ignored = node.get("ignorePreflightErrors")
        if self.minor is not None and self.minor < 28 and isinstance(ignored, (list, tuple)) and "all" in ignored:
            action = "List the names of the checks. all works from Kubernetes 1.28 on."
            self.wrong(f"{where}.ignorePreflightErrors", "all", "names of checks", action, "UnsupportedSetting")


def _nearest(word: str, known: Collection[str]) -> str | None:
    """The known word that is most similar, or None."""
    by_lower_case = {name.lower(): name for name in sorted(known)}
    near = difflib.get_close_matches(word.lower(), by_lower_case, n=1, cutoff=0.7)
    return by_lower_case[near[0]] if near else None


def _field_names(name: str, known: Collection[str]) -> str:
    return f"one of {', '.join(sorted(known))}" if len(known) <= 8 else f"a field of {name}"


def _places(key: str) -> Iterator[tuple[str, str]]:
    """Kind and path of each field with this name."""

    def walk(name: str, path: str) -> Iterator[str]:
        for field, found in config_fields.fields(name).items():
            here = f"{path}.{field}" if path else field
            if field.lower() == key.lower():
                yield here
            inner = found.type.rsplit(" of ", 1)[-1]
            if inner in config_fields.TYPES:
                yield from walk(inner, here)

    for kind in config_fields.KINDS:
        for path in walk(kind, ""):
            yield kind, path
