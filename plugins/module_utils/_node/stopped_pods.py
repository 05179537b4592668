# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stop and start static pods by moving their manifests to another folder and back."""

from __future__ import annotations

import contextlib
import os
import signal
import time
from collections.abc import Iterable

from .._common import constants
from .._common.problems import Problem, Refusal
from .._system import systemd
from . import static_pods

# The folder for manifests of stopped pods. It is on the same file system, so that a move is atomic.
FOLDER = f"{constants.KUBERNETES}/kubeadm.ha-aside"

ETCD = "etcd"
# In the order of their start.
CONTROL_PLANE = constants.CONTROL_PLANE_PODS

# The kubelet's grace period for static pods.
_GRACE_SECONDS = 30.0
_ASK_AGAIN_SECONDS = 5.0


def manifest(pod: str) -> str:
    return f"{constants.MANIFESTS}/{pod}.yaml"


def aside(pod: str) -> str:
    """The path of its manifest while it is stopped."""
    return f"{FOLDER}/{pod}.yaml"


def found_aside(pods: Iterable[str]) -> list[str]:
    return [pod for pod in pods if os.path.exists(aside(pod))]


def found_in_place(pods: Iterable[str]) -> list[str]:
    return [pod for pod in pods if os.path.exists(manifest(pod))]


def put_aside(pods: Iterable[str]) -> list[str]:
    """Stop these pods by moving their manifests, and return those that had one."""
    moved = found_in_place(pods)
    if moved:
        os.makedirs(FOLDER, mode=0o700, exist_ok=True)
    for pod in moved:
        os.replace(manifest(pod), aside(pod))
    return moved


def put_back(pods: Iterable[str]) -> list[str]:
    """Start these pods in this order, and return those that were stopped."""
    moved = found_aside(pods)
    for pod in moved:
        os.replace(aside(pod), manifest(pod))
    tidy()
    return moved


def tidy() -> None:
    """Remove the folder if it is empty."""
    with contextlib.suppress(OSError):
        os.rmdir(FOLDER)


def pids(program: str, **flags: str) -> list[int]:
    """The ids of a program's processes with these flags. Their names have underscores for dashes."""
    wanted = {name.replace("_", "-"): value for name, value in flags.items()}.items()
    return [pid for pid, found in static_pods.processes(program) if wanted <= found.items()]


def runs(program: str, **flags: str) -> bool:
    return bool(pids(program, **flags))


def end(host: str, programs: Iterable[str], seconds: float, **flags: str) -> None:
    """Wait until these programs have ended, and end them if the kubelet does not.

    A kubelet without a connection to the API does not stop pods after its own restart (deletePod in its kubelet.go:
    "sources aren't ready"). It does not start them again either.

    Args:
        host: the host of the problem.
        programs: names of programs whose manifests were moved.
        seconds: how long to wait.
        flags: only processes with these flags; see ``pids``.

    Raises:
        Refusal: a program still runs after this time.
    """
    names, began, asked = list(programs), time.monotonic(), -_ASK_AGAIN_SECONDS
    while found := {name: running for name in names if (running := pids(name, **flags))}:
        since = time.monotonic() - began
        if since > seconds:
            running, action = f"{', '.join(found)} running after {seconds:.0f} s", "See the kubelet's journal."
            raise Refusal([Problem(host, "static pods", running, "stopped pods", action, "PodStillRunning")])
        if since - asked >= _ASK_AGAIN_SECONDS:
            asked = since
            for pid in (pid for each in found.values() for pid in each):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGTERM if since < _GRACE_SECONDS else signal.SIGKILL)
        time.sleep(0.2)


def hasten_kubelet(host: str, run: systemd.Runner) -> None:
    """Restart the kubelet only to spare a wait. So not if that would start a new kubelet before its turn.

    With ``cluster_install_method: existing``, users install it before an upgrade.
    """
    if not any(systemd.is_replaced(str(pid)) for pid in pids("kubelet")):
        restart_kubelet(host, run)


def restart_kubelet(host: str, run: systemd.Runner) -> None:
    """Restart the kubelet, so that it reads its manifests again. Its pods continue to run.

    Raises:
        Refusal: the restart fails.
    """
    code, _output, error = run(["systemctl", "restart", "kubelet.service"])
    if code != 0:
        found, action = f"a failed restart ({error.strip()})", "See the kubelet's journal."
        raise Refusal([Problem(host, "kubelet", found, "a running kubelet", action, "ServiceFailed")])
