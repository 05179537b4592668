# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which patches and flags of the kubelet a running node lacks, or has with another content than the inventory. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.patch_files import digest
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import kubelet_flags, patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import NONE, Difference
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover.secrecy import has_secret

from ..._input import setting_names
from ..._input.wanted import Details
from ..._state.observation import Observation
from . import kubelet_patches

Flags = list[tuple[str, str]]

_JOIN_AGAIN = "Set the present value for this host, or remove the node and let it join again."
# The kubelet would start with another value of these, but lose its pods or its identity, or ignore the value.
_FIXED_FLAGS = {
    "node-ip": "Set cluster_node_address instead.",
    "register-with-taints": "It works only when a node registers. Set cluster_node_taints instead.",
    "root-dir|cert-dir|config|.*kubeconfig|pod-manifest-path|cgroup-root|cgroups-per-qos": _JOIN_AGAIN,
    "cloud-provider|provider-id|container-runtime.*": _JOIN_AGAIN,
}
_SECRET_FIELD = "staticPodURLHeader"
_KUBE_PROXY = "kubeproxydaemonset"


@dataclass
class Additions:
    """What a run gives to nodes that have already joined.

    Attributes:
        patches: by host, the names of the new and changed patches.
        kubelet_flags: by host, the new and changed flags.
        differences: by host, the same flags as the plan names them.
        passed_over: by control plane, flags that it lacks, because they are in the variable that it does not read.
    """

    patches: dict[str, list[str]] = field(default_factory=dict)
    kubelet_flags: dict[str, Flags] = field(default_factory=dict)
    differences: dict[str, list[Difference]] = field(default_factory=dict)
    passed_over: dict[str, str] = field(default_factory=dict)
    errors: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)

    def patches_of(self, host: str, node: Observation, *targets: str) -> dict[str, Difference]:
        return {
            name: Difference(f"patch {name}", "another content" if name in node.patch_files else NONE, "applied")
            for name in self.patches.get(host, ())
            if name.startswith(targets)
        }

    def lines(self) -> Iterator[str]:
        for text, hosts in by_value(self.passed_over).items():
            yield f"Not for {some(hosts)}: {text}"


def as_patched(node: Observation, files: Mapping[str, Any]) -> Observation:
    """Return the node as if it had these patches. A flag or a folder that one of them keeps is no change by hand."""
    if not files or not node.control_plane:
        return node

    def kept(target: str, flags: Iterable[str], paths: Iterable[str]) -> list[str]:
        text = "".join(patches.text_of(content) for name, content in files.items() if name.startswith(target))
        words = {*re.findall(r"--[\w-]+|/[\w./-]+", text)}
        return [*(flag for flag in flags if f"--{flag}" in words), *(path for path in paths if path in words)]

    patched = {
        pod: [*names, *kept(pod, node.flags_of(pod), node.control_plane["mounts"].get(pod, ()))]
        for pod, names in node.control_plane.get("patched", {}).items()
    }
    etcd = replace(node.etcd, patched=(*node.etcd.patched, *kept("etcd", node.etcd.flags, [node.etcd.folder])))
    return replace(node, control_plane={**node.control_plane, "patched": patched}, etcd=etcd)


def decide(details: Details, nodes: Mapping[str, Observation]) -> Additions:
    """Compare the inventory with these nodes of the cluster."""
    additions = Additions()
    for host, node in sorted(nodes.items()):
        _add_patches(additions, host, node, details.patches.get(host, {}))
        _add_flags(additions, host, node, details)
        _name_unapplied_fields(additions, host, node, details)
    return additions


def _name_unapplied_fields(additions: Additions, host: str, node: Observation, details: Details) -> None:
    """Name the fields of the kubelet that no run gives to a running node."""
    named = {**details.applied["cluster_kubelet_configuration"], **details.kubelets.get(host, {})}

    def problem(field: str, found: str, action: str) -> Problem:
        return Problem(host, f"kubelet {field}", found, "a setting that takes effect", action, "FixedSetting")

    if named.get("rotateCertificates") is False:
        additions.warnings.append(problem("rotateCertificates", "false", "Remove it. kubeadm sets it to true."))
    if named.get("containerRuntimeEndpoint") not in (None, "", node.cri_socket):
        action = "Remove it. kubeadm sets it from cluster_cri_socket."
        additions.warnings.append(problem("containerRuntimeEndpoint", "another socket than the node's", action))
    if node.kubelet.get("configuration") and named.get(_SECRET_FIELD):
        action = "It can have a password, so no run writes it. Add it to the kubelets and to kubelet-config by hand."
        additions.errors.append(problem(_SECRET_FIELD, "a header that the kubelet lacks", action))
    elif node.kubelet.get("flags") and not node.kubelet.get("configuration") and named.keys() - {_SECRET_FIELD}:
        found, action = f"a file that is missing, or has {_SECRET_FIELD}", "No run reads or changes it. Do so by hand."
        additions.warnings.append(problem("configuration", found, action))


