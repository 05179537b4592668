# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what differs: processes, manifests, kubeadm's ConfigMaps, labels and endpoints. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find

from .._plan import settings
from .finding import FAIL, WARN, Finding, NotObserved, State, check

_COMPARED = ("clusterDNS", "clusterDomain", "staticPodPath")
"""Fields of the kubelet that have to be the same on all nodes. Patches may set others for each node."""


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
        for one in control_plane.added_by_hand(recorded, look.control_plane):
            program = programs.get(one.setting.split()[0])
            action = "An upgrade would remove it. Add it to extraArgs in cluster_configuration, and run site.yml first."
            if program and program.error:
                action = f"The pod does not work ({program.log or program.error}). Remove the flag from its manifest."
            found, expected = "a flag that only the manifest has", "the same flag in kubeadm-config"
            yield Finding(WARN, Problem(host, one.setting, found, expected, action, "ChangedByHand"))
        if not find(recorded, "etcd.external") and look.etcd.flags:
            for one in control_plane.etcd_by_hand(recorded, look.etcd.flags, look.etcd.folder, look.etcd.patched):
                action = (
                    "An upgrade would undo this. Keep it with a patch of etcd in /etc/kubernetes/patches on this host, "
                    "as in docs/operations/upgrade.md."
                )
                expected = f"{one.wanted}, as in kubeadm-config"
                yield Finding(WARN, Problem(host, one.setting, one.found, expected, action, "ChangedByHand"))


@check("SettingDiffers", "control planes and kubelets", "the settings of the cluster")
def missing_settings(state: State) -> Iterator[Finding]:
    recorded, kubelet = (settings.load(state.api.settings.get(name, "")) for name in ("cluster", "kubelet"))
    for host, look in state.looks.items():
        found = control_plane.differences(recorded, look.control_plane) if look.control_plane else []
        own = settings.load(look.kubelet.get("configuration", "")) if look.has_run else {}
        found += [
            control_plane.Difference(f"kubelet {name}", str(own.get(name)), str(kubelet[name]))
            for name in _COMPARED
            if own and name in kubelet and own.get(name) != kubelet[name]
        ]
        for one in found:
            action = "Set the right value in the inventory, and run site.yml."
            expected = f"{one.wanted}, as in the cluster's configuration"
            yield Finding(WARN, Problem(host, one.setting, one.found, expected, action, "SettingDiffers"))


@check("MissingConfigMap", "ConfigMaps of kubeadm", "all present")
def config_maps(state: State) -> Iterator[Finding]:
    present = state.api.init_phases
    running = min(filter(None, map(versions.find, state.api.versions.get("control_planes", {}).values())), default=None)
    needed = {"upload-config/kubeadm": "kube-system/kubeadm-config", "bootstrap-token": "kube-public/cluster-info"}
    # Before 1.24, the name has the version, and the observation is of the inventory's version.
    if running and versions.kubelet_config_map(running) == versions.kubelet_config_map(state.wanted.version):
        needed["upload-config/kubelet"] = f"kube-system/{versions.kubelet_config_map(running)}"
    for phase, name in needed.items() if present else ():  # a cluster without any has lost its data
        if phase not in present and not {phase, phase.partition("/")[0]} & state.wanted.skip_phases:
            action = (
                "Without it, kubeadm cannot join or upgrade a host. Create it again from a copy, or with "
                f"`kubeadm init phase {phase.replace('/', ' ')} --config FILE`, as in docs/operations/health.md."
            )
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
    for name, server in state.api.servers.items():
        if server != wanted:
            namespace, _slash, own = name.partition("/")
            action = f"Correct it with `kubectl --namespace {namespace} edit configmap {own}`."
            action += " Then delete the pods of kube-proxy." if own == "kube-proxy" else ""
            yield Finding(
                WARN, Problem(CLUSTER, f"server in the ConfigMap {name}", server, wanted, action, "StaleEndpoint")
            )
    for host, found in state.hosts.items():
        # kubeadm gives the kubelet of a control plane the address of its own API server.
        local = state.looks[host].control_plane.get("server")
        for path, server in found.servers.items():
            if server not in (wanted, local):
                action = "Correct the file." + (" Then restart the kubelet." if path == constants.KUBELET_CONF else "")
                yield Finding(WARN, Problem(host, f"server in {path}", server, wanted, action, "StaleEndpoint"))
