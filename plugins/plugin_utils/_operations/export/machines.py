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

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, https_json, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._host import container_runtimes
from ansible_collections.kubeadm.ha.plugins.module_utils._host.containerd_imports import CRI_IMAGES, CRI_RUNTIME, CRI_V1
from ansible_collections.kubeadm.ha.plugins.module_utils._host.runtime_files import CONTAINERD_HOSTS, merged
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find

from ..._input import installation
from . import fields
from .result import LEFT_OUT, SUPPLY, UNMANAGED, Export, Found

_RUNTIMES = {"cri-o": container_runtimes.CRIO, "docker": container_runtimes.DOCKER}
_SNAPSHOTS = ("snapshotter", "disable_snapshot_annotations", "discard_unpacked_layers")
_OF_MEMBERS = re.compile(r"name|data-dir|(listen|advertise)-(client|peer)-urls|initial-.*")


def programs(made: Export, host: str, found: Found) -> None:
    """Choose the method that leaves the programs as they are, and with which upgrades work."""
    version, unit = made.variables["cluster_kubernetes_version"], found["kubelet_unit"]
    installed = [found["programs"].get(name, {}) for name in ("kubeadm", "kubelet")]
    folder, *others = {posixpath.dirname(one.get("path", "")) for one in installed}
    method = installation.PACKAGES if folder == installation.PACKAGES_BIN_DIR else installation.BINARIES
    wanted = installation.Installation(method, folder)
    is_custom = bool(unit["flags"] or unit.get("kubespray", {}).get("extras")) and method == installation.BINARIES
    problems = installation.check_member(host, wanted, versions.parse(version), found["programs"], unit)
    if others or not folder or is_custom or problems:
        made.set(host, cluster_install_method=installation.EXISTING)
        made.note(UNMANAGED, "kubeadm and the kubelet, whose versions or unit no other method would keep", [host])
        return
    is_usual = method == installation.PACKAGES or folder == installation.Installation.bin_dir
    made.set(host, cluster_install_method=method, cluster_bin_dir="" if is_usual else folder)


def runtime(made: Export, host: str, found: Found, reported: str) -> None:
    """``reported`` is the runtime in the status of the host's node."""
    name = _RUNTIMES.get(reported.partition(":")[0], container_runtimes.CONTAINERD)
    version, socket = versions.parse(made.variables["cluster_kubernetes_version"]), found["cri_socket"]
    if name == container_runtimes.DOCKER and version.minor > 23:
        made.note(SUPPLY, "Move from Docker to containerd or CRI-O. kubeadm.ha does not support cri-dockerd", [host])
        return
    is_usual = not socket or container_runtimes.same_socket(socket, container_runtimes.cri_socket(name, version))
    made.set(
        host,
        cluster_container_runtime=name,
        cluster_cri_socket="" if is_usual else socket,
        cluster_selinux="keep" if found["selinux"] else "",
        cluster_hosts_entries=found["hosts_entries"],
        preflight_swap=found["swap"],
    )
    containerd = found["containerd"] if name == container_runtimes.CONTAINERD else {"settings": None}
    if containerd and containerd["settings"] is None:
        made.note(SUPPLY, f"The settings of {name} were not read. Set them, because site.yml writes its own", [host])
    elif containerd:
        _containerd(made, host, containerd)
        made.set(host, cluster_container_runtime_version=found["containerd_release"])
        if str(containerd["program"]).startswith("/usr/local/") and not found["containerd_release"]:
            text = f"{containerd['program']} and runc, until you set cluster_container_runtime_version"
            made.note(UNMANAGED, text, [host])


def _containerd(made: Export, host: str, found: Found) -> None:
    others = json.loads(json.dumps(found["settings"]))
    plugins, cri = others.get("plugins", {}), dict[str, Any]()
    for table in (CRI_V1, CRI_IMAGES, CRI_RUNTIME):
        cri = merged(cri, plugins.pop(table, {}))
    # The names of containerd 1, without what other variables set.
    cri = merged(cri, {"containerd": {name: cri.pop(name) for name in _SNAPSHOTS if name in cri}})
    pause = cri.pop("sandbox_image", "") or cri.get("pinned_images", {}).pop("sandbox", "")
    repository = made.variables.get("cluster_image_repository", "")
    if pause and pause.rpartition("/")[0] not in (repository, "registry.k8s.io", "k8s.gcr.io"):
        cri["sandbox_image"] = pause
    runc = find(cri, "containerd.runtimes.runc") or {}
    runc.get("options", {}).pop("SystemdCgroup", None)
    cni = cri.get("cni", {})
    folder = cni.pop("bin_dir", "") or (cni.pop("bin_dirs")[0] if len(cni.get("bin_dirs", ())) == 1 else "")
    if cri.get("registry", {}).get("config_path") == CONTAINERD_HOSTS:
        del cri["registry"]["config_path"]
    made.set(
        host,
        cluster_cni_bin_dir=folder if folder != installation.PACKAGES_CNI_BIN_DIR else "",
        cluster_containerd_cri_settings=fields.pruned(cri, ({},)),
        cluster_containerd_settings=fields.pruned({**others, "version": {}, "imports": {}}, ({},)),
        cluster_registry_mirrors=found["mirrors"],
    )
    if paths := without_files(cri)[1]:
        text = f"containerd's settings name {', '.join(paths)}, which no run installs. Only the present hosts keep them"
        made.note(SUPPLY, f"{text}. Read docs/operations/export.md before you add or reinstall a host", [host])
    for path in found["other_mirrors"]:
        made.note(SUPPLY, f"Add the mirrors in {path} to cluster_registry_mirrors, or new hosts lack them", [host])
    for name in found["withheld"]:
        variable = "cluster_registry_credentials" if name in ("configs", "auths") else "it in containerd's settings"
        text = f"The setting `{name}` in containerd's file can have a secret. Set {variable}, or site.yml removes it"
        made.note(SUPPLY, text, [host])
    if found["has_proxy"]:
        made.note(SUPPLY, "Set cluster_proxy, which can have a password. Otherwise site.yml removes the proxy", [host])


