# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the programs of a host are installed, and the settings of its container runtime and its services. Pure."""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, https_json, pod_manifest, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.containerd_imports import (
    CRI_IMAGES,
    CRI_RUNTIME,
    CRI_V1,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.runtime_files import CONTAINERD_HOSTS, merged

from ..._input import installation
from . import fields
from .result import LEFT_OUT, SUPPLY, UNMANAGED, Export, HostState

_RUNTIMES = {"cri-o": container_runtimes.CRIO, "docker": container_runtimes.DOCKER}
_SNAPSHOTS = ("snapshotter", "disable_snapshot_annotations", "discard_unpacked_layers")
_OF_MEMBERS = re.compile(r"name|data-dir|(listen|advertise)-(client|peer)-urls|initial-.*")


def programs(export: Export, host: str, state: HostState) -> None:
    """Choose the method that leaves the programs as they are, and with which upgrades work."""
    version, unit = export.variables["cluster_kubernetes_version"], state["kubelet_unit"]
    installed = [state["programs"].get(name, {}) for name in ("kubeadm", "kubelet")]
    folder, *other_folders = {posixpath.dirname(program.get("path", "")) for program in installed}
    method = installation.PACKAGES if folder == installation.PACKAGES_BIN_DIR else installation.BINARIES
    wanted = installation.Installation(method, folder)
    is_custom = bool(unit["flags"] or unit.get("kubespray", {}).get("extras")) and method == installation.BINARIES
    problems = installation.check_member(host, wanted, versions.parse(version), state["programs"], unit)
    if other_folders or not folder or is_custom or problems:
        export.set(host, cluster_install_method=installation.EXISTING)
        export.note(UNMANAGED, "kubeadm and the kubelet, whose versions or unit no other method would keep", [host])
        return
    is_usual = method == installation.PACKAGES or folder == installation.Installation.bin_dir
    export.set(host, cluster_install_method=method, cluster_bin_dir="" if is_usual else folder)


def runtime(export: Export, host: str, state: HostState, reported: str) -> None:
    """Set the variables of the container runtime. ``reported`` is the runtime in the status of the host's node."""
    name = _RUNTIMES.get(reported.partition(":")[0], container_runtimes.CONTAINERD)
    version, socket = versions.parse(export.variables["cluster_kubernetes_version"]), state["cri_socket"]
    if name == container_runtimes.DOCKER and version.minor > 23:
        export.note(SUPPLY, "Move from Docker to containerd or CRI-O. kubeadm.ha does not support cri-dockerd", [host])
        return
    is_usual = not socket or container_runtimes.same_socket(socket, container_runtimes.cri_socket(name, version))
    export.set(
        host,
        cluster_container_runtime=name,
        cluster_cri_socket="" if is_usual else socket,
        cluster_selinux="keep" if state["selinux"] else "",
        cluster_hosts_entries=state["hosts_entries"],
        preflight_swap=state["swap"],
    )
    containerd = state["containerd"] if name == container_runtimes.CONTAINERD else {"settings": None}
    if containerd and containerd["settings"] is None:
        export.note(SUPPLY, f"The settings of {name} were not read. Set them, because site.yml writes its own", [host])
    elif containerd:
        _containerd(export, host, containerd)
        export.set(host, cluster_container_runtime_version=state["containerd_release"])
        if str(containerd["program"]).startswith("/usr/local/") and not state["containerd_release"]:
            text = f"{containerd['program']} and runc, until you set cluster_container_runtime_version"
            export.note(UNMANAGED, text, [host])


def _containerd(export: Export, host: str, state: HostState) -> None:
    general_settings = json.loads(json.dumps(state["settings"]))
    plugins, cri = general_settings.get("plugins", {}), dict[str, Any]()
    for table in (CRI_V1, CRI_IMAGES, CRI_RUNTIME):
        cri = merged(cri, plugins.pop(table, {}))
    # The names of containerd 1, without what other variables set.
    cri = merged(cri, {"containerd": {name: cri.pop(name) for name in _SNAPSHOTS if name in cri}})
    pause = cri.pop("sandbox_image", "") or cri.get("pinned_images", {}).pop("sandbox", "")
    repository = export.variables.get("cluster_image_repository", "")
    if pause and pause.rpartition("/")[0] not in (repository, "registry.k8s.io", "k8s.gcr.io"):
        cri["sandbox_image"] = pause
    runc = find(cri, "containerd.runtimes.runc") or {}
    runc.get("options", {}).pop("SystemdCgroup", None)
    cni = cri.get("cni", {})
    folder = cni.pop("bin_dir", "")
    if not folder and len(cni.get("bin_dirs", ())) == 1:
        folder = cni.pop("bin_dirs")[0]
    if cri.get("registry", {}).get("config_path") == CONTAINERD_HOSTS:
        del cri["registry"]["config_path"]
    export.set(
        host,
        cluster_cni_bin_dir=folder if folder != installation.PACKAGES_CNI_BIN_DIR else "",
        cluster_containerd_cri_settings=fields.pruned(cri, ({},)),
        cluster_containerd_settings=fields.pruned({**general_settings, "version": {}, "imports": {}}, ({},)),
        cluster_registry_mirrors=state["mirrors"],
    )
    if paths := without_files(cri)[1]:
        text = f"containerd's settings name {', '.join(paths)}, which no run installs. Only the present hosts keep them"
        export.note(SUPPLY, f"{text}. Read docs/operations/export.md before you add or reinstall a host", [host])
    for path in state["other_mirrors"]:
        export.note(SUPPLY, f"Add the mirrors in {path} to cluster_registry_mirrors, or new hosts lack them", [host])
    for name in state["withheld"]:
        export.note(SUPPLY, f"The setting `{name}` in containerd's file can have a secret, and is left out", [host])
        if name in ("configs", "auths"):
            export.require_secret("cluster_registry_credentials", host)
        else:
            export.note(SUPPLY, f"Add `{name}` to containerd's settings, or site.yml removes it", [host])
    if state["has_proxy"]:
        export.require_secret("cluster_proxy", host)


