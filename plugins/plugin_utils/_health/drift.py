# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what differs: processes, manifests, kubeadm's ConfigMaps, labels and endpoints. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane, orderly_stop
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import published_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import endpoint_use

from .._state.observation import Observation
from .._subjects.control_plane import kubelet_defaults, settings
from .._subjects.network import proxy_move
from .finding import FAIL, WARN, Finding, NotObserved, State, check, each

_ADDONS = ("coredns", "kube-proxy")
_NODE_FIELDS = ("apiVersion", "containerRuntimeEndpoint", "resolvConf")
"""kubeadm sets these fields of the kubelet on each node."""
_AWAITS_UPGRADE = [
    control_plane.Difference(f"kube-apiserver --{flag}", control_plane.NONE, value)
    for flag, value in orderly_stop.FLAGS.items()
]


@check("StrayManifest", "files among the manifests", "one for each pod")
def stray_manifests(state: State) -> Iterator[Finding]:
    for host, observation in state.answered.items():
        for path, pod in observation.stray_manifests.items():
            action = f"The kubelet reads both files, and may run this one. Move it out of {constants.MANIFESTS}."
            yield Finding(FAIL, Problem(host, path, f"a second manifest of {pod}", "only one", action, "StrayManifest"))


@check("ProcessDiffers", "flags of running processes", "those of their manifests")
def processes(state: State) -> Iterator[Finding]:
    for host, health in state.hosts.items():
        for name, program in health.programs.items():
            if program.differences:
                flags = f"other values of {some([f'--{flag}' for flag in program.differences])}"
                action = "See the kubelet's journal: it has not applied the manifest."
                yield Finding(WARN, Problem(host, name, flags, "those of its manifest", action, "ProcessDiffers"))


@check("ChangedByHand", "manifests", "nothing that kubeadm-config lacks")
def changed_by_hand(state: State) -> Iterator[Finding]:
    """Find the changes that kubeadm undoes when it writes the manifests again."""
    recorded = settings.load(state.api.settings.get("cluster", ""))
    if not recorded:
        raise NotObserved("no kubeadm-config")
    for host, observation in state.answered.items():
        if not observation.control_plane:
            continue
        programs = observation.health.programs if observation.health else {}
        differences = control_plane.added_by_hand(recorded, observation.control_plane)
        if not find(recorded, "etcd.external"):
            differences += control_plane.etcd_by_hand(
                recorded, observation.etcd.flags, observation.etcd.folder, observation.etcd.patched
            )
        for difference in differences:
            problem = settings.by_hand(host, difference, "An upgrade would undo it.")
            program = programs.get(difference.setting.split()[0])
            if program and program.error:
                action = f"The pod does not work ({program.log or program.error}). Remove the flag from its manifest."
                problem = replace(problem, action=action)
            yield Finding(WARN, problem)
        for mount in control_plane.mounts_by_hand(recorded, observation.control_plane):
            yield Finding(WARN, settings.by_hand(host, mount, "An upgrade would undo it."))


def _kubelet_drift(
    state: State, observation: Observation
) -> tuple[list[control_plane.Difference], list[control_plane.Difference]]:
    """Return the fields that a kubelet has with other values than the cluster's, and the fields that it lacks."""
    shared = settings.load(state.api.settings.get("kubelet", ""))
    local = settings.load(observation.kubelet.get("configuration", "")) if observation.has_run else {}
    if not shared or not local:
        return [], []
    defaults = kubelet_defaults.recorded(observation) or {}
    shared = settings.combined(shared, defaults)
    # Where a patch of the user sets the same field, the value that kubeadm writes is unknown.
    of_user = {*kubelet_defaults.patched_fields(observation), *json.loads(observation.kubelet.get("patch") or "{}")}
    unknown = {*observation.kubelet.get("patched", ())} - (defaults.keys() - of_user)
    names = sorted({*shared, *local} - {*_NODE_FIELDS, *unknown})
    changed = [
        control_plane.Difference(change.setting, change.wanted, change.found)
        for change in settings.kubelet_changes(shared, local, names)
    ]
    missing = [
        change for change in settings.kubelet_changes(local, shared, names) if change.found == control_plane.NONE
    ]
    return changed, missing