def without_files(cri: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """The CRI settings with which a new host starts pods, and the paths that are left out for this."""
    rest = json.loads(json.dumps(cri))
    runtimes = find(rest, "containerd.runtimes") or {}
    paths = {one.pop("base_runtime_spec", "") for one in runtimes.values()}
    options = find(runtimes, "runc.options") or {}
    if options.get("BinaryName", "").endswith("/runc"):  # runc must not take the place of another program
        paths.add(options.pop("BinaryName"))
    return fields.pruned(rest, ({},)), sorted(paths - {""})


def load_balancer(made: Export, host: str, found: Found) -> None:
    """Read the files that a run has written."""
    if bound := re.search(r"^ +bind \[?(\S+?)]?:(\d+)", found["haproxy"], re.MULTILINE):
        usual = https_json.split_endpoint(made.variables["cluster_control_plane_endpoint"])[1]
        monitor = re.search(r"frontend monitor\n.*\n +bind \S+:(\d+)", found["haproxy"])
        made.set(
            host,
            cluster_load_balancer_bind_address=bound[1] if bound[1] != "*" else "",
            cluster_load_balancer_port=int(bound[2]) if int(bound[2]) != usual else 0,
            cluster_load_balancer_monitor_port=int(monitor[1]) if monitor and monitor[1] != "8405" else 0,
        )
    pattern = r"interface (\S+)\s+virtual_router_id (\d+).*virtual_ipaddress \{\s+(\S+)"
    if shared := re.search(pattern, found["keepalived"], re.DOTALL):
        made.set(host, cluster_virtual_ip_interface=shared[1])
        made.variables |= {"cluster_virtual_ip": shared[3], "cluster_virtual_router_id": int(shared[2])}
        if "vrrp_version 2" in found["keepalived"]:
            made.note(SUPPLY, "Set cluster_virtual_ip_password. Otherwise site.yml removes the password")
    if address := re.search(r"name: address\s+value: \"?([^\s\"]+)", found["kube_vip"]):
        made.variables |= {"cluster_virtual_ip": address[1], "cluster_virtual_ip_provider": "kube-vip"}


def etcd_host(made: Export, host: str, found: Found) -> None:
    """Read the configuration that a run has written for its member."""
    documents = [json.loads(text) for text in found["etcd_configuration"].split("---\n")]
    local: Mapping[str, Any] = next(filter(None, (find(one, "etcd.local") for one in documents)), {})
    given, flags = dict(arguments(local.get("extraArgs"))), {}
    timing = {name: int(given.pop(name, 0)) for name in ("heartbeat-interval", "election-timeout")}
    for name, value in given.items():
        if fields.is_secret(name, value):
            made.note(SUPPLY, f"Set etcd's --{name} in cluster_etcd_extra_args, or site.yml removes it", [host])
        elif not _OF_MEMBERS.fullmatch(name):
            flags[name] = value
    if local.get("extraEnvs"):
        made.note(SUPPLY, "Set etcd's extraEnvs in cluster_etcd_local, or site.yml removes them", [host])
    made.set(
        host,
        cluster_node_name=given["name"] if given["name"] != found["hostname"] else "",
        cluster_node_address=https_json.split_endpoint(given["listen-peer-urls"].partition("//")[2])[0],
        cluster_etcd_data_dir=local["dataDir"] if local["dataDir"] != constants.ETCD_DATA_DIR else "",
        cluster_etcd_client_port=int(given["advertise-client-urls"].rpartition(":")[2]),
        cluster_etcd_peer_port=int(given["listen-peer-urls"].rpartition(":")[2]),
        cluster_etcd_heartbeat_milliseconds=timing["heartbeat-interval"],
        cluster_etcd_election_milliseconds=timing["election-timeout"],
        cluster_etcd_extra_args=flags,
        cluster_etcd_local={
            name: one for name, one in local.items() if name not in ("dataDir", "extraArgs", "extraEnvs")
        },
    )


def services(made: Export, host: str, found: Found) -> None:
    """Note what runs on a host besides the parts of this collection."""
    own = {"haproxy.service": found["haproxy"], "keepalived.service": found["keepalived"]}
    for name in found["services"]:
        if name.endswith(".timer"):
            made.note(LEFT_OUT, f"{name}. A takeover stops it. Schedule a renewal with certificates.yml", [host])
        elif not own.get(name):
            made.note(UNMANAGED, f"The service {name}", [host])
    for name in found["static_pods"]:
        if name == posixpath.basename(found["kubespray_proxy"]):
            text = f"The static pod {found['kubespray_proxy']}. site.yml stops it as soon as nothing uses it"
            made.note(LEFT_OUT, text, [host])
        elif name != "kube-vip.yaml" or not found["kube_vip"]:
            made.note(UNMANAGED, f"The static pod {constants.MANIFESTS}/{name}", [host])
    for name in found["cni"] if made.variables["cluster_network"] == "none" else ():
        made.note(UNMANAGED, f"The pod network, with {constants.CNI_CONFIGURATIONS}/{name}", [host])
