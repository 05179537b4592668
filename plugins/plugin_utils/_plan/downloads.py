# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run installs on new hosts, from which servers, and whether they answer."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path

import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._host import runtime_releases
from ansible_collections.kubeadm.ha.plugins.module_utils._host.container_runtimes import CONTAINERD, CRIO, RUNTIMES
from ansible_collections.kubeadm.ha.plugins.module_utils._host.platforms import ARCHITECTURE, KERNEL_PACKAGE

from . import installation, runtimes, virtual_ip
from .inventory import Inventory
from .machine_checks import Finding
from .state import Observation
from .variables import DEFAULTS

_PREFLIGHT = Path(__file__).resolve().parents[3] / "roles/preflight/vars/main.yml"
_TOOLS = yaml.safe_load(_PREFLIGHT.read_text(encoding="utf-8"))["__preflight_tools"]
# Variables of roles that change what a run installs, or from where.
_OF_ROLES = (
    "preflight_packages",
    *(f"container_runtime_{name}" for name in ("packages", "repository")),
    *(f"kubernetes_packages_{name}" for name in ("method", "repository", "bin_dir", "cni_bin_dir")),
    *(f"kubernetes_packages_{name}_url" for name in ("release", "crictl", "cni_plugins")),
    *(f"kubernetes_packages_{name}" for name in ("version", "crictl_version", "cni_plugins_version")),
    *(f"kubernetes_packages_{name}" for name in ("architecture", "checksums")),
)
_KUBERNETES = "https://pkgs.k8s.io/core:/stable:/v1.{}/deb/"
_CRIO = "https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.{}/deb/"


def needed(inventory: Inventory, host: str) -> dict[str, dict[str, str]]:
    """The options ``packages`` and ``programs`` of the module ``node_info`` for a host.

    Without those that the inventory changes with the variables of roles.
    """
    containerd = _containerd(inventory, host)
    if inventory.values(host, _OF_ROLES):
        return {"packages": {}, "programs": containerd}
    return {"packages": _packages(inventory, host), "programs": _programs(inventory, host) | containerd}


def _containerd(inventory: Inventory, host: str) -> dict[str, str]:
    version = inventory.value(host, runtimes.VERSION)
    if not version or host not in inventory.installations or inventory.runtime(host) != CONTAINERD:
        return {}
    server = inventory.value(host, "cluster_containerd_url") or DEFAULTS["cluster_containerd_url"]
    suffix = "" if CONTAINERD in (inventory.installations[host].checksums or ()) else ".sha256sum"
    url = f"{server}/v{version}/containerd-static-{version}-linux-{ARCHITECTURE}.tar.gz{suffix}"
    return {containerd_path(version): url}


def containerd_path(version: str) -> str:
    """The name of a release of containerd in ``Observation.unavailable``."""
    return f"{runtime_releases.FOLDER.format(version)}/{CONTAINERD}"


def _packages(inventory: Inventory, host: str) -> dict[str, str]:
    groups, virtual = inventory.groups, virtual_ip.of(inventory.cluster)
    names = ["python3-cryptography"] if host in groups["etcd"] else []
    if host in groups["load_balancers"]:
        names += ["haproxy", *(["keepalived"] if virtual and not virtual.in_pods else [])]
    if host not in inventory.with_kubelet:
        return dict.fromkeys(names, "")
    minor = versions.parse(inventory.cluster["cluster_kubernetes_version"]).minor
    names += [tool["apt"] for tool in _TOOLS if tool["last"] >= minor]
    runtime, crio = inventory.runtime(host), inventory.value(host, "cluster_crio_repository")
    repositories = {
        CONTAINERD: inventory.value(host, "cluster_containerd_repository") or "",
        CRIO: _CRIO.format(minor) if crio is None else crio,
    }
    found = {**dict.fromkeys(names, ""), RUNTIMES[runtime].packages["deb"]: repositories.get(runtime, "")}
    if inventory.installations[host].method == installation.PACKAGES:
        kubernetes = inventory.installations[host].repository or _KUBERNETES.format(minor)
        found |= dict.fromkeys(("kubeadm", "kubelet", "kubectl"), kubernetes)
    return found


def _programs(inventory: Inventory, host: str) -> dict[str, str]:
    wanted = inventory.installations.get(host)
    if wanted is None or wanted.method != installation.BINARIES:
        return {}

    def value(name: str) -> str:
        return str(inventory.value(host, f"cluster_{name}") or DEFAULTS[f"cluster_{name}"])

    cpu, crictl, plugins = wanted.architecture or ARCHITECTURE, value("crictl_version"), value("cni_plugins_version")
    release = f"v{inventory.cluster['cluster_kubernetes_version']}"
    files = {
        "kubeadm": f"{value('release_url')}/{release}/bin/linux/{cpu}/kubeadm",
        "crictl": f"{value('crictl_url')}/{crictl}/crictl-{crictl}-linux-{cpu}.tar.gz",
        "cni_plugins": f"{value('cni_plugins_url')}/{plugins}/cni-plugins-linux-{cpu}-{plugins}.tgz",
    }
    paths = (f"{wanted.bin_dir}/kubeadm", f"{wanted.bin_dir}/crictl", f"{wanted.cni_bin_dir}/bridge")
    # A mirror needs no file with a checksum that the inventory has.
    urls = (url if name in (wanted.checksums or ()) else f"{url}.sha256" for name, url in files.items())
    return dict(zip(paths, urls))


def unavailable(seen: Mapping[str, Observation | None]) -> Iterator[Finding]:
    """Packages and programs that hosts cannot install."""
    commands = {runtime.packages["deb"]: runtime.command for runtime in RUNTIMES.values()}
    for host, look in sorted(seen.items()):
        lacking: dict[str, list[str]] = {}
        for name, error in sorted(look.unavailable.items() if look else ()):
            if commands.get(name) not in look.machine.get("runtimes", ()):
                lacking.setdefault(error, []).append(name)
        for error, names in lacking.items():
            if error:
                found, code = f"no answer from {error}", "PackageRepository"
                action = "Check the server and the proxy. Set cluster_proxy, or use a mirror that this host can reach."
                if error.endswith("(status 404)"):
                    found, action = f"no {error}", "Check the version, and whether the server has it for this host."
            elif names[0].startswith(KERNEL_PACKAGE):
                found, code = "no modules for the running kernel", "KernelModule"
                action = f"Run `dnf upgrade kernel && dnf install {KERNEL_PACKAGE}` on this host, and reboot it."
            else:
                found, code = "no such package", "MissingPackage"
                action = "Run `apt-get update` on this host. If this does not help, add a repository that has it."
            yield Finding(Problem(host, "downloads", found, some(names), action, code))
