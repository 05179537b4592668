# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Software that is on a host, or that its package manager does not have. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import CONTAINERD, DOCKER, RUNTIMES
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.runtime_files import CONTAINERD_CONFIG
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.runtime_paths import BASE_SPEC

from ..._input import installation
from ..._input.runtimes import Runtime
from ..._input.wanted import Wanted
from ..._state.findings import FAIL, WARN, Finding
from ..._state.observation import Observation

_RESOLVER = "systemd-resolved"
_RED_HAT = ("dnf", "yum")
_PACKAGED_RUNC = ("/usr/bin/runc", "/usr/sbin/runc")


def has_runtime(look: Observation | None, runtime: str) -> bool:
    """Whether a container runtime is installed, from whatever package.

    A package of another name could remove it: Debian's containerd replaces the containerd.io of Docker.
    """
    return look is not None and RUNTIMES[runtime].command in look.machine.get("runtimes", ())


def missing_packages(runtimes: Mapping[str, str], seen: Mapping[str, Observation | None]) -> list[Problem]:
    """Hosts that cannot install their container runtime.

    Args:
        runtimes: the container runtime of each host that installs it from its own repositories.
        seen: all hosts.
    """
    return [
        Problem(
            host=host,
            subject=f"package {runtime}",
            found=f"none in the repositories of {look.machine.get('os') or 'the host'}",
            expected="one",
            action="Install Docker on the host, or set cluster_container_runtime to containerd.",
            code="MissingPackage",
        )
        for host, runtime in sorted(runtimes.items())
        if runtime == DOCKER
        and (look := seen.get(host))
        and look.package_manager in _RED_HAT
        and not has_runtime(look, runtime)
    ]


def missing_runtime_files(looks: Mapping[str, Observation]) -> Iterator[Finding]:
    """Paths in containerd's settings. A program can come later, as from the operator of a GPU, so it only warns."""
    for host, look in sorted(looks.items()):
        for path, name in sorted(look.machine.get("missing_runtime_files", {}).items()):
            if path in _PACKAGED_RUNC and not has_runtime(look, CONTAINERD):
                continue
            status, pods = (FAIL, "no pod") if name == BASE_SPEC else (WARN, "no pod with this runtime")
            expected = f"the file that {name} names, because containerd starts {pods} without it"
            action = f"Put it on the host, or remove {name} from this host's cluster_containerd_cri_settings."
            yield Finding(status, Problem(host, path, "no file", expected, action, "RuntimeFile"))


def old_mirrors(host: str, runtime: Runtime, observation: Observation) -> Iterator[Finding]:
    """Judge the mirrors in the old format that the file of containerd has on this host."""
    mirrors = observation.machine.get("old_mirrors")
    if runtime.name != CONTAINERD or not mirrors:
        return
    if runtime.mirrored:
        if lost := sorted({*mirrors["kept"]} - runtime.mirrored):
            found, expected = f"mirrors of {some(lost)} in the old format", "all mirrors in one format"
            action = "Add them to cluster_registry_mirrors, or remove them from this file."
            problem = Problem(host, CONTAINERD_CONFIG, found, expected, action, "ConflictingVariables")
            yield Finding(FAIL, problem)
    elif mirrors["present"] and "ubuntu" in observation.machine["os"] and observation.release_of(runtime)[:2] == "1.":
        # No setting prevents this, because these releases also replace an empty config_path in a file of version 2.
        found, expected = f"mirrors of {some(mirrors['present'])} in the old format", "mirrors that survive an update"
        action = "Move them to cluster_registry_mirrors. After an update to Ubuntu's containerd 2.2.1, no pod starts."
        yield Finding(WARN, Problem(host, CONTAINERD_CONFIG, found, expected, action, "UnsupportedSetting"))


def needs_upstream(look: Observation | None, runtime: str | None) -> bool:
    """Whether a host gets containerd from Docker's repository, because the Red Hat family has no such package.

    Args:
        look: the host.
        runtime: its container runtime; None if the user has chosen its packages or their repository.
    """
    is_red_hat = look is not None and look.package_manager in _RED_HAT
    return runtime == CONTAINERD and is_red_hat and not has_runtime(look, CONTAINERD)


def wrong_architectures(wanted: Wanted, seen: Mapping[str, Observation | None]) -> list[Problem]:
    """Hosts that would get programs for another processor."""
    action = "Remove the variable. The run then uses the architecture of each host."
    return [
        Problem(host, "cluster_architecture", one.architecture, f"{own}, as the host has", action, "Architecture")
        for host, one in sorted(wanted.installations.items())
        if one.method == installation.BINARIES
        and one.architecture
        and (look := seen.get(host))
        and (own := look.machine.get("architecture", one.architecture)) != one.architecture
        and (one.architecture, own) != ("arm", "arm64")  # a system of 32 bits can have a kernel of 64
    ]


def unmanaged_services(wanted: Wanted, seen: Mapping[str, Observation | None]) -> list[Problem]:
    """Load balancers whose HAProxy or keepalived already does something else."""
    replaced = {"haproxy": (constants.HAPROXY, "UnmanagedHAProxy")}
    if wanted.virtual_ip and not wanted.virtual_ip.in_pods:
        replaced["keepalived"] = (constants.KEEPALIVED, "UnmanagedKeepalived")
    return [
        Problem(
            host=host,
            subject=path,
            found=f"a running {service} with a file that this collection did not write",
            expected="no other use of this service, because the run replaces the file",
            action="Use another host as the load balancer, or stop the service after you have moved what it serves.",
            code=code,
        )
        for host in sorted(wanted.load_balancers & wanted.scope)
        for service, (path, code) in replaced.items()
        if (look := seen.get(host)) and service in look.machine.get("unmanaged", ())
    ]


def overwritten_hosts_files(hosts: Collection[str], seen: Mapping[str, Observation | None]) -> list[Problem]:
    """Hosts that lose the entries of ``cluster_hosts_entries`` when they boot."""
    return [
        Problem(
            host=host,
            subject="/etc/hosts",
            found="a file that cloud-init writes at each boot",
            expected="one that keeps the entries of cluster_hosts_entries",
            # Debian's images set it in that folder, whose files override cloud.cfg.
            action="Write `manage_etc_hosts: false` to /etc/cloud/cloud.cfg.d/99-hosts.cfg, and correct the user data "
            "if it has this setting. Then delete the comment of cloud-init from /etc/hosts.",
            code="HostsFile",
        )
        for host in sorted(hosts)
        if (look := seen.get(host)) and look.machine.get("hosts_of_cloud_init")
    ]


def resolv_conf(look: Observation, seen: Mapping[str, Observation | None]) -> str:
    """The kubelet's ``--resolv-conf`` on a host that joins. Empty if kubeadm finds the right file.

    If the first control plane runs systemd-resolved, kubeadm init writes its file into the configuration of all
    kubelets. Without this service, the file does not exist, and no pod starts (kubernetes/kubeadm#3327).
    """
    others = [other for other in seen.values() if other and _RESOLVER in other.machine.get("services", ())]
    return "/etc/resolv.conf" if others and _RESOLVER not in look.machine.get("services", ()) else ""
