# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of pool_image.yml. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some

from ..._frame.plan import Plan, Step, each
from ..._state.observation import Observation
from ..._subjects.hosts import host_software, selinux
from .request import Host, Request

GROUP = "plan_pool_image"


def plan(request: Request) -> Plan:
    if refusals := [problem for name, host in request.hosts.items() for problem in _obstacles(name, host)]:
        return Plan(refusals=refusals)
    names = sorted(request.hosts)
    installations = {
        name: f"install {host.runtime.name}, Kubernetes {host.version} and cloud-init"
        for name, host in request.hosts.items()
    }
    steps = [
        *each(installations, GROUP),
        Step("install the service that joins a pool", names),
        Step("remove the machine ID, the state of cloud-init and the host keys of SSH", names, rebuilds=True),
    ]
    hosts = {name: _preparation(host, host.observation) for name, host in request.hosts.items() if host.observation}
    return Plan(
        steps=steps,
        text=f"Plan for the images of pools on {some(names)}. Afterwards, these hosts accept no SSH connection.",
        values={"hosts": hosts, "addresses": {}, "is_complete": False},
        digests=[request.settings_digest],
    )


def _obstacles(name: str, host: Host) -> Iterator[Problem]:
    if host.observation is None:
        action = "Start the host, or check SSH. A finished image needs a new boot with cloud-init."
        yield Problem(name, "connection", "no answer", "one", action, "PoolImage")
    elif host.observation.files or host.observation.is_member:
        found = some(sorted(host.observation.files)) or "the certificate of a kubelet"
        action = "Use a new machine. Each machine of the pool would get these files."
        yield Problem(name, "files of a cluster", found, "none", action, "PoolImage")


def _preparation(host: Host, observation: Observation) -> dict[str, Any]:
    """Return what playbooks/_site/tasks/prepare.yml reads of a host."""
    runtime, machine = host.runtime, observation.machine
    installed, has_archives = observation.release_of(runtime), machine.get("containerd_archives", False)
    return {
        "package_manager": observation.package_manager,
        "packages": ["cloud-init"],
        "kernel_packages": list(machine.get("kernel_packages", ())),
        "has_runtime": host_software.has_runtime(observation, runtime.name),
        "upstream_runtime": host_software.needs_upstream(observation, None if host.has_own_packages else runtime.name),
        "runtime_version": runtime.for_site(installed, is_member=False, has_archives=has_archives),
        "default_selinux": selinux.default_for(observation),
    }
