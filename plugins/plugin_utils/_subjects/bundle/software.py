# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs and packages of one host, as its roles install them. Pure."""

from __future__ import annotations

from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_releases
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import CONTAINERD, CRIO, RUNTIMES

from ..._input import backup, installation, local_proxy, runtimes, variables, virtual_ip
from ..._input.declared.roles import preflight
from ..._input.inventory import Inventory
from . import artifacts
from .artifacts import PACKAGE, Artifact, Platform

LATER = "python3-cryptography"
"""Control planes need it only for some settings and operations."""

_KUBERNETES_PROGRAMS = ("kubeadm", "kubelet", "kubectl")
_KUBERNETES_REPOSITORY = "https://pkgs.k8s.io/core:/stable:/v1.{}/{}/"
_CRIO_REPOSITORY = "https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.{}/{}/"


def setting(inventory: Inventory, host: str, role_variable: str, cluster_variable: str = "") -> Any:
    """Return a role's variable if the user has set it, or else the variable from which it gets its default."""
    value = inventory.value(host, role_variable)
    if value is not None and not variables.refused_by_role(host, role_variable, value):
        return variables.as_role_reads(role_variable, value)
    value = inventory.value(host, cluster_variable) if cluster_variable else None
    return variables.DEFAULTS.get(cluster_variable) if value is None else value


def method(inventory: Inventory, host: str) -> str:
    return str(setting(inventory, host, "kubernetes_packages_method", "cluster_install_method"))


def release(inventory: Inventory, host: str, name: str, architecture: str, version: Version) -> Artifact:
    """Return the download of kubeadm, kubelet or kubectl."""
    server = _packages_setting(inventory, host, "release_url")
    is_target = str(version) == inventory.cluster["cluster_kubernetes_version"].removeprefix("v")
    sha256 = _packages_setting(inventory, host, "checksums").get(name, "") if is_target else ""
    url = f"{server}/v{version}/bin/linux/{architecture}/{name}"
    return artifacts.program(name, f"v{version}", architecture, url, sha256)


def _packages_setting(inventory: Inventory, host: str, name: str) -> Any:
    return setting(inventory, host, f"kubernetes_packages_{name}", f"cluster_{name}")


def wanted_runtime(inventory: Inventory, host: str, version: Version) -> runtimes.Runtime:
    return runtimes.Runtime.from_variables(inventory.values(host, runtimes.VARIABLES), version)


def programs(inventory: Inventory, host: str, architecture: str, version: Version) -> dict[str, Artifact]:
    """Return the programs of a host, by the path of a file that each one installs."""
    downloads: dict[str, Artifact] = {}
    if host not in inventory.with_kubelet:
        return downloads
    checksums = _packages_setting(inventory, host, "checksums")
    runtime_version = wanted_runtime(inventory, host, version).version
    if runtime_version and inventory.runtime(host) == CONTAINERD:
        server = inventory.value(host, "cluster_containerd_url") or variables.DEFAULTS["cluster_containerd_url"]
        url = f"{server}/v{runtime_version}/containerd-static-{runtime_version}-linux-{architecture}.tar.gz"
        sha256 = (inventory.value(host, "cluster_checksums") or {}).get(CONTAINERD, "")
        downloads[containerd_path(runtime_version)] = artifacts.program(
            CONTAINERD, runtime_version, architecture, url, sha256, ".sha256sum"
        )
    if method(inventory, host) != installation.BINARIES:
        return downloads
    cpu = _packages_setting(inventory, host, "architecture") or architecture
    folder = _packages_setting(inventory, host, "bin_dir")
    downloads |= {f"{folder}/{name}": release(inventory, host, name, cpu, version) for name in _KUBERNETES_PROGRAMS}
    archives = {
        "crictl": (f"{folder}/crictl", "crictl-{0}-linux-{1}.tar.gz"),
        "cni_plugins": (f"{_packages_setting(inventory, host, 'cni_bin_dir')}/bridge", "cni-plugins-linux-{1}-{0}.tgz"),
    }
    for name, (path, file) in archives.items():
        tag = _packages_setting(inventory, host, f"{name}_version")
        url = f"{_packages_setting(inventory, host, f'{name}_url')}/{tag}/{file.format(tag, cpu)}"
        downloads[path] = artifacts.program(name, tag, cpu, url, checksums.get(name, ""))
    return downloads