def _add_patches(additions: Additions, host: str, node: Observation, files: Mapping[str, Any]) -> None:
    for name, content in sorted(files.items()):
        if not _has_target(node, name):
            continue
        present, text = node.patch_files.get(name, {}), patches.text_of(content)
        if present.get("digest") == digest(name, text.encode()):
            continue
        subject = f"cluster_patches[{name}]"
        if name.startswith(_KUBE_PROXY):
            action = "kube-proxy keeps its settings. Change its DaemonSet by hand. Upgrades keep that change."
            additions.warnings.append(Problem(host, subject, "a new patch", "none", action, "FixedSetting"))
        elif _SECRET_FIELD in kubelet_patches.fields({name: content}):
            action = f"It can have a password, so no run reads it. {_JOIN_AGAIN}"
            additions.errors.append(Problem(host, subject, _SECRET_FIELD, "no change", action, "FixedSetting"))
        elif dropped := _dropped_essentials(name, present.get("sets", ()), text):
            action = "Data or running pods depend on it. Put it back, with the value that you want."
            found = f"a patch that no longer sets {some(dropped)}"
            additions.errors.append(Problem(host, subject, found, "one that does", action, "FixedSetting"))
        else:
            additions.patches.setdefault(host, []).append(name)


def _has_target(node: Observation, name: str) -> bool:
    if name.startswith("etcd"):
        return bool(node.etcd.flags)
    return bool(node.control_plane) or name.startswith(patches.KUBELET)


def _dropped_essentials(name: str, before: Iterable[str], text: str) -> list[str]:
    target = patches.target_of(name)
    prefix = "kubelet " if target == patches.KUBELET else f"{target} --"
    return [f"{prefix}{key}" for key in before if setting_names.is_essential(f"{prefix}{key}") and key not in text]


def flags_for(details: Details, host: str, *, initialises: bool) -> Flags:
    """Return the flags that kubeadm gives this host. The first control plane gets those for init."""
    return list((details.init_kubelet_flags if initialises else details.kubelet_flags).get(host, ()))


def _add_flags(additions: Additions, host: str, node: Observation, details: Details) -> None:
    initialised = bool(node.kubelet.get("initialised"))
    wanted = _by_name(flags_for(details, host, initialises=initialised))
    others = _by_name(flags_for(details, host, initialises=not initialised))
    if not (wanted or others) or "flags" not in node.kubelet or "kubespray" in node.kubelet_unit:
        return
    # It can also have flags from its unit, or from /etc/default/kubelet.
    running = _by_name(node.kubelet.get("values", {}).items())
    present = running | _by_name(kubelet_flags.parse(node.kubelet["flags"]))
    if node.cri_socket:  # newer versions of kubeadm move this flag into a file
        present.setdefault("container-runtime-endpoint", [node.cri_socket])

    # A flag that the host has follows either variable. An exported inventory has all of them in that for joins.
    wanted = {name: values for name, values in others.items() if name in present and initialised} | wanted
    if lacking := sorted(others.keys() - wanted.keys() - present.keys()):
        variable = "cluster_init_configuration" if initialised else "cluster_join_configuration"
        additions.passed_over[host] = f"kubelet --{', --'.join(lacking)}, which {variable} lacks"

    for name, values in wanted.items():
        if values in (present.get(name), running.get(name)):
            continue
        found, expected = _shown(name, present.get(name), "set"), _shown(name, values, "that of the inventory")
        if action := next((text for pattern, text in _FIXED_FLAGS.items() if re.fullmatch(pattern, name)), ""):
            as_running = f"{found}, as in the running kubelet"
            additions.errors.append(Problem(host, f"kubelet --{name}", expected, as_running, action, "FixedSetting"))
        else:
            additions.kubelet_flags.setdefault(host, []).extend((name, value) for value in values)
            additions.differences.setdefault(host, []).append(Difference(f"kubelet --{name}", found, expected))


def _by_name(flags: Iterable[tuple[str, str]]) -> dict[str, list[str]]:
    values: dict[str, list[str]] = {}
    for name, value in flags:
        values.setdefault(name, []).append(value)
    return values


def _shown(name: str, values: list[str] | None, hidden: str) -> str:
    if values is None:
        return NONE
    return hidden if any(has_secret(f"{name}={value}") for value in values) else ", ".join(values)
