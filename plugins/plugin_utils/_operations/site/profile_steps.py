# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What site.yml does for the profile and the files besides changed settings, and what it refuses. Pure."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._host.static_pods import READS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane, phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._security import encryption, files

from ..._input.profile_parts import (
    BENCHMARK,
    ENCRYPTION,
    KUBELET_CA,
    KUBELET_CERTIFICATES,
    POD_SECURITY,
    VARIABLES,
    Profile,
)
from ..._state.findings import FAIL, each
from ..._subjects.control_plane import audit_policy, key_rotation, settings
from ..._subjects.hosts import machine_checks
from . import build
from .effective import Effective

_CONFS = (constants.ADMIN_CONF, constants.CONTROLLER_MANAGER_CONF, constants.SCHEDULER_CONF)


@dataclass
class Steps:
    """The decisions.

    Attributes:
        groups: by group of site.yml, its hosts.
        parts: by host, the parts that it has during the run and at its end.
        objects: the ConfigMap with the names of the kubelets, if it changes.
        lines: for the printed plan.
    """

    groups: dict[str, set[str]] = field(default_factory=dict)
    parts: dict[str, dict[str, list[str]]] = field(default_factory=dict)
    objects: list[dict[str, Any]] = field(default_factory=list)
    lines: list[str] = field(default_factory=list)


def question(profile: Profile, cluster: Mapping[str, Any]) -> dict[str, Any]:
    """The option ``security`` of ``node_info``."""
    paths = {_on_host(cluster, section, path) for section, _flag, path in _named_files(cluster)}
    return {
        "paths": sorted(paths | {file.path for file in profile.files}),
        "pod_security": profile.on.get(POD_SECURITY, ""),
        "kubelets": KUBELET_CERTIFICATES in profile.on,
    }


def _named_files(cluster: Mapping[str, Any]) -> Iterator[tuple[str, str, str]]:
    """The section, name and value of each flag that names a file to read."""
    for section in SECTIONS.values():
        for flag, path in arguments(find(cluster, f"{section}.extraArgs")):
            if READS.search(flag) and path.startswith("/") and not re.search("[:,$]", path):
                yield section, flag, posixpath.normpath(path)


def _on_host(cluster: Mapping[str, Any], section: str, path: str) -> str:
    volumes = {one["mountPath"].rstrip("/"): one["hostPath"] for one in find(cluster, f"{section}.extraVolumes") or ()}
    mount = max((one for one in volumes if files.is_below(path, [one])), key=len, default=None)
    return path if mount is None else posixpath.normpath(volumes[mount] + path[len(mount) :])


def decide(effective: Effective, plan: build.Plan) -> Steps:
    """For a plan with its steps and its changed settings."""
    wanted, made = effective.wanted, Steps()
    planes = {host: step.action for host, step in plan.steps.items() if step.role == build.CONTROL_PLANE}
    first = {host for host, action in planes.items() if action in (phases.INITIALISE, phases.RESUME)}
    joining = planes.keys() & build.joining(plan)
    cluster, listed = effective.applied["cluster_configuration"], wanted.profile.all_files()
    has_files = any(find(cluster, f"{section}.extraVolumes") for section in SECTIONS.values()) or [
        *_named_files(cluster)
    ]
    changing = {*plan.settings.control_planes}
    made.groups["plan_files"] = first | changing if listed else set()
    made.groups["plan_copy_files"] = joining if has_files or effective.source.security.files else set()
    _hosts(made, effective, plan)
    _encryption(made, effective, planes.keys() - joining, is_new=bool(first))
    if any(KUBELET_CERTIFICATES in parts["during"] for parts in made.parts.values()):
        _kubelet_names(made, effective, plan)
        made.groups["plan_kubelet_names"] = {*made.parts} - wanted.etcd if made.objects else set()
    flag = dict(arguments(find(effective.additions, "apiServer.extraArgs"))).get(KUBELET_CA)
    if flag and any(KUBELET_CA not in effective.nodes[host].flags_of() for host in changing):
        made.groups["plan_kubelets_first"] = {*build.joined(plan, effective.nodes)}
    approvers = {
        host for host in planes.keys() & made.groups["plan_security"] if KUBELET_CERTIFICATES in wanted.profile.on
    }
    sealed = made.groups["plan_files"] if any(file.secret for file in listed) else set()
    made.groups["plan_cryptography"] = approvers | sealed
    return made