def without_files(cri: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Return the CRI settings with which a new host starts pods, and the paths that are left out for this."""
    rest = json.loads(json.dumps(cri))
    runtimes = find(rest, "containerd.runtimes") or {}
    paths = {handler.pop("base_runtime_spec", "") for handler in runtimes.values()}
    options = find(runtimes, "runc.options") or {}
    if options.get("BinaryName", "").endswith("/runc"):  # runc must not take the place of another program
        paths.add(options.pop("BinaryName"))
    return fields.pruned(rest, ({},)), sorted(paths - {""})


def load_balancer(export: Export, host: str, state: HostState) -> None:
    """Read the files that a run has written."""
    if bind := re.search(r"^ +bind \[?(\S+?)]?:(\d+)", state["haproxy"], re.MULTILINE):
        usual = https_json.split_endpoint(export.variables["cluster_control_plane_endpoint"])[1]
        monitor = re.search(r"frontend monitor\n.*?bind \S+:(\d+)", state["haproxy"], re.DOTALL)
        export.set(
            host,
            cluster_load_balancer_bind_address=bind[1] if bind[1] != "*" else "",
            cluster_load_balancer_port=int(bind[2]) if int(bind[2]) != usual else 0,
            cluster_load_balancer_monitor_port=int(monitor[1]) if monitor and monitor[1] != "8405" else 0,
        )
    pattern = r"interface (\S+)\s+virtual_router_id (\d+).*virtual_ipaddress \{\s+(\S+)"
    if keepalived := re.search(pattern, state["keepalived"], re.DOTALL):
        export.set(host, cluster_virtual_ip_interface=keepalived[1])
        export.variables |= {"cluster_virtual_ip": keepalived[3], "cluster_virtual_router_id": int(keepalived[2])}
        if "vrrp_version 2" in state["keepalived"]:
            export.require_secret("cluster_virtual_ip_password", host)
    if address := pod_manifest.environment(state["kube_vip"]).get("address"):
        export.variables |= {"cluster_virtual_ip": address, "cluster_virtual_ip_provider": "kube-vip"}


def etcd_host(export: Export, host: str, state: HostState) -> None:
    """Read the configuration that a run has written for its member."""
    documents = [json.loads(text) for text in state["etcd_configuration"].split("---\n")]
    local: Mapping[str, Any] = next(filter(None, (find(document, "etcd.local") for document in documents)), {})
    configured_flags, flags = dict(arguments(local.get("extraArgs"))), {}
    timing = {name: int(configured_flags.pop(name, 0)) for name in ("heartbeat-interval", "election-timeout")}
    for name, value in configured_flags.items():
        if fields.is_secret(name, value):
            export.note(SUPPLY, f"Set etcd's --{name} in cluster_etcd_extra_args, or site.yml removes it", [host])
        elif not _OF_MEMBERS.fullmatch(name):
            flags[name] = value
    if local.get("extraEnvs"):
        export.note(SUPPLY, "Set etcd's extraEnvs in cluster_etcd_local, or site.yml removes them", [host])
    export.set(
        host,
        cluster_node_name=configured_flags["name"] if configured_flags["name"] != state["hostname"] else "",
        cluster_node_address=https_json.split_endpoint(configured_flags["listen-peer-urls"].partition("//")[2])[0],
        cluster_etcd_data_dir=local["dataDir"] if local["dataDir"] != constants.ETCD_DATA_DIR else "",
        cluster_etcd_client_port=int(configured_flags["advertise-client-urls"].rpartition(":")[2]),
        cluster_etcd_peer_port=int(configured_flags["listen-peer-urls"].rpartition(":")[2]),
        cluster_etcd_heartbeat_milliseconds=timing["heartbeat-interval"],
        cluster_etcd_election_milliseconds=timing["election-timeout"],
        cluster_etcd_extra_args=flags,
        cluster_etcd_local={
            name: value for name, value in local.items() if name not in ("dataDir", "extraArgs", "extraEnvs")
        },
    )


def services(export: Export, host: str, state: HostState) -> None:
    """Note what runs on a host besides the parts of this collection."""
    our_configurations = {"haproxy.service": state["haproxy"], "keepalived.service": state["keepalived"]}
    for name in state["services"]:
        if name.endswith(".timer"):
            export.note(LEFT_OUT, f"{name}. A takeover stops it. Schedule a renewal with certificates.yml", [host])
        elif not our_configurations.get(name):
            export.note(UNMANAGED, f"The service {name}", [host])
    for name in state["static_pods"]:
        if name == posixpath.basename(state["kubespray_proxy"]):
            text = f"The static pod {state['kubespray_proxy']}. site.yml stops it as soon as nothing uses it"
            export.note(LEFT_OUT, text, [host])
        elif name != "kube-vip.yaml" or not state["kube_vip"]:
            export.note(UNMANAGED, f"The static pod {constants.MANIFESTS}/{name}", [host])
    if export.variables["cluster_network"] == "none":
        for name in state["cni"]:
            export.note(UNMANAGED, f"The pod network, with {constants.CNI_CONFIGURATIONS}/{name}", [host])
