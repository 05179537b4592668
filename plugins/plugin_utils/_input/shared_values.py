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
_PURE_FUNCTIONS = frozenset(
    {"default", "d", "defined", "undefined", "none", "dirname", "basename", "string", "int", "bool", "lower", "upper"}
    | {"trim", "join", "combine", "ternary", "length", "first", "last", "replace", "if", "else", "and", "or", "not"}
)
_CALLED = re.compile(r"(?:\||\bis\s+(?:not\s+)?)\s*([\w.]+)|(?<![\w.])([\w.]+)\s*\(")
_UNKNOWN = re.compile(r"\{%|#jinja2|[^\x00-\x7f]|\b(?:hostvars|vars|self|lookup|query|q|now)\b")


class Sources:
    """Finds what a value is made of. The variables must stay alive as long as this object: it keeps their IDs."""

    def __init__(self) -> None:
        self._mentioned_names: dict[int, frozenset[str] | None] = {}

    def of(self, name: str, variables: Mapping[str, Any]) -> Hashable | None:
        """Return a key that is equal only for hosts on which this variable has the same value, or None if unknown."""
        sources: dict[str, Hashable] = {}
        pending = [name]
        while pending:
            variable = pending.pop()
            if variable in sources or variable not in variables:
                continue
            value = variables[variable]
            if isinstance(value, str) and "{" not in value:
                sources[variable] = (type(value), value)
                continue
            if id(value) not in self._mentioned_names:
                self._mentioned_names[id(value)] = _mentioned_names(value)
            if (mentioned := self._mentioned_names[id(value)]) is None:
                return None
            sources[variable] = id(value)
            pending += mentioned
        return name, frozenset(sources.items())


def _mentioned_names(value: Any) -> frozenset[str] | None:
    """Return all that can be a variable's name in the templates of a value, or None if they can use more."""
    try:
        limits.VARIABLE.measure(value)
    except limits.TooLarge:
        return None
    text = "\n".join(_templates(value))
    if _UNKNOWN.search(text) or not {"".join(name) for name in _CALLED.findall(text)} <= _PURE_FUNCTIONS:
        return None
    return frozenset(re.findall(r"\w+", text))


def _templates(value: Any) -> Iterator[str]:
    """Yield the templates in a value, also those in its keys."""
    if isinstance(value, (Mapping, list, tuple, set)):
        children = (*value, *value.values()) if isinstance(value, Mapping) else value
        for child in children:
            yield from _templates(child)
    elif isinstance(value, str):
        if "{" in value:
            yield value
    elif not isinstance(value, (int, float, type(None))):
        yield "{%"  # such as a value of the vault, which can have a template
