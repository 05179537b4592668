# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what differs: processes, manifests, kubeadm's ConfigMaps, labels and endpoints. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._host import endpoint_use
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import published_endpoint

from .._state.observation import Observation
from .._subjects.control_plane import settings
from .finding import FAIL, WARN, Finding, NotObserved, State, check

_ADDONS = ("coredns", "kube-proxy")
_OF_A_NODE = ("apiVersion", "containerRuntimeEndpoint", "resolvConf")
"""kubeadm sets these fields of the kubelet on each node."""


@check("StrayManifest", "files among the manifests", "one for each pod")
def stray_manifests(state: State) -> Iterator[Finding]:
    for host, look in state.looks.items():
        for path, pod in look.stray_manifests.items():
            action = f"The kubelet reads both files, and may run this one. Move it out of {constants.MANIFESTS}."
            yield Finding(FAIL, Problem(host, path, f"a second manifest of {pod}", "only one", action, "StrayManifest"))


@check("ProcessDiffers", "flags of running processes", "those of their manifests")
def processes(state: State) -> Iterator[Finding]:
    for host, found in state.hosts.items():
        for name, program in found.programs.items():
            if program.differences:
                flags = f"other values of {some([f'--{flag}' for flag in program.differences])}"
                action = "See the kubelet's journal: it has not applied the manifest."
                yield Finding(WARN, Problem(host, name, flags, "those of its manifest", action, "ProcessDiffers"))


@check("ChangedByHand", "manifests", "nothing that kubeadm-config lacks")
def changed_by_hand(state: State) -> Iterator[Finding]:
    """What kubeadm undoes when it writes the manifests again."""
    recorded = settings.load(state.api.settings.get("cluster", ""))
    if not recorded:
        raise NotObserved("no kubeadm-config")
    for host, look in state.looks.items():
        if not look.control_plane:
            continue
        programs = look.health.programs if look.health else {}
        found = control_plane.added_by_hand(recorded, look.control_plane)
        if not find(recorded, "etcd.external"):
            found += control_plane.etcd_by_hand(recorded, look.etcd.flags, look.etcd.folder, look.etcd.patched)
        for one in found:
            problem = settings.by_hand(host, one, "An upgrade would undo it.")
            program = programs.get(one.setting.split()[0])
            if program and program.error:
                action = f"The pod does not work ({program.log or program.error}). Remove the flag from its manifest."
                problem = replace(problem, action=action)
            yield Finding(WARN, problem)
        for one in control_plane.mounts_by_hand(recorded, look.control_plane):
            yield Finding(WARN, settings.by_hand(host, one, "An upgrade would undo it."))


def _kubelet(state: State, look: Observation) -> tuple[list[control_plane.Difference], list[control_plane.Difference]]:
    """The fields that a kubelet has with other values than the cluster's, and those that it lacks."""
    shared = settings.load(state.api.settings.get("kubelet", ""))
    own = settings.load(look.kubelet.get("configuration", "")) if look.has_run else {}
    if not shared or not own:
        return [], []
    names = sorted({*shared, *own} - {*_OF_A_NODE, *look.kubelet.get("patched", ())})
    other = settings.kubelet_changes(shared, own, names)
    lacking = [one for one in settings.kubelet_changes(own, shared, names) if one.found == control_plane.NONE]
    return [control_plane.Difference(one.setting, one.wanted, one.found) for one in other], lacking


@check("ChangedByHand", "configurations of kubelets", "nothing that an upgrade would undo")
def kubelets_by_hand(state: State) -> Iterator[Finding]:
    action = (
        "An upgrade would undo it. To keep it, set it in cluster_node_kubelet_configuration of this host, and run "
        "site.yml. To replace it now, set it in cluster_kubelet_configuration."
    )
    for host, look in state.looks.items():
        for one in _kubelet(state, look)[0]:
            expected = f"{one.wanted}, as in {settings.KUBELET_CONFIG}"
            yield Finding(WARN, Problem(host, f"kubelet {one.setting}", one.found, expected, action, "ChangedByHand"))


@check("SettingDiffers", "control planes and kubelets", "the settings of the cluster")
def missing_settings(state: State) -> Iterator[Finding]:
    recorded = settings.load(state.api.settings.get("cluster", ""))
    for host, look in state.looks.items():
        found = control_plane.differences(recorded, look.control_plane) if look.control_plane else []
        of_etcd = control_plane.etcd_differences(recorded, look.etcd.flags, look.etcd.folder, look.etcd.patched)
        found += [one for one in of_etcd if one.found == control_plane.NONE]
        by_hand = control_plane.added_by_hand(recorded, look.control_plane) if look.control_plane else []
        found = [one for one in found if one not in by_hand]
        found += [one._replace(setting=f"kubelet {one.setting}") for one in _kubelet(state, look)[1]]
        for one in found:
            action = "Set the right value in the inventory, and run site.yml."
            expected = f"{one.wanted}, as in the cluster's configuration"
            yield Finding(WARN, Problem(host, one.setting, one.found, expected, action, "SettingDiffers"))