def _hosts(made: Steps, effective: Effective, plan: build.Plan) -> None:
    wanted, on = effective.wanted, effective.wanted.profile.on.keys() - {ENCRYPTION}
    early, late, turned_on = set[str](), set[str](), set[str]()
    is_complete = not effective.absent()
    for host, step in plan.steps.items():
        look = effective.seen[host]
        if look is None or step.role == build.LOAD_BALANCER:
            continue
        found, own = {*look.security.parts}, on & {BENCHMARK} if host in wanted.etcd else on
        during = own | found | (set() if is_complete or host in wanted.etcd else effective.former)
        made.parts[host] = {"during": sorted(during), "after": sorted(own if is_complete else during)}
        is_new = step.action != phases.NOTHING
        differs = during != found or look.security.faults or (during and not step.prepared)
        if (differs and not (is_new and step.role == build.WORKER)) or (is_new and step.role != build.WORKER):
            early.add(host)
        if during and (differs or is_new or made.parts[host]["after"] != sorted(during)):
            late.add(host)
        turned_on |= own - found
        for subject, (before, after) in look.security.faults.items():
            made.lines.append(f"  {host}: {subject}: {before} → {after}")
    made.groups |= {"plan_security": early, "plan_security_end": late}
    for words, parts in (("off", effective.former if is_complete else ()), ("on", turned_on)):
        made.lines[:0] = [f"  turn {words}: {', '.join(sorted(parts))}"] if parts else []


def _encryption(made: Steps, effective: Effective, hosts: set[str], *, is_new: bool) -> None:
    rings = {host: effective.nodes[host].security.keyring for host in hosts}
    provider = effective.wanted.profile.on.get(ENCRYPTION, key_rotation.NONE)
    if not effective.encrypts or not rings or key_rotation.is_finished(provider, rings):
        return
    made.groups["plan_encryption_keys"] = hosts
    is_bare = is_new and all(ring.configuration is None and not ring.labels for ring in rings.values())
    if is_bare:
        made.lines.append(f"  encrypt Secrets with {provider}")
    elif not effective.absent(only_control_planes=True):
        made.groups["plan_encryption"] = {*effective.nodes} & effective.wanted.control_plane & effective.wanted.scope
        made.lines.append(f"  {ENCRYPTION}: give all API servers one key, and write the Secrets again with it")
    else:
        made.lines.append(f"  {ENCRYPTION}: copy missing keys. A run with all control planes does the rest.")


