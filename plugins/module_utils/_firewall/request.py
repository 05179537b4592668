# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run asks of a host's firewall, and how it calls the firewall's programs."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from .._common.changes import ChangeFailed
from .._common.files import find_program

Runner = Callable[[list[str]], tuple[int, str, str]]


@dataclass(frozen=True)
class Request:
    """The options of the module ``host_firewall``, which documents them. The defaults ask for nothing."""

    ports: Sequence[str] = ()
    protocols: Sequence[str] = ()
    subnets: Sequence[str] = ()
    pod_interface: str = ""
    load_balancer_port: int = 0
    vrrp_peers: Sequence[str] = ()
    interfaces: Sequence[str] = ()
    address: str = ""

    @property
    def all_ports(self) -> list[str]:
        return [*self.ports, *([f"{self.load_balancer_port}/tcp"] if self.load_balancer_port else [])]


class Edit(NamedTuple):
    """How one firewall has to change.

    Attributes:
        before: the rules of this collection that it has.
        after: those that it gets.
        commands: they make the change.
    """

    before: Sequence[str] = ()
    after: Sequence[str] = ()
    commands: Sequence[Sequence[str]] = ()


def output(run: Runner, command: Iterable[str]) -> str:
    """Return the output of a command.

    Raises:
        ChangeFailed: it fails.
    """
    program, *arguments = command
    code, printed, error = run([find_program(program) or program, *arguments])
    if code != 0:
        raise ChangeFailed(
            f"{' '.join([program, *arguments])}: found exit code {code} ({error.strip() or printed.strip()}), "
            "expected 0 [CommandFailed]. Correct the cause, and run again."
        )
    return printed