@check("ChangedByHand", "configurations of kubelets", "nothing that an upgrade would undo")
def kubelets_by_hand(state: State) -> Iterator[Finding]:
    action = (
        "An upgrade would undo it. To keep it, set it in cluster_node_kubelet_configuration of this host, and run "
        "site.yml. To replace it now, set it in cluster_kubelet_configuration. If that variable has this value, "
        "a run of site.yml has not reached all hosts: run it again."
    )
    for host, observation in state.answered.items():
        changed, _missing = _kubelet_drift(state, observation)
        for difference in changed:
            expected = f"{difference.wanted}, as in {settings.KUBELET_CONFIG}"
            yield Finding(
                WARN,
                Problem(host, f"kubelet {difference.setting}", difference.found, expected, action, "ChangedByHand"),
            )


@check("SettingDiffers", "control planes and kubelets", "the settings of the cluster")
def missing_settings(state: State) -> Iterator[Finding]:
    recorded = settings.load(state.api.settings.get("cluster", ""))
    for host, observation in state.answered.items():
        differences = (
            control_plane.differences(recorded, observation.control_plane) if observation.control_plane else []
        )
        etcd_differences = control_plane.etcd_differences(
            recorded, observation.etcd.flags, observation.etcd.folder, observation.etcd.patched
        )
        differences += [difference for difference in etcd_differences if difference.found == control_plane.NONE]
        by_hand = control_plane.added_by_hand(recorded, observation.control_plane) if observation.control_plane else []
        differences = [difference for difference in differences if difference not in (*by_hand, *_AWAITS_UPGRADE)]
        _changed, missing = _kubelet_drift(state, observation)
        differences += [difference._replace(setting=f"kubelet {difference.setting}") for difference in missing]
        for difference in differences:
            action = "Set the right value in the inventory, and run site.yml."
            expected = f"{difference.wanted}, as in the cluster's configuration"
            yield Finding(WARN, Problem(host, difference.setting, difference.found, expected, action, "SettingDiffers"))


def missing_config_maps(state: State) -> dict[str, str]:
    """Return the missing ConfigMaps that joins and upgrades need, by the phase of kubeadm init that creates each."""
    present = state.api.init_phases
    running = min(filter(None, map(versions.find, state.api.versions.get("control_planes", {}).values())), default=None)
    needed = {"upload-config/kubeadm": "kube-system/kubeadm-config", "bootstrap-token": "kube-public/cluster-info"}
    # Before 1.24, the name has the version, and the observation is of the inventory's version.
    if running and versions.kubelet_config_map(running) == versions.kubelet_config_map(state.wanted.version):
        needed["upload-config/kubelet"] = f"kube-system/{versions.kubelet_config_map(running)}"
    if not present:  # a cluster without any has lost its data
        return {}
    return {phase: name for phase, name in needed.items() if phase not in present and not state.wanted.skips(phase)}


@check("MissingConfigMap", "ConfigMaps of kubeadm", "all present")
def config_maps(state: State) -> Iterator[Finding]:
    for name in missing_config_maps(state).values():
        action = (
            "Without it, kubeadm cannot join or upgrade a host. Restore a copy, or create it again from the inventory "
            "with recover.yml -e recover_apply=true."
        )
        yield Finding(FAIL, Problem(CLUSTER, f"ConfigMap {name}", "none", "one", action, "MissingConfigMap"))


@check("MissingConfigMap", "ConfigMaps of critical pods", "all present")
def mounted_config_maps(state: State) -> Iterator[Finding]:
    """Running pods keep their copy, so that the cluster fails only when they start again."""
    for name in state.cluster.missing_config_maps:
        addon = name.removeprefix("kube-system/")
        command = f", or run `kubeadm init phase addon {addon} --config FILE`" if addon in _ADDONS else ""
        action = f"Its pods cannot start again. Restore a copy{command}. See docs/runbooks.md."
        yield Finding(FAIL, Problem(CLUSTER, f"ConfigMap {name}", "none", "one", action, "MissingConfigMap"))


