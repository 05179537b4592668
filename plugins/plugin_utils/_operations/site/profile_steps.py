# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What site.yml does for the profile and the files besides changed settings, and what it refuses. Pure."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane, phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._node.static_pods import READS
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._security import encryption, files

from ..._frame.plan import Step
from ..._input import profile_input
from ..._input.profile_parts import (
    BENCHMARK,
    ENCRYPTION,
    KUBELET_CA,
    KUBELET_CERTIFICATES,
    POD_SECURITY,
    VARIABLES,
    Profile,
)
from ..._state import in_force
from ..._state.findings import FAIL, each
from ..._state.observation import Observation
from ..._subjects.control_plane import audit_policy, key_rotation, settings
from ..._subjects.hosts import machine_checks
from . import build
from .effective import Effective
from .profile_work import ProfileWork

_KUBECONFIGS = (constants.ADMIN_CONF, constants.CONTROLLER_MANAGER_CONF, constants.SCHEDULER_CONF)


def question(profile: Profile, cluster: Mapping[str, Any]) -> dict[str, Any]:
    """Return the option ``security`` of ``node_info``."""
    paths = {_on_host(cluster, section, path) for section, _flag, path in _named_files(cluster)}
    return {
        "paths": sorted(paths | {file.path for file in profile.files}),
        "pod_security": profile.on.get(POD_SECURITY, ""),
        "kubelets": KUBELET_CERTIFICATES in profile.on,
    }


def provider(profile: Profile) -> str:
    """Return the value of ``cluster_encryption`` that is in force."""
    return str(profile.on.get(ENCRYPTION, key_rotation.NONE))


def _named_files(cluster: Mapping[str, Any]) -> Iterator[tuple[str, str, str]]:
    """Yield the section, name and value of each flag that names a file to read."""
    for section in SECTIONS.values():
        for flag, path in arguments(find(cluster, f"{section}.extraArgs")):
            if READS.search(flag) and path.startswith("/") and not re.search("[:,$]", path):
                yield section, flag, posixpath.normpath(path)


def _on_host(cluster: Mapping[str, Any], section: str, path: str) -> str:
    """Translate a path in a pod to the path on its host."""
    volumes = find(cluster, f"{section}.extraVolumes") or ()
    host_paths = {volume["mountPath"].rstrip("/"): volume["hostPath"] for volume in volumes}
    mount = max((mount for mount in host_paths if files.is_below(path, [mount])), key=len, default=None)
    return path if mount is None else posixpath.normpath(host_paths[mount] + path[len(mount) :])


def decide(effective: Effective, plan: build.Plan) -> ProfileWork:
    """Decide the steps for the profile. The plan must already have its steps and its changed settings."""
    wanted, steps = effective.wanted, ProfileWork()
    control_planes = {host: step.action for host, step in plan.steps.items() if step.role == build.CONTROL_PLANE}
    first = {host for host, action in control_planes.items() if action in (phases.INITIALISE, phases.RESUME)}
    joining = control_planes.keys() & build.joining(plan)
    cluster, profile_files = effective.applied["cluster_configuration"], wanted.profile.all_files()
    has_volumes = any(find(cluster, f"{section}.extraVolumes") for section in SECTIONS.values())
    has_files = has_volumes or bool(list(_named_files(cluster)))
    changing = {*plan.settings.control_planes}
    steps.files = first | changing if profile_files else set()
    steps.copies = joining if has_files or effective.source.security.files else set()
    _plan_hosts(steps, effective, plan)
    _plan_encryption(steps, effective, control_planes.keys() - joining, is_new=bool(first))
    steps.lines += _missing_encryption(effective)
    if any(KUBELET_CERTIFICATES in parts["during"] for parts in steps.parts.values()):
        _plan_kubelet_names(steps, effective, plan)
        steps.kubelet_names = {*steps.parts} - wanted.etcd if steps.objects else set()
    flag = dict(arguments(find(effective.additions, "apiServer.extraArgs"))).get(KUBELET_CA)
    if flag and any(KUBELET_CA not in effective.nodes[host].flags_of() for host in changing):
        steps.kubelets_first = {*build.joined(plan, effective.nodes)}
    approvers = {host for host in control_planes.keys() & steps.early if KUBELET_CERTIFICATES in wanted.profile.on}
    sealed = steps.files if any(file.secret for file in profile_files) else set()
    receive_keys = joining if effective.encrypts else set()
    steps.cryptography = approvers | sealed | receive_keys
    steps.with_cryptography |= steps.cryptography
    return steps