def containerd_path(version: str) -> str:
    """Return the name of a release of containerd in ``Observation.unavailable``."""
    return f"{runtime_releases.FOLDER.format(version)}/{CONTAINERD}"


def packages(inventory: Inventory, host: str, platform: Platform, version: Version) -> list[Artifact]:
    """Return the packages of a host, without their dependencies."""
    repositories = dict.fromkeys(_packages_for_groups(inventory, host), "")
    if host in inventory.with_kubelet:
        package_format = "deb" if platform.has_apt else "rpm"
        repositories |= dict.fromkeys(_preflight_packages(inventory, host, platform, version), "")
        repositories |= _runtime_packages(inventory, host, package_format, version)
        if method(inventory, host) == installation.PACKAGES:
            url = _kubernetes_repository(inventory, host, package_format, version)
            repositories |= dict.fromkeys(_KUBERNETES_PROGRAMS, url)
    downloads = []
    for name, url in repositories.items():
        pinned_version = str(version) if name in _KUBERNETES_PROGRAMS else ""
        downloads.append(Artifact(PACKAGE, name, pinned_version, platform.architecture, platform.system, url))
    return downloads


def _packages_for_groups(inventory: Inventory, host: str) -> list[str]:
    groups, virtual = inventory.groups, virtual_ip.of(inventory.cluster)
    names = [LATER] if host in groups["etcd"] | groups["control_plane"] else []
    if host in groups["control_plane"] and backup.configured(inventory.value(host, "cluster_backup")).get("s3"):
        names.append("curl")
    if host in groups["load_balancers"]:
        names.append("haproxy")
        if virtual and not virtual.in_pods:
            names.append("keepalived")
    if local_proxy.is_on(inventory.cluster) and (host in groups["control_plane"] or host in groups["workers"]):
        names.append("haproxy")
    return names


def _preflight_packages(inventory: Inventory, host: str, platform: Platform, version: Version) -> list[str]:
    names = setting(inventory, host, "preflight_packages")
    if names is None:
        names = [tool.apt if platform.has_apt else tool.dnf for tool in preflight.TOOLS if tool.last >= version.minor]
    return [
        *names,
        *(setting(inventory, host, "preflight_more_packages") or ()),
        *(inventory.value(host, "cluster_host_packages") or ()),
    ]


def _runtime_packages(inventory: Inventory, host: str, package_format: str, version: Version) -> dict[str, str]:
    """Return the packages of the container runtime, each with its repository. That of the system is empty."""
    runtime = inventory.runtime(host)
    cluster_variable = f"cluster_{runtime}_repository" if runtime in (CONTAINERD, CRIO) else ""
    repository = setting(inventory, host, "container_runtime_repository", cluster_variable)
    if repository is None:
        repository = _CRIO_REPOSITORY.format(version.minor, package_format) if runtime == CRIO else ""
    names = setting(inventory, host, "container_runtime_packages")
    if names is None:
        names = [RUNTIMES[runtime].packages[package_format]]
    return dict.fromkeys(names, repository)


def _kubernetes_repository(inventory: Inventory, host: str, package_format: str, version: Version) -> str:
    configured: str = setting(inventory, host, "kubernetes_packages_repository", "cluster_package_repository") or ""
    target_minor = inventory.cluster["cluster_kubernetes_version"].split(".")[1]
    if configured:
        return configured.replace(f"/v1.{target_minor}/", f"/v1.{version.minor}/")
    return _KUBERNETES_REPOSITORY.format(version.minor, package_format)