def _kubelet_names(made: Steps, effective: Effective, plan: build.Plan) -> None:
    """They come from the inventory and from SSH. A Node object cannot be trusted, because its kubelet writes it."""
    present = effective.source.security.kubelets or {}
    names = {name: present[name] for name in effective.absent() if name in present}
    for host, look in effective.nodes.items():
        if host in plan.steps:
            addresses = (look.address, look.machine.get("second_address"))
            own = (look.node_name, *addresses, *effective.wanted.profile.names.get(host, ()))
            names[look.node_name] = " ".join(dict.fromkeys(filter(None, own)))
    if names != present:
        others = sorted(name for name in names if names[name] != present.get(name))
        made.lines += [f"  record the names in the certificates of the kubelets {some(others)}"] if others else []
        metadata = {"name": posixpath.basename(constants.KUBELET_NAMES), "namespace": "kube-system"}
        made.objects = [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": names}]


def check(effective: Effective, plan: build.Plan) -> tuple[list[Problem], list[Problem]]:
    """The errors and the warnings."""
    if not plan.api_host:
        return [], []
    missing = [*each(FAIL, _missing_files(effective, plan))]
    errors, warnings = machine_checks.sort_out(missing, {one.problem.host for one in missing}, effective.wanted.needs)
    unchanged = {host: look for host, look in effective.planes.items() if host not in plan.settings.control_planes}
    warnings += audit_policy.warnings(unchanged)
    return [*errors, *_contradictions(effective, plan)], [*warnings, *_warnings(effective)]


def _missing_files(effective: Effective, plan: build.Plan) -> Iterator[Problem]:
    wanted, cluster = effective.wanted, effective.applied["cluster_configuration"]
    written = {file.path for file in wanted.profile.files} | {*pki.paths(pki.ALL), *_CONFS}
    written |= {*pki.etcd_client_files(wanted.foreign_etcd)}
    source = effective.nodes[plan.api_host or ""].security
    for host, step in plan.steps.items():
        look, patches = effective.nodes.get(host), str(wanted.details.patches.get(host, ""))
        if not look or step.role != build.CONTROL_PLANE:
            continue
        for section, flag, path in _named_files(effective.given):
            pod = {name: pod for pod, name in SECTIONS.items()}[section]
            if look.flags_of(pod).get(flag) == path or flag in look.control_plane.get("patched", {}).get(pod, ()):
                continue  # the health checks judge what runs
            volumes = (
                one for body in (cluster, effective.recorded) for one in find(body, f"{section}.extraVolumes") or ()
            )
            mounts = {one["mountPath"] for one in volumes if one["name"] not in effective.removed.volumes[pod]}
            mounts |= {*control_plane.MOUNTS_OF_KUBEADM.split(), *re.findall(r"/[\w./-]+", patches)}
            mounts |= {*look.control_plane.get("patched", {}).get(pod, ())}
            mounts |= {posixpath.dirname(one) for one in pki.etcd_client_files(wanted.foreign_etcd)}
            place, subject = _on_host(cluster, section, path), f"{pod} --{flag}"
            copied = {*source.kinds, *source.files} if host in build.joining(plan) else set()
            action = f"Add it to cluster_control_plane_files, with {pod} among its pods."
            if not files.is_below(path, mounts):
                yield Problem(host, subject, f"no volume with {path}", "one", action, "MissingFiles")
            elif place not in {*written, *look.security.kinds, *copied} and not files.is_below(
                place, [constants.OWN_FILES]
            ):
                yield Problem(host, subject, f"no file {place}", "one", action, "MissingFiles")


def _contradictions(effective: Effective, plan: build.Plan) -> Iterator[Problem]:
    profile = effective.wanted.profile
    for name, part in effective.parts.items():
        variable, ours = VARIABLES[name][0], part.flags.get(constants.CONTROL_PLANE_PODS[0], {})
        for flag, value in sorted(effective.present() if part.excludes else ()):
            if re.fullmatch(part.excludes, flag) and flag != "anonymous-auth" and ours.get(flag) != value:
                action = (
                    f"Turn this part off with {variable}, or remove the flag from the manifests and kubeadm-config."
                )
                found = f"--{flag} in the running cluster"
                yield Problem(CLUSTER, name, found, "no such flag beside it", action, "ConflictingVariables")
    rings = {host: look.security.keyring for host, look in effective.planes.items()}
    if effective.encrypts:
        yield from key_rotation.problems(rings)
    elif effective.has_own_encryption and any(
        ring.in_use and {*ring.labels} != {"identity"} for ring in rings.values()
    ):
        action = "Remove that flag. Or turn encryption off with encryption.yml first."
        found, expected = f"another --{encryption.FLAG}", "the one with the keys of the present Secrets"
        yield Problem(CLUSTER, ENCRYPTION, found, expected, action, "OwnEncryption")
    elif effective.has_own_encryption and ENCRYPTION in profile.named:
        found, action = f"your own --{encryption.FLAG}", "Remove cluster_encryption. Your configuration stays."
        yield Problem(CLUSTER, ENCRYPTION, found, "no such flag beside cluster_encryption", action, "OwnEncryption")
    joining = {host for host in build.joining(plan) if plan.steps[host].role == build.CONTROL_PLANE}
    has_new_control_plane = any(not effective.nodes[host].control_plane for host in joining)
    if effective.recorded and effective.source.control_plane and has_new_control_plane:
        after = settings.with_sections(effective.recorded, effective.applied["cluster_configuration"])
        by_hand = control_plane.added_by_hand(after, effective.source.control_plane)
        yield from settings.lost_encryption(plan.api_host or CLUSTER, by_hand)
    for host, look in effective.nodes.items():
        for path in (file.path for file in profile.files if look.security.kinds.get(file.path) == "folder"):
            yield Problem(host, path, "a folder", "a file, or nothing", "Add the name of the file.", "FileExists")


def _warnings(effective: Effective) -> Iterator[Problem]:
    profile, absent = effective.wanted.profile, effective.absent()
    waiting = {*effective.former} if absent else set()
    if KUBELET_CERTIFICATES in effective.parts and not effective.parts[KUBELET_CERTIFICATES].flags:
        waiting.add(KUBELET_CERTIFICATES)
    if ENCRYPTION in profile.on and not effective.encrypts and not effective.has_own_encryption:
        waiting.add(ENCRYPTION)
    for name in sorted(waiting):
        found, action = f"a run without {some(absent)}", "It changes in a run with all nodes."
        yield Problem(CLUSTER, name, found, "all nodes, to turn it on or off", action, "NodesLeftOut")
    if effective.former and not absent:
        action = "This run turns them off. If you have not meant this, stop it, and add the missing variables."
        found = f"{', '.join(sorted(effective.former))} in the cluster"
        yield Problem(CLUSTER, "security profile", found, "these parts in the inventory", action, "SecurityProfile")
    writers = {look.security.keyring.writer for look in effective.planes.values()} - {None, "identity"}
    if writers and ENCRYPTION not in profile.on:
        action = "Secrets stay encrypted. To decrypt them, run encryption.yml with encryption_action=disable."
        expected = "no encryption, as in the inventory"
        yield Problem(CLUSTER, ENCRYPTION, "encrypted Secrets", expected, action, "EncryptionIncomplete")
    for namespace, pods in effective.source.security.refused_pods.items():
        level, label = profile.on.get(POD_SECURITY), "pod-security.kubernetes.io/enforce=privileged"
        action = f"They run on, but cannot be created again. To allow them: `kubectl label ns {namespace} {label}`."
        subject, expected = f"pods in the namespace {namespace}", f"pods that the level {level} allows"
        yield Problem(CLUSTER, subject, "; ".join(pods), expected, action, "PodSecurity")
