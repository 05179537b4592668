# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The protections that a new cluster has by default, and that an upgrade brings to a running one. Pure.

Each other file of this package has a function ``offer`` for one protection. It returns None if the cluster has the
protection, or if the inventory turns it off.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem


@dataclass(frozen=True)
class Protection:
    """A protection that the cluster lacks.

    Attributes:
        name: its key in the result. Its plays are for the group ``upgrade_NAME``.
        title: what the printed plan calls it.
        action: what the run does to bring it.
        hosts: those in its group.
        options: what its plays need.
        obstacle: why the run leaves it out, such as a lack of room or a setting of the user.
        choice: the harm that it could do. The user has to turn it on or off first. An obstacle has precedence.
    """

    name: str
    title: str
    action: str = ""
    hosts: Collection[str] = ()
    options: Mapping[str, Any] = field(default_factory=dict)
    obstacle: str = ""
    choice: Problem | None = None


@dataclass
class Protections:
    """What one run does about the protections that the cluster lacks."""

    brought: list[Protection] = field(default_factory=list)
    left_out: list[Protection] = field(default_factory=list)
    refusals: list[Problem] = field(default_factory=list)

    def lines(self) -> list[str]:
        lines = [f"  brings {protection.title}: {protection.action}" for protection in self.brought]
        lines += [f"  leaves out {protection.title}, because {protection.obstacle}" for protection in self.left_out]
        return ["Protections:", *lines] if lines else []

    def result(self) -> dict[str, dict[str, Any]]:
        return {
            protection.name: {
                "action": protection.action,
                "hosts": sorted(protection.hosts),
                "options": dict(protection.options),
            }
            for protection in self.brought
        }


def choice(variable: str, *, found: str, action: str) -> Problem:
    """Return the request to set this variable. ``found`` is what the protection could harm."""
    return Problem(CLUSTER, variable, f"no value, and {found}", "your choice", action, "ChoiceNeeded")


def decide(offers: Iterable[Protection | None], *, continues: bool) -> Protections:
    """Sort the offers. A run that ``continues`` interrupted work waits for no choice, and leaves such offers out."""
    protections = Protections()
    for offer in filter(None, offers):
        if offer.obstacle:
            protections.left_out.append(offer)
        elif offer.choice and continues:
            protections.left_out.append(replace(offer, obstacle=f"you have to set {offer.choice.subject} first"))
        elif offer.choice:
            protections.refusals.append(offer.choice)
        else:
            protections.brought.append(offer)
    return protections
