# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run installs on new hosts, from which servers, and whether they answer."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal, some
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import CONTAINERD, RUNTIMES
from ansible_collections.kubeadm.ha.plugins.module_utils._system.platforms import ARCHITECTURE, KERNEL_PACKAGE

from ..._input.inventory import Inventory
from ..._input.profile_parts import ENCRYPTION
from ..._input.runtimes import DEFAULT_CONTAINERD, DISTRIBUTION, URL, VERSION, Runtime
from ..._input.wanted import Wanted
from ..._state.findings import FAIL, WARN, Finding
from ..._state.observation import Observation
from . import software
from .artifacts import Platform
from .store import Store

_ANY_CONTAINERD = f"bin/{CONTAINERD}"
# Variables of roles that change what a run installs, or from where.
_OF_ROLES = (
    "preflight_packages",
    "preflight_more_packages",
    *(f"container_runtime_{name}" for name in ("packages", "repository")),
    *(f"kubernetes_packages_{name}" for name in ("method", "repository", "bin_dir", "cni_bin_dir")),
    *(f"kubernetes_packages_{name}_url" for name in ("release", "crictl", "cni_plugins")),
    *(f"kubernetes_packages_{name}" for name in ("version", "crictl_version", "cni_plugins_version")),
    *(f"kubernetes_packages_{name}" for name in ("architecture", "checksums")),
)


def needed(inventory: Inventory, host: str) -> dict[str, dict[str, str]]:
    """The options ``packages`` and ``programs`` of the module ``node_info`` for a host, from the list of the bundle.

    Without those that the inventory changes with the variables of roles.
    """
    version, is_usual = (
        versions.parse(inventory.cluster["cluster_kubernetes_version"]),
        not inventory.values(host, _OF_ROLES),
    )
    packages = software.packages(inventory, host, Platform("", ARCHITECTURE), version) if is_usual else ()
    programs = {} if inventory.cluster["cluster_bundle"] else software.programs(inventory, host, ARCHITECTURE, version)
    runtime = software.wanted_runtime(inventory, host, version)
    if runtime.is_default_containerd and not runtime.replaces_1:  # a host with any containerd asks no server
        own_path = software.containerd_path(runtime.version)
        programs = {_ANY_CONTAINERD if path == own_path else path: one for path, one in programs.items()}
    return {
        "packages": {one.name: one.source for one in packages},
        # A mirror needs no file with a checksum that the inventory has. kubeadm stands for its release.
        "programs": {
            path: one.source if one.sha256 else one.checksum_url
            for path, one in programs.items()
            if one.name == CONTAINERD or (is_usual and one.name not in ("kubelet", "kubectl"))
        },
    }


def runtimes_of(inventory: Inventory, version: Version) -> dict[str, Runtime]:
    """Return the runtime of each host with a kubelet. A bundle of an earlier release lacks the default containerd."""
    found = {host: software.wanted_runtime(inventory, host, version) for host in inventory.with_kubelet}
    with contextlib.suppress(Refusal):  # the check of the bundle reports it
        if inventory.cluster["cluster_bundle"] and not Store.of(inventory.cluster).has_default_containerd:
            without = Runtime(obstacle="the bundle does not have it")
            return {host: without if runtime.is_default_containerd else runtime for host, runtime in found.items()}
    return found


def runtime_version(wanted: Wanted, host: str, look: Observation) -> str:
    """Return the version of the runtime that site.yml installs on a host. It is empty if the host keeps its own."""
    runtime = wanted.runtime_of(host)
    if _obstacle(wanted, runtime, look):
        return ""
    is_member, has_archives = look.is_member or look.is_reused, look.machine.get("containerd_archives", False)
    return runtime.for_site(look.release_of(runtime), is_member=is_member, has_archives=has_archives)


def _obstacle(wanted: Wanted, runtime: Runtime, look: Observation) -> str:
    """Return why a host without containerd gets the package of its distribution instead of the default release."""
    # A site with mirrors may have no way to upstream, and a repair must not depend on its server.
    if _ANY_CONTAINERD in look.unavailable and (runtime.lacks_mirror or wanted.details.recovers):
        return f"the host cannot download {look.unavailable[_ANY_CONTAINERD]}"
    return runtime.obstacle


def for_site(wanted: Wanted, seen: Mapping[str, Observation | None]) -> Iterator[Finding]:
    """A host that keeps its own containerd does not need the default release."""
    for host, look in sorted(seen.items()):
        if not look:
            continue
        runtime, lacking = wanted.runtime_of(host), dict(look.unavailable)
        error = lacking.pop(_ANY_CONTAINERD, "")
        if not runtime.is_set and not runtime_version(wanted, host, look):
            lacking.pop(software.containerd_path(runtime.version), None)
        if host not in wanted.etcd and (look.is_member or look.is_reused or ENCRYPTION not in wanted.profile.on):
            lacking.pop(software.LATER, None)  # a new control plane needs it for the encryption keys
        yield from unavailable({host: replace(look, unavailable=lacking)})
        expected = f"containerd {DEFAULT_CONTAINERD}"
        if (obstacle := _obstacle(wanted, runtime, look)) and not look.release_of(runtime):
            found = f"only the distribution's package, because {obstacle}"
            action = f"The run installs it. To accept it without this warning, set {VERSION} to {DISTRIBUTION}."
            yield Finding(WARN, Problem(host, CONTAINERD, found, expected, action, "RuntimeEndOfLife"))
        elif error:
            action = f"Set cluster_proxy, or set {URL} to a mirror. Or set {VERSION} to {DISTRIBUTION}."
            yield Finding(FAIL, Problem(host, "downloads", f"no {error}", expected, action, "PackageRepository"))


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
            yield Finding(FAIL, Problem(host, "downloads", found, some(names), action, code))
