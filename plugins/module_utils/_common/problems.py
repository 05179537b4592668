# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One form for everything that is wrong: subject, found, expected, what to do, and a code to search for."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TypeVar

CLUSTER = "cluster"
T = TypeVar("T")
# Passwords can contain @ and /. The scheme can be missing.
_QUERY_IN_URL = re.compile(r"(?<!\w)(\w+://[^\s?'\"]+\?)[^\s'\"]+")
_LOGIN_IN_URL = re.compile(
    r"(?:(?<!\w)(\w+://)(?:[^\s/@:]*:\S*|[^\s/@]+)|(?<![\w.%+-])[\w.%+-]+:[^\s/]\S*)@(?!sha256:[0-9a-f]{64})"
)
# Nobody reads such a word, and the search for logins in it would take minutes.
_LONG_WORD = re.compile(r"(?<!\S)\S{5000,}")


@dataclass(frozen=True, order=True)
class Problem:
    """One error or warning.

    Attributes:
        host: inventory name of the host, or ``CLUSTER``.
        subject: the thing that has the problem.
        found: its state.
        expected: the state that it should have.
        action: what a person does about it.
        code: leads from the message to its source and to docs/messages.md. Where kubeadm has a name for the check,
            the code is this name.
    """

    host: str
    subject: str
    found: str
    expected: str
    action: str
    code: str = ""

    def __str__(self) -> str:
        code = f" [{self.code}]" if self.code else ""
        text = f"{self.host}: {self.subject}: found {self.found}, expected {self.expected}{code}. {self.action}"
        return without_secrets(text)


def without_secrets(text: str) -> str:
    """The text without logins and queries in its URLs, which can contain tokens."""
    text = _LONG_WORD.sub(lambda word: f"({len(word[0])} characters)", text)
    return _QUERY_IN_URL.sub(r"\1***", _LOGIN_IN_URL.sub(r"\1***@", text))


class Failure(Exception):
    """An expected error. Its message has the form of a ``Problem``, and is all that the user needs."""


class Refusal(Failure):
    """The run does not continue because of these problems."""

    def __init__(self, problems: Iterable[Problem]) -> None:
        self.problems = sorted(set(problems))
        super().__init__(describe(self.problems))


def refuse(problems: Iterable[Problem | None]) -> None:
    """End if there are problems. None is no problem.

    Raises:
        Refusal: there are some.
    """
    found = [problem for problem in problems if problem]
    if found:
        raise Refusal(found)


def describe(problems: Iterable[Problem]) -> str:
    """All problems as text, a line each, those of one host together."""
    return "\n".join(str(problem) for problem in sorted(set(problems)))


def report(warnings: Iterable[Problem], errors: Iterable[Problem] = ()) -> list[str]:
    """The lines of a printed plan for its warnings, and for errors if they do not end the run."""
    return [
        f"  {heading}: {problem}"
        for heading, problems in (("Warning", warnings), ("Error", errors))
        for problem in sorted(set(problems))
    ]


def by_value(values: Mapping[str, T]) -> dict[T, list[str]]:
    """The hosts that have each value, sorted."""
    hosts: dict[T, list[str]] = {}
    for host, value in sorted(values.items()):
        hosts.setdefault(value, []).append(host)
    return hosts


def alike(values: Mapping[str, T | None]) -> Iterator[tuple[str, T, str]]:
    """Each host that has the same value as others, with this value and the names of the others. None is no value."""
    for value, hosts in by_value(values).items():
        for host in hosts if value is not None and len(hosts) > 1 else ():
            yield host, value, ", ".join(other for other in hosts if other != host)


def some(names: Sequence[str]) -> str:
    """The first few of many names, and how many more there are."""
    return ", ".join(names[:5]) + (f" and {len(names) - 5} more" if len(names) > 5 else "")
