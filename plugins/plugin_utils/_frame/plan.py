# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The value that the ``plan()`` of each operation returns. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, by_value
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal.writes import Writes

from .approval import Change

UNCHANGED = "Nothing was changed."
STOPPED = "The run has stopped."


def failure_of(messages: Collection[str]) -> str:
    """Return the ``failure`` of a plan for the messages with which modules have refused, each of them once."""
    return "\n  Error: ".join([UNCHANGED, *dict.fromkeys(messages)]) if messages else ""


@dataclass(frozen=True)
class Step:
    """One piece of work, with its description and its condition.

    Attributes:
        description: what happens, in words for people. A step without one changes nothing that the
            other steps do not name.
        hosts: the condition. The step is due on these hosts, and without any it is no part of the plan. A step that no
            play does on its own can name another subject here, such as ``CLUSTER``.
        group: the plan puts the hosts into this group, by which the step's play selects them.
        subject: the plan names this once, instead of each host.
        rebuilds: it creates or destroys its subject.
        is_routine: see ``Change``.
        covered_by: see ``Change``.
        writes: its files on each of the hosts. The run does not begin if one of them cannot be written.
    """

    description: str
    hosts: Collection[str]
    group: str = ""
    subject: str = ""
    rebuilds: bool = False
    is_routine: bool = False
    covered_by: str = ""
    writes: Writes | None = None

    @property
    def changes(self) -> list[Change]:
        """What a person approves of this step."""
        if not self.description or not self.hosts:
            return []
        subjects = [self.subject] if self.subject else self.hosts
        return [
            Change(subject, self.description, self.rebuilds, self.is_routine, self.covered_by) for subject in subjects
        ]


def each(descriptions: Mapping[str, str], group: str = "", *, covered_by: str = "") -> list[Step]:
    """Return the steps for work that has its own description on each host. Hosts with the same one share a step."""
    return [Step(text, hosts, group, covered_by=covered_by) for text, hosts in by_value(descriptions).items()]


@dataclass(frozen=True)
class Plan:
    """All that an operation has decided.

    Attributes:
        steps: the work of the run, in the order in which it happens.
        text: what the run prints above the steps: the state, reasons and warnings. It repeats no step.
        refusals: why the run must not begin.
        heading: the line above the refusals.
        failure: ends the run like a refusal. It is a whole message, such as one that quotes the modules.
        left: errors with which the run goes on, and fails at its end.
        values: what the plays read from the registered result.
        digests: of charts and manifests. The approval covers their content, which no step shows.
        continues: it is the second plan of a run, whose steps complete those of the first.
    """

    steps: Sequence[Step] = ()
    text: str = ""
    refusals: Collection[Problem] = ()
    heading: str = UNCHANGED
    values: Mapping[str, Any] = field(default_factory=dict)
    digests: Sequence[str | None] | None = None
    failure: str = ""
    left: Collection[Problem] | None = None
    continues: bool = False

    @property
    def changes(self) -> list[Change]:
        """What a person approves, each change once."""
        return list(dict.fromkeys(change for step in self.steps for change in step.changes))

    @property
    def writes(self) -> dict[str, Writes]:
        """The files of all steps, for each host that has any."""
        by_host: dict[str, Writes] = {}
        for step in self.steps:
            if step.writes is None or step.writes == Writes():
                continue
            for host in step.hosts:
                writes = by_host.setdefault(host, Writes())
                writes.overwritten += step.writes.overwritten
                writes.replaced += step.writes.replaced
                writes.folders |= step.writes.folders
        return by_host

    @property
    def groups(self) -> dict[str, list[str]]:
        """The groups of each host that has any."""
        groups: dict[str, list[str]] = {}
        for step in self.steps:
            for host in step.hosts if step.group else ():
                names = groups.setdefault(host, [])
                if step.group not in names:
                    names.append(step.group)
        return groups
