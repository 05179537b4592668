# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables in an EnvironmentFile of systemd, with the quotes and continued lines of systemd.exec(5). Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator

_QUOTED = r"""[ \t]*(?:"((?:\\.|[^"\\])*)"|'([^']*)')"""
_ASSIGNMENT = re.compile(
    rf"^[ \t]*(?P<name>\w+)[ \t]*=(?P<quoted>(?:{_QUOTED})*)(?P<rest>(?:\\.|[^\\\n])*)", re.MULTILINE | re.DOTALL
)


def variables(text: str) -> dict[str, str]:
    """Return the values by name. The last assignment of a name counts."""
    return {assignment["name"]: "".join(_parts(assignment)) for assignment in _ASSIGNMENT.finditer(text)}


def with_value(text: str, name: str, value: str) -> str:
    """Return the text with another value for a variable that it has."""
    quoted = re.sub(r'(["\\])', r"\\\1", value)
    *_overridden, last = (assignment for assignment in _ASSIGNMENT.finditer(text) if assignment["name"] == name)
    return f'{text[: last.start()]}{name}="{quoted}"{text[last.end() :]}'


def _parts(assignment: re.Match[str]) -> Iterator[str]:
    for in_double_quotes, in_single_quotes in re.findall(_QUOTED, assignment["quoted"], re.DOTALL):
        yield re.sub(r'\\(?:\n|(["\\`$]))', r"\1", in_double_quotes) + in_single_quotes
    yield re.sub(r"\\(?:\n|(.))", r"\1", assignment["rest"].strip())
