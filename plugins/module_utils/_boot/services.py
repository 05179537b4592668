# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the services that run now, and that the boot does not start."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from .._common.problems import Problem
from .._system import commands
from . import units
from .loss import Loss

_SSH = ("ssh.service", "sshd.service", "ssh.socket", "sshd.socket")
_OF_THE_NODE = ("kubelet.service", "containerd.service", "crio.service", "bridge-network.service")
_TARGETS_WITHOUT_SERVICES = ("rescue.target", "emergency.target")
_CODE = "ChangedHost"


def losses(run: commands.Runner) -> Iterator[Loss]:
    network, default = units.show(run, "network.target", "default.target")
    yield from judge(units.show(run, "*.service", "ssh*.socket"), network.get("After", "").split())
    if default["Id"] in _TARGETS_WITHOUT_SERVICES:
        action = "Run `systemctl set-default multi-user.target`."
        yield Loss(Problem("", "default.target", default["Id"], "one that starts the services", action, _CODE))


def judge(loaded: Collection[units.Unit], of_network: Collection[str]) -> Iterator[Loss]:
    """Judge the active units. ``of_network`` has the names of those that set the network up."""
    active = [unit for unit in loaded if unit.get("ActiveState") == "active"]
    for unit in filter(units.is_left_out, active):
        name, state = unit["Id"], unit["UnitFileState"]
        if name in _SSH and _other_ssh_starts(name, active):
            continue
        if unit.get("Type") == "dbus" and name != "NetworkManager.service":
            continue  # its first client starts it
        found = "a service that is enabled only until the reboot" if "runtime" in state else f"a {state} service"
        action = f"Run `systemctl {'unmask' if state == 'masked' else 'enable'} {name}`."
        problem = Problem("", name, found, "one that starts at boot", action, _CODE)
        yield Loss(problem, is_fatal=name in (*_SSH, *_OF_THE_NODE, *of_network))


def _other_ssh_starts(name: str, active: Collection[units.Unit]) -> bool:
    return any(unit["Id"] in _SSH and unit["Id"] != name and unit["UnitFileState"] == "enabled" for unit in active)
