# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a kubelet from kubespray's files to kubeadm's, and back.

The copy of the unit is written first, and kubespray's configuration is put aside last. While both exist, a run was
interrupted, and ``restore`` leads back to the start.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from functools import partial

from .._common import constants, yaml_text
from .._common.changes import Change, file_change
from .._common.files import read_text
from .._common.problems import Problem, Refusal
from .._kubeadm import kubelet_flags
from .._node import own_node, programs, static_pods, stopped_pods
from .._system import systemd

UNIT = "/etc/systemd/system/kubelet.service"
DROP_IN = f"{UNIT}.d/10-kubeadm.conf"
TIMER = "k8s-certs-renew.timer"

_FLAGS_IN_DROP_IN = ("--bootstrap-kubeconfig=", "--kubeconfig=", "--config=")
_SOCKET = "container-runtime-endpoint"
_KUBESPRAY_FLAGS = {"config": constants.KUBESPRAY_KUBELET, "kubeconfig": constants.KUBELET_CONF}


def is_pending() -> bool:
    return os.path.exists(constants.KUBESPRAY_KUBELET)


def flags_file(arguments: Sequence[str], former: str, configuration: str = "") -> str:
    """Return kubeadm's file with the arguments of the running kubelet. kubeadm finds the runtime's socket in it.

    That flag overrides the kubelet's ``configuration``, so it gets the value from there.

    Raises:
        Refusal: systemd would read another value from it.
    """
    kept = [argument for argument in arguments if not argument.startswith(_FLAGS_IN_DROP_IN)]
    for argument in kept:
        if re.search(r"""[\s"'\\$`]""", argument):
            action = "Move it to the kubelet's configuration with kubespray first."
            found, expected = f"spaces or quotes in {argument.partition('=')[0]}", "flags without them"
            raise Refusal([Problem(own_node.identity() or "", "kubelet", found, expected, action, "KubeletUnit")])
    socket = []
    former_socket = dict(kubelet_flags.parse(former)).get(_SOCKET)
    if former_socket and not any(argument.startswith(f"--{_SOCKET}") for argument in kept):
        configured = yaml_text.load(configuration, constants.KUBESPRAY_KUBELET).get("containerRuntimeEndpoint")
        socket = [f"--{_SOCKET}={configured or former_socket}"]
    return f'KUBELET_KUBEADM_ARGS="{" ".join([*socket, *kept])}"\n'


def _running_arguments() -> list[str]:
    for pid, flags in static_pods.processes("kubelet"):
        if _KUBESPRAY_FLAGS.items() <= flags.items():
            return (read_text(f"/proc/{pid}/cmdline") or "").split("\0")[1:-1]
    expected = f"a process that reads {' and '.join(_KUBESPRAY_FLAGS.values())}"
    raise Refusal([Problem(own_node.identity() or "", "kubelet", "none", expected, "Start it.", "KubeletUnit")])


def switch(run: systemd.Runner, drop_in: str, unit: str | None, *, check_mode: bool) -> Iterator[Change]:
    """Yield the changes from kubespray's files to kubeadm's. Without a new unit, that of kubespray stays."""
    if check_mode and os.path.exists(constants.KUBESPRAY_UNIT):
        return  # a real run restores the kubelet first
    configuration = read_text(constants.KUBESPRAY_KUBELET) or ""
    flags = flags_file(_running_arguments(), read_text(programs.FLAGS_FILE) or "", configuration)
    yield from file_change(
        constants.KUBESPRAY_UNIT, read_text(constants.KUBESPRAY_UNIT) or read_text(UNIT) or "", 0o600
    )
    yield from file_change(constants.KUBELET_CONFIGURATION, configuration, 0o644)
    yield from file_change(programs.FLAGS_FILE, flags, 0o644)
    yield from file_change(DROP_IN, drop_in, 0o644)
    if unit:
        yield from file_change(UNIT, unit, 0o644)
    yield Change("kubelet.service", "kubespray's files", "kubeadm's files", partial(_restart, run))


def restore(run: systemd.Runner) -> Iterator[Change]:
    """Yield the changes back to kubespray's files. Those in /var/lib/kubelet stay: its kubelet does not read them."""
    copy = read_text(constants.KUBESPRAY_UNIT)
    if not copy:
        return
    yield from file_change(UNIT, copy, 0o644)
    if os.path.exists(DROP_IN):
        yield Change(DROP_IN, read_text(DROP_IN) or "", "", partial(os.unlink, DROP_IN))
    yield Change("kubelet.service", "kubeadm's files", "kubespray's files", partial(_restart, run))
    yield Change(constants.KUBESPRAY_UNIT, copy, "", partial(os.unlink, constants.KUBESPRAY_UNIT))


def finish(run: systemd.Runner) -> Iterator[Change]:
    """Yield the changes that stop kubespray's timer for certificates, and put its configuration aside."""
    timer, path = systemd.show(run, TIMER), constants.KUBESPRAY_KUBELET
    if timer.active or timer.enabled:
        yield Change(TIMER, "enabled", "disabled", partial(systemd.control, run, "disable", "--now", TIMER))
    yield Change(path, "there", f"renamed to {path}.kubespray", partial(os.replace, path, f"{path}.kubespray"))


def _restart(run: systemd.Runner) -> None:
    systemd.control(run, "daemon-reload")
    stopped_pods.restart_kubelet(own_node.identity() or "", run)
