# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next command after a refusal or a report, as data. Pure.

It is read from the advice that people get, which is the ``action`` of a ``Problem``, so that the two cannot disagree.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import takewhile
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from .._input.advice import extra_variable
from .._state.unfinished import DRAIN, RESTORE, Unfinished

# Not reset.yml and remove_node.yml: advice names them only as a choice for a person.
_PLAYBOOK = re.compile(
    r"\b(recover|site|upgrade|reboot|certificates|encryption|etcd_maintenance|pools|change_network)"
    r"(?:\.yml| -i INVENTORY)"
)
_VARIABLE = re.compile(r"(?:-e|with) ([a-z]+_\w+)=([^\s,]*[^\s,.])")
# No command helps, until a person has changed the input.
_INPUT_ERROR = re.compile(r".*Variables?|MissingHosts|TasksLeftOut|UndefinedName|UnusedGroup|PlanNotApproved")
# With these codes, recover.yml comes first.
_BROKEN_CLUSTER = re.compile(
    r"Unreachable|NoAPIServer|ControlPlaneNodesReady|Etcd(Quorum|Unreachable|MemberUnhealthy|DataLost|DataDiffers)"
)
# The advice for these codes comes last. A dead worker stops nothing, and can return. A reboot needs a cluster without
# other faults.
_LOW_PRIORITY = {"NodeNotReady": 1, "RebootDue": 2}


@dataclass(frozen=True)
class Command:
    """A playbook with extra variables. With ``repeat``, it also has the options of this run."""

    playbook: str
    variables: Mapping[str, Any] = field(default_factory=dict)
    repeat: bool = False

    def __str__(self) -> str:
        arguments = [extra_variable(name, str(value)) for name, value in self.variables.items()]
        if not self.repeat:
            return " ".join([f"ansible-playbook kubeadm.ha.{self.playbook} -i INVENTORY", *arguments])
        if arguments:
            return " ".join(["the same command, with", *arguments])
        return "the same command again"


def _command_in(text: str, operation: str) -> Command | None:
    """Return the command that this advice names, if it differs from the one that has just run.

    "Run site.yml with -e a_b=c" names another playbook. "Add -e a_b=c" repeats the present one with this variable.
    """
    if "remove_node.yml -e " in text:
        return None  # its variable is not one for the present playbook
    playbook = _PLAYBOOK.search(text)
    first_variable = _VARIABLE.search(text)
    assignments = _VARIABLE.findall(text)
    variables = dict(assignments)
    if first_variable and (not playbook or first_variable.start() < playbook.start()):
        # A placeholder such as FILE, or two values for one name, needs the decision of a person.
        has_alternatives = len(set(assignments)) != len(variables)
        has_placeholder = any(value.isupper() for value in variables.values())
        if has_alternatives or has_placeholder:
            return None
        return Command(operation, variables, repeat=True)
    if playbook and (variables or playbook[1] != operation):
        return Command(playbook[1], variables)
    return None


def after(operation: str, problems: Collection[Problem], unfinished_work: Sequence[Unfinished]) -> Command | None:
    """Return the command that leads on from these errors or findings.

    It leads first to a working cluster, and then to the end of unfinished work.
    """
    codes = {problem.code for problem in problems}
    if "OperationRunning" in codes:
        return Command(operation, repeat=True)
    if operation != "health" and any(_INPUT_ERROR.fullmatch(code) for code in codes):
        return None
    if "CertificateExpired" in codes and operation != "certificates":
        return Command("certificates", {"certificates_renew": "true"})

    advised = _advised_commands(operation, problems, unfinished_work)
    is_broken = any(_BROKEN_CLUSTER.fullmatch(code) for code in codes)
    is_half_restored = any(work.name == RESTORE for work in unfinished_work)
    if operation != "recover" and (is_broken or is_half_restored):
        return _recover_command(advised, unfinished_work)

    # A cordon is never the reason for a refusal, nor is work that has to wait for this operation.
    earlier_work = takewhile(lambda work: work.playbook != operation, unfinished_work)
    continuations = [
        Command(work.playbook, work.variables) for work in earlier_work if work.name != DRAIN or not advised
    ]
    if operation == "recover" or codes == {"Confirmation"}:
        candidates = advised + continuations
    else:
        candidates = continuations + advised
    return candidates[0] if candidates else None


def _advised_commands(
    operation: str, problems: Collection[Problem], unfinished_work: Sequence[Unfinished]
) -> list[Command]:
    """Return the commands that the problems name, the most urgent first."""
    commands = []
    for problem in sorted(problems, key=lambda problem: _LOW_PRIORITY.get(problem.code, 0)):
        if problem.code == "Downgrade":
            continue  # its advice names the rollback only as a choice for a person
        command = _command_in(problem.action, operation)
        if command and command.variables:
            commands.append(command)
        elif command:
            commands.append(_continuation(command.playbook, unfinished_work) or command)
    return commands


def _continuation(playbook: str, unfinished_work: Sequence[Unfinished]) -> Command | None:
    """Return this playbook with the variables that continue its most urgent unfinished work, if it has any."""
    for work in unfinished_work:
        if work.playbook == playbook:
            return Command(playbook, work.variables)
    return None


def _recover_command(advised: Sequence[Command], unfinished_work: Sequence[Unfinished]) -> Command:
    """Return recover.yml with the variables of an unfinished restore or of the advice, or else without any."""
    # The path of a snapshot can be any text, so it is not read from the advice.
    if any(work.name == RESTORE and "recover_snapshot" in work.variables for work in unfinished_work):
        restore = _continuation("recover", unfinished_work)
        if restore and restore.variables:
            return restore
    for command in advised:
        if command.playbook == "recover" and command.variables:
            return command
    return Command("recover")
