# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write TOML (toml.io, version 1.0) for containerd and CRI-O.

Python's own library cannot write it, and exists only from 3.11 on. ``load`` supports only the output of go-toml.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

Table = Mapping[str, Any]

_BARE_KEY = re.compile(r"[A-Za-z0-9_-]+")
# A basic string, or the content of a literal one.
_STRING = re.compile(r"""("(?:[^"\\]|\\.)*")|'([^']*)'""")
_PART = re.compile(f"{_STRING.pattern}|{_BARE_KEY.pattern}")
_ENTRY = re.compile(f"(?P<name>{_PART.pattern}) = (?P<value>.+)")


def dump(table: Table) -> str:
    """Write a table. The order of its items stays.

    Args:
        table: by name, strings, booleans, numbers, and lists and tables of these.

    Raises:
        ValueError: TOML does not support a value. The message contains it.
    """
    return "\n".join(_lines((), table)).lstrip("\n") + "\n"


def load(document: str) -> dict[str, Any]:
    """Read a document with one value per line, and a header for each table.

    ``containerd config dump`` and ``dump`` write this form. Lists of tables are ignored.

    Raises:
        ValueError: a value is in another form; the message has its line.
    """
    root: dict[str, Any] = {}
    table = root
    for line in filter(None, map(str.strip, document.split("\n"))):
        if line.startswith("[["):
            table = {}
        elif line.startswith("["):
            table = root
            for part in _parts(line[1:-1]):
                table = table.setdefault(part, {})
        elif not line.startswith("#"):
            entry = _ENTRY.fullmatch(line)
            try:
                table[_parts(entry["name"])[0]] = json.loads(_STRING.sub(_basic, entry["value"]))
            except (TypeError, ValueError) as error:
                raise ValueError(f"found {line!r}, expected a text, boolean, number or list") from error
    return root


def _basic(match: re.Match[str]) -> str:
    return match[1] or json.dumps(match[2])


def _parts(key: str) -> list[str]:
    """The names in a dotted key."""
    return [json.loads(_basic(match)) if match[0][0] in "\"'" else match[0] for match in _PART.finditer(key)]


def _lines(path: tuple[str, ...], table: Table) -> Iterator[str]:
    """The values of a table, and then its tables, each with a header."""
    inner = []
    for name, value in table.items():
        if isinstance(value, Mapping) or _is_tables(value):
            inner.append((name, value))
        else:
            yield f"{_key(name)} = {_value((*path, name), value)}"
    for name, value in inner:
        place = (*path, name)
        header = ".".join(_key(part) for part in place)
        if isinstance(value, Mapping):
            # A table that only contains tables needs no header of its own.
            if not value or any(not isinstance(entry, Mapping) and not _is_tables(entry) for entry in value.values()):
                yield f"\n[{header}]"
            yield from _lines(place, value)
        else:
            for entry in value:
                yield f"\n[[{header}]]"
                yield from _lines(place, entry)


def _is_tables(value: Any) -> bool:
    return isinstance(value, (list, tuple)) and bool(value) and all(isinstance(entry, Mapping) for entry in value)


def _key(name: Any) -> str:
    text = str(name)
    return text if _BARE_KEY.fullmatch(text) else _text((text,), text)


def _value(path: tuple[str, ...], value: Any) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, int) and -(2**63) <= value < 2**63:
        return str(value)
    if isinstance(value, float):
        return repr(value)
    if isinstance(value, str):
        return _text(path, value)
    if isinstance(value, (list, tuple)):
        return f"[{', '.join(_value(path, entry) for entry in value)}]"
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{_key(name)} = {_value((*path, name), entry)}" for name, entry in value.items()) + "}"
    raise ValueError(f"{_shown(path)}: found {value!r}, expected a text, boolean, number of 64 bits, list or table.")


def _text(path: tuple[str, ...], text: str) -> str:
    """A basic string. Its escapes are those of JSON, except for surrogates and DEL."""
    if any("\ud800" <= character <= "\udfff" for character in text):
        raise ValueError(f"{_shown(path)}: found {text!r}, expected text in Unicode.")
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


def _shown(path: tuple[str, ...]) -> str:
    return ".".join(str(part) for part in path)
