# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts get the same value for a variable. Ansible would compile its templates again for each of them."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Mapping
from typing import Any

from . import limits

# Their results depend only on their arguments. Others can read any variable, a file or the time.
_PURE = frozenset(
    {"default", "d", "defined", "undefined", "none", "dirname", "basename", "string", "int", "bool", "lower", "upper"}
    | {"trim", "join", "combine", "ternary", "length", "first", "last", "replace", "if", "else", "and", "or", "not"}
)
_CALLED = re.compile(r"(?:\||\bis\s+(?:not\s+)?)\s*([\w.]+)|(?<![\w.])([\w.]+)\s*\(")
_UNKNOWN = re.compile(r"\{%|#jinja2|[^\x00-\x7f]|\b(?:hostvars|vars|self|lookup|query|q|now)\b")


class Sources:
    """Finds what a value is made of. The variables must stay alive as long as this object: it keeps their IDs."""

    def __init__(self) -> None:
        self._words: dict[int, frozenset[str] | None] = {}

    def of(self, name: str, variables: Mapping[str, Any]) -> Hashable | None:
        """A key that is equal only for hosts on which this variable has the same value. None if that is unknown."""
        found: dict[str, Hashable] = {}
        waiting = [name]
        while waiting:
            word = waiting.pop()
            if word in found or word not in variables:
                continue
            value = variables[word]
            if isinstance(value, str) and "{" not in value:
                found[word] = (type(value), value)
                continue
            if id(value) not in self._words:
                self._words[id(value)] = _words(value)
            if (words := self._words[id(value)]) is None:
                return None
            found[word] = id(value)
            waiting += words
        return name, frozenset(found.items())


def _words(value: Any) -> frozenset[str] | None:
    """All that can be the name of a variable in the templates of a value. None if they can use more than these."""
    try:
        limits.VARIABLE.measure(value)
    except limits.TooLarge:
        return None
    text = "\n".join(_templates(value))
    if _UNKNOWN.search(text) or not {"".join(name) for name in _CALLED.findall(text)} <= _PURE:
        return None
    return frozenset(re.findall(r"\w+", text))


def _templates(value: Any) -> Iterator[str]:
    """The templates in a value, also in its keys."""
    if isinstance(value, (Mapping, list, tuple, set)):
        for inner in (*value, *value.values()) if isinstance(value, Mapping) else value:
            yield from _templates(inner)
    elif isinstance(value, str):
        yield from [value] if "{" in value else []
    elif not isinstance(value, (int, float, type(None))):
        yield "{%"  # such as a value of the vault, which can have a template