def missing_config_maps(state: State) -> dict[str, str]:
    """By the phase of kubeadm init that creates it, each missing ConfigMap that joins and upgrades need."""
    present = state.api.init_phases
    running = min(filter(None, map(versions.find, state.api.versions.get("control_planes", {}).values())), default=None)
    needed = {"upload-config/kubeadm": "kube-system/kubeadm-config", "bootstrap-token": "kube-public/cluster-info"}
    # Before 1.24, the name has the version, and the observation is of the inventory's version.
    if running and versions.kubelet_config_map(running) == versions.kubelet_config_map(state.wanted.version):
        needed["upload-config/kubelet"] = f"kube-system/{versions.kubelet_config_map(running)}"
    return {
        phase: name
        for phase, name in (needed.items() if present else ())  # a cluster without any has lost its data
        if phase not in present and not state.wanted.skips(phase)
    }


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
        action = f"Its pods cannot start again. Restore a copy{command}. See docs/operations/health.md."
        yield Finding(FAIL, Problem(CLUSTER, f"ConfigMap {name}", "none", "one", action, "MissingConfigMap"))


@check("RoleLabel", "labels of control planes", "the role on each one")
def role_labels(state: State) -> Iterator[Finding]:
    for host in sorted(state.wanted.control_plane & state.looks.keys()):
        node = state.api.nodes.get(state.looks[host].node_name)
        if node and not node["control_plane"] and state.looks[host].control_plane:
            found, expected = "no label node-role.kubernetes.io/control-plane", "this label on a control plane"
            action = "Run site.yml with the cluster's present version, which sets the label and the taint."
            yield Finding(FAIL, Problem(host, "node", found, expected, action, "RoleLabel"))


@check("StaleEndpoint", "servers that components use", "the control plane endpoint, or their own host")
def endpoints(state: State) -> Iterator[Finding]:
    wanted = f"https://{state.wanted.endpoint}"
    action = f"If the inventory is right, run site.yml with -e cluster_endpoint_confirm={state.wanted.endpoint}."
    recorded = published_endpoint.recorded(state.api.settings.get("cluster", ""))
    servers = {**state.api.servers, **({"kube-system/kubeadm-config": f"https://{recorded}"} if recorded else {})}
    for name, server in servers.items():
        if server != wanted:
            yield Finding(
                WARN, Problem(CLUSTER, f"server in the ConfigMap {name}", server, wanted, action, "StaleEndpoint")
            )
    for host, look in state.looks.items():
        found = {**(look.health.servers if look.health else {}), **look.endpoint_use.get("servers", {})}
        # kubeadm gives the kubelet of a control plane the address of its own API server.
        own = look.control_plane.get("server", "")
        lacks_manifest = host in state.wanted.control_plane and not own  # for example during a repair
        for path in (
            () if look.self_hosted or lacks_manifest else endpoint_use.targets(found, state.wanted.endpoint, own)
        ):
            if found[path] != own:
                yield Finding(WARN, Problem(host, f"server in {path}", found[path], wanted, action, "StaleEndpoint"))


@check("StaleKubeconfig", "kubeconfigs of users on control planes", "valid for this cluster")
def kubeconfigs(state: State) -> Iterator[Finding]:
    for host, found in state.hosts.items():
        for path, wrong in found.kubeconfigs.items():
            action = f"kubectl fails with it. Replace it with a copy of {constants.ADMIN_CONF}."
            yield Finding(WARN, Problem(host, path, wrong, "a valid kubeconfig", action, "StaleKubeconfig"))


@check("CgroupDriver", "drivers of control groups", "the same in each kubelet and its containerd")
def cgroup_drivers(state: State) -> Iterator[Finding]:
    for host, found in state.hosts.items():
        own = settings.load(state.looks[host].kubelet.get("configuration", "")).get("cgroupDriver")
        if own and found.cgroup_drivers and own not in found.cgroup_drivers:
            action = "Pods stop or restart without a reason. Set cluster_cgroup_driver, and run site.yml."
            expected = f"{own}, as in the kubelet"
            problem = Problem(host, "containerd's driver", found.cgroup_drivers[0], expected, action, "CgroupDriver")
            yield Finding(FAIL, problem)
