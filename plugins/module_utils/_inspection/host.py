# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe what runs on this host, and what it reaches. ``plugin_utils/_health`` judges the result."""

from __future__ import annotations

import contextlib
import glob
import http.client
import os
import re
import socket
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, astuple, dataclass, field
from typing import Any

from .._common import constants, versions
from .._common.files import read_text
from .._common.https_json import JsonClient, RequestFailed, unverified_context, url
from .._common.scrubber import Scrubber
from .._kubernetes import client as kube_api
from .._kubernetes import kubeconfig
from .._load_balancer import local_proxy
from .._node import certificates, own_node, reboot, static_pods
from .._pki import x509
from .._runtime import runtime_releases
from .._runtime.container_runtimes import DOCKER, RUNTIMES
from .._system import commands
from . import limits, logs, network, next_start, node_network, probes, startup

_PORTS = {"kube-controller-manager": 10257, "kube-scheduler": 10259}
_RUNTIMES = {**{name: name for name in RUNTIMES if name != DOCKER}, "cri-dockerd": "cri-docker"}
"""By the name of a socket, its service."""
_LARGEST_KUBECONFIG = 1 << 16
STOPPED = "because its service is stopped"


@dataclass(frozen=True)
class Program:
    """A program of the cluster on this host.

    Attributes:
        error: why it does not work; empty if it does.
        log: with an error, the decisive line of its log.
        differences: flags that have other values in its process than in its manifest.
        ended_seconds: see ``static_pods.ended_seconds``.
    """

    error: str
    log: str
    differences: list[str]
    ended_seconds: float | None = None


@dataclass(frozen=True)
class Host:
    """The state of a host.

    Attributes:
        programs: by name, the kubelet, its runtime, the static pods, HAProxy and keepalived, if it has their files.
        servers: by path, the server in the kubeconfigs of the kubelet and the administrator.
        served: the certificates that its servers present; see ``Expiry.as_dict``.
        reboot: why it needs a reboot.
        probes, unprobed: see ``probes.send``.
        kubeconfigs: by path, what is wrong with the copies of admin.conf in the home folders of users.
        cgroup_drivers: those of containerd; none if it tells the kubelet its driver itself.
        unmapped_pods, without_hairpin: see ``network``.
        obstacles: subject, found, expected, action and code of each problem of ``startup``.
        next_start: the same of ``next_start``.
        used_up: see ``limits``.
        by_hand: see ``rewrites.describe``; only on control planes.
        pod_network: what the node has of it.
    """

    programs: dict[str, Program]
    servers: dict[str, str]
    served: list[dict[str, str]]
    reboot: list[str]
    probes: dict[str, dict[str, str]]
    unprobed: str
    kubeconfigs: dict[str, str]
    cgroup_drivers: list[str]
    unmapped_pods: list[str]
    without_hairpin: list[str]
    obstacles: list[list[str]]
    next_start: list[list[str]] = field(default_factory=list)
    used_up: list[list[Any]] = field(default_factory=list)
    by_hand: dict[str, Any] = field(default_factory=dict)
    pod_network: node_network.NodeNetwork = field(default_factory=node_network.NodeNetwork)

    @classmethod
    def from_dict(cls, values: dict[str, Any]) -> Host:
        """Build it from the result of ``observe``. A missing key is an error."""
        programs = {name: Program(**program) for name, program in values["programs"].items()}
        return cls(
            **{**values, "programs": programs, "pod_network": node_network.NodeNetwork(**values.get("pod_network", {}))}
        )


def observe(run: Callable[..., Any], version: versions.Version, timeout: float) -> dict[str, Any]:
    """Observe this host, and return a ``Host`` as a dictionary.

    Args:
        run: runs a command.
        version: of Kubernetes.
        timeout: seconds for one answer.
    """
    servers = {}
    for path in (constants.KUBELET_CONF, constants.ADMIN_CONF):
        with contextlib.suppress(ValueError):
            servers[path] = kubeconfig.parse(read_text(path) or "").server
    with ThreadPoolExecutor(8) as pool:
        programs = {name: pool.submit(_static_pod, name, timeout) for name in static_pods.NAMES if _manifest(name)}
        kubelet_files = (constants.KUBELET_CERTIFICATE, constants.SERVICE_MANAGER)
        if constants.KUBELET_CONF in servers or any(map(os.path.exists, kubelet_files)):
            programs["kubelet"] = pool.submit(_kubelet, timeout)
        runtime = (own_node.cri_socket(version) or "").removeprefix("unix://") if "kubelet" in programs else ""
        containerd = pool.submit(_configuration_of_containerd, runtime)
        unmapped = pool.submit(network.unmapped_pods, timeout)
        pod_network = pool.submit(node_network.observe, network.plugins(), timeout)
        served = pool.submit(certificates.served, timeout)
        probed, unprobed = probes.send(timeout)
        states = {name: future.result() for name, future in programs.items()}
    for name, path in (("haproxy", constants.HAPROXY), ("keepalived", constants.KEEPALIVED)):
        if os.path.exists(path):
            states[name] = _service(name, "" if any(static_pods.processes(name)) else "no process")
    for name in local_proxy.installed():
        program = os.path.basename(local_proxy.PROGRAM if name == local_proxy.PROXY else local_proxy.SCRIPT)
        states[name] = _service(name, "" if any(static_pods.processes(program)) else "no process")
    for name, service in _RUNTIMES.items():
        if runtime.endswith(f"/{name}.sock"):
            states[service] = _service(service, _socket_error(runtime, timeout))
    obstacles = startup.obstacles(states.keys() - {*static_pods.NAMES}, containerd.result())
    return asdict(
        Host(
            programs=states,
            servers=servers,
            served=[expiry.as_dict() for expiry in served.result()],
            reboot=reboot.reasons(run),
            probes=probed,
            unprobed=unprobed,
            kubeconfigs=stale_kubeconfigs(),
            cgroup_drivers=_cgroup_drivers(containerd.result()),
            unmapped_pods=unmapped.result(),
            pod_network=pod_network.result(),
            without_hairpin=network.without_hairpin(),
            obstacles=[
                [problem.subject, problem.found, problem.expected, problem.action, problem.code]
                for problem in obstacles
            ],
            next_start=[[*astuple(problem)[1:]] for problem in next_start.changes(states, containerd.result())],
            used_up=[[*use] for use in limits.nearly_used_up()],
        )
    )


