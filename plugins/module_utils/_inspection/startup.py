# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what would keep the programs of this host from starting again. They read their files only at their start."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
from collections.abc import Collection, Iterator

from .._common import constants
from .._common.files import read_text
from .._common.problems import Problem
from .._kubernetes import kubeconfig
from .._load_balancer import local_proxy
from .._node import static_pods
from .._runtime import runtime_releases
from .._system import commands
from . import network

_RESTORE = "Restore it from a backup. Or remove the host with remove_node.yml, and add it again with site.yml."
_PULLED_IN = ("WantedBy", "RequiredBy", "TriggeredBy")


def obstacles(services: Collection[str], containerd: str) -> list[Problem]:
    """Return the problems, with an empty host.

    Args:
        services: those of the cluster on this host.
        containerd: its effective configuration, or empty.
    """
    problems = [*_kubelet_files(), *_kubeconfigs(), *_plugins(containerd)]
    problems += (problem for service in sorted(services) for problem in _disabled(service))
    if "haproxy" in services:
        problems += _refused(constants.HAPROXY, "haproxy", "-c", "-f", constants.HAPROXY)
    if local_proxy.PROXY in services:
        problems += _refused(local_proxy.CONFIGURATION, "haproxy", "-c", "-f", local_proxy.CONFIGURATION)
    if "containerd" in services and not containerd:
        problems += _refused("/etc/containerd/config.toml", runtime_releases.containerd(), "config", "dump")
    return problems


def _kubelet_files() -> Iterator[Problem]:
    for pid, flags in static_pods.processes("kubelet"):
        if "kubepods" in (read_text(f"/proc/{pid}/cgroup") or ""):
            continue  # a pod can run a cluster of its own
        is_joining = os.path.exists(flags.get("bootstrap-kubeconfig", ""))
        for path in (flags.get("config", ""), "" if is_joining else flags.get("kubeconfig", "")):
            if path.startswith("/") and not os.path.exists(path):
                yield Problem(
                    "", path, "no file", "one, without which the kubelet cannot start", _RESTORE, "MissingFiles"
                )


def _kubeconfigs() -> Iterator[Problem]:
    for path in (constants.KUBELET_CONF, constants.CONTROLLER_MANAGER_CONF, constants.SCHEDULER_CONF):
        text = read_text(path)
        if text is not None and not _is_complete(text):
            yield Problem("", path, "an incomplete kubeconfig", "a complete one", _RESTORE, "DamagedFile")


def _is_complete(text: str) -> bool:
    try:
        key = kubeconfig.parse(text).key
    except ValueError:
        return False
    return "-----END" in key or any(map(kubeconfig.user_of(text).get, ("client-key", "token", "tokenFile", "exec")))


def _plugins(containerd: str) -> Iterator[Problem]:
    folders = re.findall(r"""['"](/[^'"]*)""", " ".join(re.findall(r"(?m)^ *bin_dirs? = (.*)", containerd)))
    for name in sorted({str(plugin.get("type")) for plugin in network.plugins()}) if folders else ():
        if not any(os.path.exists(f"{folder}/{name}") for folder in folders):
            expected, action = "one, without which no pod starts", "Run site.yml, or restart the pod network's pod."
            yield Problem("", f"{folders[0]}/{name}", "no file", expected, action, "MissingFiles")


def _disabled(service: str) -> Iterator[Problem]:
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        output = commands.output("systemctl", "show", f"--property=UnitFileState,{','.join(_PULLED_IN)}", service)
        unit = dict(line.partition("=")[::2] for line in output.splitlines())
        state = unit.get("UnitFileState", "")
        if state == "masked" or (state == "disabled" and not any(map(unit.get, _PULLED_IN))):
            action = f"Run `systemctl {'unmask' if state == 'masked' else 'enable'} {service}`."
            yield Problem(
                "", f"{service}.service", f"a {state} service", "one that starts at boot", action, "ChangedHost"
            )


def _refused(path: str, program: str, *arguments: str) -> Iterator[Problem]:
    try:
        commands.output(program, *arguments)
    except subprocess.CalledProcessError:
        # Its message can quote a password.
        action = f"See `{program} {' '.join(arguments)}`, and correct the file."
        yield Problem("", path, f"a file that {program} refuses", "one with which it starts", action, "DamagedFile")
    except (OSError, subprocess.SubprocessError):
        return