def _plan_hosts(steps: ProfileWork, effective: Effective, plan: build.Plan) -> None:
    """Decide the parts of each host, and whether it gets them early in the run, at its end, or both."""
    wanted, on = effective.wanted, effective.wanted.profile.on.keys() - {ENCRYPTION}
    early, late = set[str](), set[str]()
    first_changes: dict[str, list[str]] = {}
    last_changes: dict[str, list[str]] = {}
    is_complete = not effective.absent()
    for host, step in plan.steps.items():
        observation = effective.seen[host]
        if observation is None or step.role == build.LOAD_BALANCER:
            continue
        present_parts = set(observation.security.parts)
        wanted_parts = on & {BENCHMARK} if host in wanted.etcd else on
        during = wanted_parts | present_parts
        if not is_complete and host not in wanted.etcd:
            during |= effective.former  # only a run with all nodes turns a part off
        after = wanted_parts if is_complete else during
        steps.parts[host] = {"during": sorted(during), "after": sorted(after)}
        is_new = step.action != phases.NOTHING
        differs = during != present_parts or bool(observation.security.faults) or (bool(during) and not step.prepared)
        is_early = step.role != build.WORKER if is_new else differs
        if is_early:
            early.add(host)
        if during and (differs or is_new or after != during):
            late.add(host)
        for description in _turned_on(observation, during - present_parts, is_new=is_new):
            (first_changes if is_early else last_changes).setdefault(description, []).append(host)
        if host in late:
            turned_off = ", ".join(sorted(during - after))
            description = f"turn off: {turned_off}" if turned_off else "protect files, and check the security profile"
            last_changes.setdefault(description, []).append(host)
    steps.early, steps.late = early, late
    for group, changes in (("plan_security", first_changes), ("plan_security_end", last_changes)):
        steps.changes += [Step(description, sorted(hosts), group) for description, hosts in changes.items()]


def _turned_on(observation: Observation, parts: Collection[str], *, is_new: bool) -> Iterator[str]:
    """Describe the parts that a host gets, and the faults that the run corrects there."""
    if parts:
        names = ", ".join(sorted(parts))
        yield f"give the new host the cluster's security profile: {names}" if is_new else f"turn on: {names}"
    for subject, (old_value, new_value) in observation.security.faults.items():
        yield f"change {subject}: {old_value} → {new_value}"


def _plan_encryption(steps: ProfileWork, effective: Effective, hosts: set[str], *, is_new: bool) -> None:
    keyrings = {host: effective.nodes[host].security.keyring for host in hosts}
    wanted_provider = provider(effective.wanted.profile)
    if not effective.encrypts or not keyrings or key_rotation.is_finished(wanted_provider, keyrings):
        return
    steps.encryption_keys = hosts
    if key_rotation.SHARE in key_rotation.decide(key_rotation.SHARE, wanted_provider, keyrings, (), (), "0" * 8).stages:
        steps.with_cryptography |= hosts
    has_no_keys_yet = is_new and all(
        keyring.configuration is None and not keyring.labels for keyring in keyrings.values()
    )
    if has_no_keys_yet:
        steps.key_change = f"create the key to encrypt Secrets with {wanted_provider}"
    elif not effective.absent(only_control_planes=True):
        steps.rewriters = {*effective.nodes} & effective.wanted.control_plane & effective.wanted.scope
        steps.key_change = "give the API server the cluster's encryption key, and restart it where it has other keys"
    else:
        steps.key_change = "copy missing encryption keys"
        steps.lines.append(f"  {ENCRYPTION}: only a run with all control planes writes the Secrets again.")


