# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read problems from a message that has their form. Pure."""

from __future__ import annotations

import re

from .problems import Problem

_BEGINNING = re.compile(r"^(?=.+?: found )", re.MULTILINE)
# Reset puts the name of the host before messages that can already have it.
_PROBLEM = re.compile(
    r"(?:(?P<host>[\w.-]+): (?:(?P=host): )?)?(?P<subject>[^\n]+?): found (?P<found>.+), expected (?P<expected>.+)",
    re.DOTALL,
)
_CODE = re.compile(r"\s\[([A-Z][^\s\]]*)]\.(?:\s+|$)")


def parse(message: str) -> tuple[str, list[Problem]]:
    """Return the text before the first problem, and the problems. Their host is empty if the message names none.

    Lines that follow a problem, such as the output of a program, stay at the end of its action.
    """
    other_text = ""
    problems: list[dict[str, str]] = []
    for part in _BEGINNING.split(message):
        fields = _fields(part)
        if fields:
            problems.append(fields)
        elif problems:
            problems[-1]["action"] += part
        else:
            other_text += part
    return other_text.strip(), [Problem(**{name: text.strip() for name, text in one.items()}) for one in problems]


def _fields(text: str) -> dict[str, str] | None:
    # The last code of a line can belong to a quoted cause, so the first one that completes the form counts.
    for code in _CODE.finditer(text):
        statement = _PROBLEM.fullmatch(text[: code.start()])
        if statement:
            return {**statement.groupdict(""), "code": code[1], "action": text[code.end() :]}
    return None
