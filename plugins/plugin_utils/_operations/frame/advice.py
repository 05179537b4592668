# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next command after a refusal or a report, as data. Pure.

It is read from the advice that people get, so that the two cannot disagree.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import takewhile
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from ..._input.advice import extra_variable
from ..._state.unfinished import DRAIN, RESTORE, Unfinished
from .. import recover
from ..site import build

# Not reset.yml and remove_node.yml: advice names them only as a choice for a person.
_PLAYBOOK = re.compile(
    r"\b(recover|site|upgrade|reboot|certificates|encryption|etcd_maintenance)(?:\.yml| -i INVENTORY)"
)
_VARIABLE = re.compile(r"(?:-e|with) ([a-z]+_\w+)=([^\s,]*[^\s,.])")
# No command helps, until a person has changed the input.
_OF_INPUT = re.compile(r".*Variables?|MissingHosts|TasksLeftOut|UndefinedName|UnusedGroup|PlanNotApproved")
_BROKEN = re.compile(
    r"Unreachable|NoAPIServer|ControlPlaneNodesReady|Etcd(Quorum|Unreachable|MemberUnhealthy|DataLost)"
)


@dataclass(frozen=True)
class Command:
    """A playbook with extra variables. With ``repeat``, it also has the options of this run."""

    playbook: str
    variables: Mapping[str, Any] = field(default_factory=dict)
    repeat: bool = False

    def __str__(self) -> str:
        given = [extra_variable(name, str(value)) for name, value in self.variables.items()]
        same = "the same command, with" if given else "the same command again"
        return " ".join([same if self.repeat else f"ansible-playbook kubeadm.ha.{self.playbook} -i INVENTORY", *given])


def _in(text: str, operation: str) -> Iterator[Command]:
    named, first = _PLAYBOOK.search(text), _VARIABLE.search(text)
    given = dict(_VARIABLE.findall(text))
    if first and (not named or first.start() < named.start()):
        # A placeholder such as FILE, or two values for one name, needs the decision of a person.
        if len({*_VARIABLE.findall(text)}) == len(given) and not any(map(str.isupper, given.values())):
            yield Command(operation, given, repeat=True)
    elif named and (given or named[1] != operation):
        yield Command(named[1], given)


def after(operation: str, problems: Collection[Problem], work: Sequence[Unfinished]) -> Command | None:
    """What leads on from these errors or findings: first to a working cluster, then to the end of unfinished work."""
    codes = {one.code for one in problems}
    if "OperationRunning" in codes:
        return Command(operation, repeat=True)
    if operation != "health" and any(map(_OF_INPUT.fullmatch, codes)):
        return None
    continuing = {one.playbook: Command(one.playbook, one.variables) for one in reversed(work)}
    # A dead worker stops nothing, and can return. A reboot needs a cluster without other faults.
    urgent = sorted(problems, key=lambda one: (one.code == "RebootDue", one.code == "NodeNotReady"))
    # The advice for a downgrade names the rollback only as a choice for a person.
    named = [command for one in urgent if one.code != "Downgrade" for command in _in(one.action, operation)]
    named = [one if one.variables else continuing.get(one.playbook, one) for one in named]
    # A cordon is never the reason for a refusal, nor is work that has to wait for this operation.
    earlier = takewhile(lambda one: one.playbook != operation, work)
    others = [Command(one.playbook, one.variables) for one in earlier if one.name != DRAIN or not named]
    if "CertificateExpired" in codes and operation != "certificates":
        return Command("certificates", {"certificates_renew": "true"})
    # The path of a snapshot can be any text, so it is not read from the advice.
    restores = [continuing["recover"] for one in work if one.name == RESTORE and "recover_snapshot" in one.variables]
    if operation == "recover":
        return next(iter(named + others), None)
    if any(map(_BROKEN.fullmatch, codes)) or any(one.name == RESTORE for one in work):
        return next(
            (one for one in restores + named if one.playbook == "recover" and one.variables), Command("recover")
        )
    return next(iter(named + others if codes == {"Confirmation"} else others + named), None)


def of_diagnosis(made: recover.Recovery, work: Sequence[Unfinished]) -> Command | None:
    """The same after recover.yml has changed nothing."""
    if any(one.subject == "recover_confirm" for one in made.refusals):
        texts = [*(case.remedy for case in made.cases), *(one.action for one in made.refusals)]
        word = next((found[1] for text in texts if (found := re.search(r"recover_confirm=([\w-]+)", text))), "")
        return Command("recover", {"recover_apply": "true", "recover_confirm": word}, repeat=True) if word else None
    # No control plane joins or restarts beside a dead member.
    unlisted = (
        case.remedy for case in made.cases if case.kind == recover.NOT_IN_INVENTORY and "member" in case.subject.split()
    )
    if not made.refusals and (dead := [name for text in unlisted for _variable, name in _VARIABLE.findall(text)]):
        return Command("recover", {"recover_apply": "true", "recover_forget": ",".join(dead)}, repeat=True)
    joins = made.after and build.joining(made.after)
    if not made.refusals and (len(made.actions) > 1 or made.small.hosts or made.small.labels or joins):
        return Command("recover", {"recover_apply": "true"}, repeat=True)
    if lost := [case.subject for case in made.cases if case.kind == recover.STOPS_ROTATION]:
        return Command("remove_node", {"remove_node_name": min(lost)})
    return after("recover", made.refusals or [one.problem for one in made.findings], work)