def _missing_encryption(effective: Effective) -> list[str]:
    """Name the gap if Secrets stay unencrypted, although the inventory does not ask for that."""
    wanted = effective.wanted
    is_left_open = ENCRYPTION in wanted.profile.unset - wanted.profile.on.keys()
    if not is_left_open or effective.has_own_encryption or in_force.names_own_encryption(wanted):
        return []
    if not in_force.supports_encryption(wanted):
        return [f"  Secrets are not encrypted in etcd. That needs Kubernetes 1.{VARIABLES[ENCRYPTION][3]} or later."]
    return ["  Secrets are not encrypted in etcd. upgrade.yml encrypts them, because that restarts the API servers."]


def _plan_kubelet_names(steps: ProfileWork, effective: Effective, plan: build.Plan) -> None:
    """Record the names that the certificate of each kubelet may have.

    They come from the inventory and from SSH. A Node object cannot be trusted, because its kubelet writes it.
    """
    present = effective.source.security.kubelets or {}
    names = {name: present[name] for name in effective.absent() if name in present}
    for host, observation in effective.nodes.items():
        if host in plan.steps:
            addresses = (observation.address, observation.machine.get("second_address"))
            certified = (observation.node_name, *addresses, *effective.wanted.profile.names.get(host, ()))
            names[observation.node_name] = " ".join(dict.fromkeys(filter(None, certified)))
    if names != present:
        metadata = {"name": posixpath.basename(constants.KUBELET_NAMES), "namespace": "kube-system"}
        steps.objects = [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": names}]


def check(effective: Effective, plan: build.Plan) -> tuple[list[Problem], list[Problem]]:
    """Return the errors and the warnings about the profile and the files."""
    if not plan.api_host:
        return [], []
    missing = [*each(FAIL, _missing_files(effective, plan))]
    errors, warnings = machine_checks.sort_out(
        missing, {finding.problem.host for finding in missing}, effective.wanted.needs
    )
    unchanged = {
        host: observation
        for host, observation in effective.control_planes.items()
        if host not in plan.settings.control_planes
    }
    warnings += audit_policy.warnings(unchanged)
    return [*errors, *_contradictions(effective, plan)], [*warnings, *_warnings(effective)]


def _missing_files(effective: Effective, plan: build.Plan) -> Iterator[Problem]:
    """Refuse a new flag that names a file which its pod could not read."""
    wanted, cluster = effective.wanted, effective.applied["cluster_configuration"]
    written = {file.path for file in wanted.profile.files} | {*pki.paths(pki.ALL), *_KUBECONFIGS}
    written |= {*pki.etcd_client_files(wanted.foreign_etcd)}
    source = effective.nodes[plan.api_host or ""].security
    pod_by_section = {section: pod for pod, section in SECTIONS.items()}
    for host, step in plan.steps.items():
        observation = effective.nodes.get(host)
        if not observation or step.role != build.CONTROL_PLANE:
            continue
        for section, flag, path in _named_files(effective.configured):
            pod = pod_by_section[section]
            is_patched = flag in observation.control_plane.get("patched", {}).get(pod, ())
            if observation.flags_of(pod).get(flag) == path or is_patched:
                continue  # the health checks judge what runs
            host_path, subject = _on_host(cluster, section, path), f"{pod} --{flag}"
            available = {*written, *observation.security.kinds}
            if host in build.joining(plan):
                available |= {*source.kinds, *source.files}  # it gets a copy
            action = f"Add it to cluster_control_plane_files, with {pod} among its pods."
            if not files.is_below(path, _mounted_paths(effective, host, pod)):
                yield Problem(host, subject, f"no volume with {path}", "one", action, "MissingFiles")
            elif host_path not in available and not files.is_below(host_path, [constants.OWN_FILES]):
                yield Problem(host, subject, f"no file {host_path}", "one", action, "MissingFiles")


def _mounted_paths(effective: Effective, host: str, pod: str) -> set[str]:
    """Return the paths that a pod on this host may have mounted after the run. Any path in a patch counts."""
    wanted, paths = effective.wanted, set(control_plane.MOUNTS_OF_KUBEADM.split())
    for configuration in (effective.applied["cluster_configuration"], effective.recorded):
        for volume in find(configuration, f"{SECTIONS[pod]}.extraVolumes") or ():
            if volume["name"] not in effective.removed.volumes[pod]:
                paths.add(volume["mountPath"])
    paths.update(re.findall(r"/[\w./-]+", str(wanted.details.patches.get(host, ""))))
    paths.update(effective.nodes[host].control_plane.get("patched", {}).get(pod, ()))
    paths.update(posixpath.dirname(path) for path in pki.etcd_client_files(wanted.foreign_etcd))
    return paths


def _contradictions(effective: Effective, plan: build.Plan) -> Iterator[Problem]:
    yield from _excluded_flags(effective)
    yield from _conflicts_of_kept_parts(effective)
    yield from _encryption_conflicts(effective, plan)
    for host, observation in effective.nodes.items():
        for file in effective.wanted.profile.files:
            if observation.security.kinds.get(file.path) == "folder":
                action = "Add the name of the file."
                yield Problem(host, file.path, "a folder", "a file, or nothing", action, "FileExists")


def _conflicts_of_kept_parts(effective: Effective) -> Iterator[Problem]:
    """Check the parts that stay on without a variable. The check of the inventory has not seen them."""
    wanted = effective.wanted
    kept = {part: value for part, value in wanted.profile.kept.items() if part != ENCRYPTION}
    if kept and not wanted.details.only_repairs:
        yield from profile_input.check(replace(wanted.profile, on=kept), wanted.version, wanted.details.applied)


def _excluded_flags(effective: Effective) -> Iterator[Problem]:
    """Refuse a part of the profile if the running API servers have a flag that cannot be combined with it."""
    for name, part in effective.parts.items():
        variable, ours = VARIABLES[name][0], part.flags.get(constants.CONTROL_PLANE_PODS[0], {})
        if not part.excludes:
            continue
        for flag, value in sorted(effective.present()):
            if re.fullmatch(part.excludes, flag) and flag != "anonymous-auth" and ours.get(flag) != value:
                action = (
                    f"Turn this part off with {variable}, or remove the flag from the manifests and kubeadm-config."
                )
                found = f"--{flag} in the running cluster"
                yield Problem(CLUSTER, name, found, "no such flag beside it", action, "ConflictingVariables")


def _encryption_conflicts(effective: Effective, plan: build.Plan) -> Iterator[Problem]:
    """Refuse a run after which an API server could not read the Secrets, or would have two configurations."""
    profile = effective.wanted.profile
    keyrings = {host: observation.security.keyring for host, observation in effective.control_planes.items()}
    if effective.encrypts:
        yield from key_rotation.problems(keyrings)
    elif effective.has_own_encryption and any(
        keyring.in_use and {*keyring.labels} != {"identity"} for keyring in keyrings.values()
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
    writers = {observation.security.keyring.writer for observation in effective.control_planes.values()} - {
        None,
        "identity",
    }
    if writers and ENCRYPTION not in profile.on:
        action = "Secrets stay encrypted. To decrypt them, run encryption.yml with encryption_action=disable."
        expected = "no encryption, as in the inventory"
        yield Problem(CLUSTER, ENCRYPTION, "encrypted Secrets", expected, action, "EncryptionIncomplete")
    for namespace, pods in effective.source.security.refused_pods.items():
        level, label = profile.on.get(POD_SECURITY), "pod-security.kubernetes.io/enforce=privileged"
        action = f"They run on, but cannot be created again. To allow them: `kubectl label ns {namespace} {label}`."
        subject, expected = f"pods in the namespace {namespace}", f"pods that the level {level} allows"
        yield Problem(CLUSTER, subject, "; ".join(pods), expected, action, "PodSecurity")