def _socket_error(path: str, timeout: float) -> str:
    try:
        with socket.socket(socket.AF_UNIX) as client:
            client.settimeout(timeout)
            client.connect(path)
    except OSError as error:
        return f"no connection to {path} ({error.strerror or error})"
    return ""


def _configuration_of_containerd(runtime: str) -> str:
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        if runtime.endswith("/containerd.sock"):
            return commands.output(runtime_releases.containerd(), "config", "dump")
    return ""


def _cgroup_drivers(text: str) -> list[str]:
    """Return containerd's cgroup drivers, or none if the kubelet asks containerd for its driver.

    A current kubelet does so from version 3 of containerd's configuration on, which is containerd 2.
    """
    values = re.findall(r"(?im)^ *SystemdCgroup = (\w+)", text) if re.search(r"(?m)^version = 2$", text) else []
    return sorted({"systemd" if value == "true" else "cgroupfs" for value in values})


def stale_kubeconfigs() -> dict[str, str]:
    """Return by path what is wrong with the kubeconfigs for this cluster in the home folders of users."""
    faults = {}
    for path in sorted(path for home in ("/root", "/home/*") for path in glob.glob(f"{home}/.kube/config")):
        # Users own these paths, which can be pipes or devices.
        with contextlib.suppress(OSError, ValueError, x509.MalformedCertificate):
            if not os.path.isfile(path) or os.path.getsize(path) > _LARGEST_KUBECONFIG:
                continue
            admin, copy = (kubeconfig.parse(read_text(file) or "") for file in (constants.ADMIN_CONF, path))
            if copy.server != admin.server or not copy.ca:
                continue
            if not any(
                certificate.strip() and certificate.strip() in admin.ca for certificate in copy.ca.split("-----BEGIN")
            ):
                faults[path] = "the CA of another cluster"
            elif copy.certificate and x509.parse(copy.certificate).not_after.timestamp() < time.time():
                faults[path] = "an expired certificate"
    return faults


def _manifest(pod: str) -> str:
    return read_text(f"{constants.MANIFESTS}/{pod}.yaml") or ""


def _static_pod(pod: str, timeout: float) -> Program:
    wanted = dict(text.partition("=")[::2] for text in static_pods.arguments_of(_manifest(pod)))
    # Pods of users can run programs with the same name. The kubelet replaces $(NAME) in arguments.
    differences_by_process = [
        sorted(name for name in {*wanted, *flags} if wanted.get(name) != flags.get(name))
        for pid, flags in static_pods.processes(pod)
        if static_pods.is_trusted(pid, pod)
    ]
    error = _health_check_error(pod, wanted, timeout) if differences_by_process else "no process"
    differences = [
        name for name in min(differences_by_process, key=len, default=[]) if "$(" not in wanted.get(name, "")
    ]
    return Program(error, logs.of_static_pod(pod) if error else "", differences, static_pods.ended_seconds(pod))


def _health_check_error(pod: str, flags: dict[str, str], timeout: float) -> str:
    """Return the error of a static pod's own health check. ``own_node.etcd_state`` asks etcd."""
    try:
        if pod == "kube-apiserver":
            kube_api.local_admin(timeout).request("GET", "/readyz")
        elif pod in _PORTS:
            address = flags.get("bind-address", "0.0.0.0").replace("0.0.0.0", "127.0.0.1")
            server = url("::1" if address == "::" else address, int(flags.get("secure-port", _PORTS[pod])))
            JsonClient(server, unverified_context(), timeout).request("GET", "/healthz")
    except RequestFailed as error:
        return "" if str(error).startswith(constants.ADMIN_CONF) else str(error)  # that file has its own finding
    return ""


def _kubelet(timeout: float) -> Program:
    if not any(static_pods.processes("kubelet")):
        return _service("kubelet", "no process")
    if (own_node.kubelet_configuration() or {}).get("healthzPort") != 10248:
        return _service("kubelet", "")
    try:
        with contextlib.closing(http.client.HTTPConnection("localhost", 10248, timeout=timeout)) as connection:
            connection.request("GET", "/healthz")
            status = connection.getresponse().status
    except (OSError, http.client.HTTPException) as error:
        return _service("kubelet", f"no answer on its port 10248 ({error})")
    return _service("kubelet", "" if status == 200 else f"the status {status} on its port 10248")


def _service(unit: str, error: str) -> Program:
    """Describe a service of systemd. An old error must not seem to be the reason, so only its last lines count."""
    journal = ""
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        state = commands.output("systemctl", "show", "--property=LoadState,ActiveState", unit) if error else ""
        if {*state.split()} == {"LoadState=loaded", "ActiveState=inactive"}:  # a crash gives "failed" or "activating"
            return Program(f"{error}, {STOPPED}", "", [])
        journal = commands.output("journalctl", f"--unit={unit}", "--lines=8", "--output=cat") if error else ""
    return Program(error, logs.decisive(Scrubber().text(journal)), [])