@check("RoleLabel", "labels of control planes", "the role on each one")
def role_labels(state: State) -> Iterator[Finding]:
    for host in sorted(state.wanted.control_plane & state.answered.keys()):
        node = state.api.nodes.get(state.answered[host].node_name)
        if node and not node["control_plane"] and state.answered[host].control_plane:
            found, expected = "no label node-role.kubernetes.io/control-plane", "this label on a control plane"
            action = "Run site.yml with the cluster's present version, which sets the label and the taint."
            yield Finding(FAIL, Problem(host, "node", found, expected, action, "RoleLabel"))


@check("StaleEndpoint", "servers that components use", "the control plane endpoint, or their own host")
def endpoints(state: State) -> Iterator[Finding]:
    wanted = f"https://{state.wanted.endpoint}"
    action = f"If the inventory is right, run site.yml with -e cluster_endpoint_confirm={state.wanted.endpoint}."
    recorded = published_endpoint.recorded(state.api.settings.get("cluster", ""))
    servers = dict(state.api.servers)
    if recorded:
        servers["kube-system/kubeadm-config"] = f"https://{recorded}"
    for name, server in servers.items():
        if server != wanted:
            yield Finding(
                WARN, Problem(CLUSTER, f"server in the ConfigMap {name}", server, wanted, action, "StaleEndpoint")
            )
    for host, observation in state.answered.items():
        server_by_path = {
            **(observation.health.servers if observation.health else {}),
            **observation.endpoint_use.get("servers", {}),
        }
        # kubeadm gives the kubelet of a control plane the address of its own API server.
        local_server = observation.control_plane.get("server", "")
        lacks_manifest = host in state.wanted.control_plane and not local_server  # for example during a repair
        if observation.self_hosted or lacks_manifest:
            continue
        for path in endpoint_use.targets(server_by_path, state.wanted.endpoint, local_server):
            if server_by_path[path] != local_server:
                yield Finding(
                    WARN, Problem(host, f"server in {path}", server_by_path[path], wanted, action, "StaleEndpoint")
                )


@check("ProxyMode", "mode of kube-proxy", "the same on all nodes")
def proxy_mode(state: State) -> Iterator[Finding]:
    yield from each(WARN, proxy_move.unfinished(state.api))


@check("StaleKubeconfig", "kubeconfigs of users on control planes", "valid for this cluster")
def kubeconfigs(state: State) -> Iterator[Finding]:
    for host, health in state.hosts.items():
        for path, fault in health.kubeconfigs.items():
            action = f"kubectl fails with it. Replace it with a copy of {constants.ADMIN_CONF}."
            yield Finding(WARN, Problem(host, path, fault, "a valid kubeconfig", action, "StaleKubeconfig"))


@check("CgroupDriver", "drivers of control groups", "the same in each kubelet and its containerd")
def cgroup_drivers(state: State) -> Iterator[Finding]:
    # This fault can be the reason why no API server answers.
    shared = state.api.settings.get("kubelet", "") if state.control_planes else ""
    cluster_driver = settings.load(shared).get("cgroupDriver")
    for host, health in state.hosts.items():
        kubelet_driver = settings.load(state.answered[host].kubelet.get("configuration", "")).get("cgroupDriver")
        if not kubelet_driver or not health.cgroup_drivers or kubelet_driver in health.cgroup_drivers:
            continue
        if cluster_driver in health.cgroup_drivers:
            subject, found = "the kubelet's driver", kubelet_driver
            expected = f"{cluster_driver}, as in containerd and in {settings.KUBELET_CONFIG}"
            action = (
                f"No pod starts with it. Set cgroupDriver to {cluster_driver} in {constants.KUBELET_CONFIGURATION}, "
                "and restart the kubelet."
            )
        else:
            subject, found = "containerd's driver", health.cgroup_drivers[0]
            expected = f"{kubelet_driver}, as in the kubelet"
            action = "Pods stop or restart without a reason. Set cluster_cgroup_driver, and run site.yml."
        yield Finding(FAIL, Problem(host, subject, found, expected, action, "CgroupDriver"))
