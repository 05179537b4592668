# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One form for everything that is wrong: subject, found, expected, what to do, and a code to search for."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TypeVar

CLUSTER = "cluster"
MANY = 20
"""With more hosts than this, messages and plans do not name each of them."""
T = TypeVar("T")
SECRET_WORDS = (
    r"(?:pass(?:word|wd|phrase)|[_-]pass\b|(?-i:[a-z]Pass)\b|pwd\b|secret|token|credential|cookie|signature|\bsig\b"
    r"|auth\b|authorization(?![\w.-]|:[ \t]*$)"
    r"|(?:api|access|private|license|account|encryption|certificate)[_-]?key|key-data)"
)
"""The pattern for a part of a name, in any case, that makes its value a secret."""
# Passwords can contain @ and /. The scheme can be missing.
_QUERY_IN_URL = re.compile(r"(?<!\w)(\w+://[^\s?'\"]+\?)[^\s'\"]+?(?=:?(?:[\s'\"]|$))")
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

    def explained(self) -> str:
        """The message if this error ends a module."""
        return str(self)


class Refusal(Failure):
    """The run does not continue because of these problems."""

    def __init__(self, problems: Iterable[Problem]) -> None:
        self.problems = sorted(set(problems))
        super().__init__(describe(self.problems))


def message(error: Exception) -> str:
    """What a module prints if this error ends it."""
    return error.explained() if isinstance(error, Failure) else str(error)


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
        f"  {heading}: {line}"
        for heading, problems in (("Warning", warnings), ("Error", errors))
        for line in _lines(sorted(set(problems)))
    ]


def _lines(problems: Sequence[Problem]) -> Iterator[str]:
    """A line for each problem. With many hosts, one for equal problems, and only the first few of each code."""
    if len({problem.host for problem in problems}) <= MANY:
        yield from map(str, problems)
        return
    by_code: dict[str, dict[Problem, list[str]]] = {}
    for problem in problems:
        by_code.setdefault(problem.code, {}).setdefault(replace(problem, host=""), []).append(problem.host)
    for code, equal in by_code.items():
        kinds = sorted(equal.items(), key=lambda kind: -len(kind[1]))
        yield from (str(replace(problem, host=some(hosts))) for problem, hosts in kinds[:3])
        if rest := [host for _problem, hosts in kinds[3:] for host in hosts]:
            yield f"{some(sorted({*rest}))}: {len(rest)} more of this kind [{code}]. To see them, use --limit."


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
            first = [other for other in hosts[: MANY + 1] if other != host]
            yield host, value, ", ".join(first) if len(hosts) <= MANY else _first(first, len(hosts) - 1)


def some(names: Sequence[str]) -> str:
    """The first few of many names, and how many more there are."""
    return _first(names, len(names))


def _first(names: Sequence[str], count: int) -> str:
    return ", ".join(names[:5]) + (f" and {count - 5} more" if count > 5 else "")


def listed(names: Sequence[str]) -> str:
    """All names, unless they are many."""
    return ", ".join(names) if len(names) <= MANY else some(names)


def grouped(values: Mapping[str, T]) -> list[tuple[str, T]]:
    """The rows of a table of hosts, in their order. With many hosts, those with equal values share a row."""
    if len(values) <= MANY:
        return list(values.items())
    hosts: dict[T, list[str]] = {}
    for host, value in values.items():
        hosts.setdefault(value, []).append(host)
    return [
        (", ".join(same) if len(same) <= 3 else f"{same[0]} and {len(same) - 1} more", value)
        for value, same in hosts.items()
    ]


def invalid_variable(subject: str, found: str, expected: str, action: str = "Correct it.") -> Problem:
    return Problem(CLUSTER, subject, found, expected, action, "InvalidVariable")
