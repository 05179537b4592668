# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs and packages of one host, as its roles install them. Pure."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._host import runtime_releases
from ansible_collections.kubeadm.ha.plugins.module_utils._host.container_runtimes import CONTAINERD, CRIO, RUNTIMES

from ..._input import installation, local_proxy, runtimes, variables, virtual_ip
from ..._input.inventory import Inventory
from . import artifacts
from .artifacts import PACKAGE, Artifact, Platform

LATER = "python3-cryptography"
"""Control planes need it only for some settings and operations."""

_PREFLIGHT = Path(__file__).resolve().parents[4] / "roles/preflight/vars/main.yml"
_TOOLS = yaml.safe_load(_PREFLIGHT.read_text(encoding="utf-8"))["__preflight_tools"]
_OF_KUBERNETES = ("kubeadm", "kubelet", "kubectl")
_KUBERNETES = "https://pkgs.k8s.io/core:/stable:/v1.{}/{}/"
_CRIO = "https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.{}/{}/"


def setting(inventory: Inventory, host: str, of_role: str, of_cluster: str = "") -> Any:
    """The variable of a role if the user has set it. Otherwise the one from which it gets its default."""
    found = inventory.value(host, of_role)
    if found is not None and not variables.refused_by_role(host, of_role, found):
        return variables.as_role_reads(of_role, found)
    found = inventory.value(host, of_cluster) if of_cluster else None
    return variables.DEFAULTS.get(of_cluster) if found is None else found


def method(inventory: Inventory, host: str) -> str:
    return str(setting(inventory, host, "kubernetes_packages_method", "cluster_install_method"))


def release(inventory: Inventory, host: str, name: str, architecture: str, version: Version) -> Artifact:
    """kubeadm, kubelet or kubectl."""
    server = _of_packages(inventory, host, "release_url")
    is_target = str(version) == inventory.cluster["cluster_kubernetes_version"].removeprefix("v")
    sha256 = _of_packages(inventory, host, "checksums").get(name, "") if is_target else ""
    url = f"{server}/v{version}/bin/linux/{architecture}/{name}"
    return artifacts.program(name, f"v{version}", architecture, url, sha256)


def _of_packages(inventory: Inventory, host: str, name: str) -> Any:
    return setting(inventory, host, f"kubernetes_packages_{name}", f"cluster_{name}")


def programs(inventory: Inventory, host: str, architecture: str, version: Version) -> dict[str, Artifact]:
    """By the path of a file that each one installs."""
    found: dict[str, Artifact] = {}
    if host not in inventory.with_kubelet:
        return found
    checksums = _of_packages(inventory, host, "checksums")
    runtime = runtimes.Runtime.from_variables(inventory.values(host, runtimes.VARIABLES), version).version
    if runtime and inventory.runtime(host) == CONTAINERD:
        server = inventory.value(host, "cluster_containerd_url") or variables.DEFAULTS["cluster_containerd_url"]
        url = f"{server}/v{runtime}/containerd-static-{runtime}-linux-{architecture}.tar.gz"
        sha256 = (inventory.value(host, "cluster_checksums") or {}).get(CONTAINERD, "")
        found[containerd_path(runtime)] = artifacts.program(
            CONTAINERD, runtime, architecture, url, sha256, ".sha256sum"
        )
    if method(inventory, host) != installation.BINARIES:
        return found
    cpu, folder = (
        _of_packages(inventory, host, "architecture") or architecture,
        _of_packages(inventory, host, "bin_dir"),
    )
    found |= {
        f"{folder}/{name}": release(inventory, host, name, cpu, version) for name in ("kubeadm", "kubelet", "kubectl")
    }
    archives = {
        "crictl": (f"{folder}/crictl", "crictl-{0}-linux-{1}.tar.gz"),
        "cni_plugins": (f"{_of_packages(inventory, host, 'cni_bin_dir')}/bridge", "cni-plugins-linux-{1}-{0}.tgz"),
    }
    for name, (path, file) in archives.items():
        tag = _of_packages(inventory, host, f"{name}_version")
        url = f"{_of_packages(inventory, host, f'{name}_url')}/{tag}/{file.format(tag, cpu)}"
        found[path] = artifacts.program(name, tag, cpu, url, checksums.get(name, ""))
    return found


def containerd_path(version: str) -> str:
    """The name of a release of containerd in ``Observation.unavailable``."""
    return f"{runtime_releases.FOLDER.format(version)}/{CONTAINERD}"


def packages(inventory: Inventory, host: str, platform: Platform, version: Version) -> list[Artifact]:
    """Without their dependencies."""
    groups, virtual = inventory.groups, virtual_ip.of(inventory.cluster)
    manager, form = ("apt", "deb") if platform.has_apt else ("dnf", "rpm")
    names = [LATER] if host in groups["etcd"] | groups["control_plane"] else []
    if host in groups["control_plane"] and (inventory.value(host, "cluster_backup") or {}).get("s3"):
        names.append("curl")
    if host in groups["load_balancers"]:
        names += ["haproxy", *(["keepalived"] if virtual and not virtual.in_pods else [])]
    if local_proxy.is_on(inventory.cluster) and (host in groups["control_plane"] or host in groups["workers"]):
        names.append("haproxy")
    found = dict.fromkeys(names, "")
    if host in inventory.with_kubelet:
        tools = setting(inventory, host, "preflight_packages")
        found |= dict.fromkeys(
            [one[manager] for one in _TOOLS if one["last"] >= version.minor] if tools is None else tools, ""
        )
        found |= dict.fromkeys(setting(inventory, host, "preflight_more_packages") or (), "")
        found |= dict.fromkeys(inventory.value(host, "cluster_host_packages") or (), "")
        runtime = inventory.runtime(host)
        of_cluster = f"cluster_{runtime}_repository" if runtime in (CONTAINERD, CRIO) else ""
        repository = setting(inventory, host, "container_runtime_repository", of_cluster)
        if repository is None:
            repository = _CRIO.format(version.minor, form) if runtime == CRIO else ""
        chosen = setting(inventory, host, "container_runtime_packages")
        found |= dict.fromkeys([RUNTIMES[runtime].packages[form]] if chosen is None else chosen, repository)
        if method(inventory, host) == installation.PACKAGES:
            given = setting(inventory, host, "kubernetes_packages_repository", "cluster_package_repository") or ""
            target = inventory.cluster["cluster_kubernetes_version"].split(".")[1]
            url = given.replace(f"/v1.{target}/", f"/v1.{version.minor}/") or _KUBERNETES.format(version.minor, form)
            found |= dict.fromkeys(_OF_KUBERNETES, url)
    return [
        Artifact(PACKAGE, name, str(version) * (name in _OF_KUBERNETES), platform.architecture, platform.system, url)
        for name, url in found.items()
    ]
