# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and changes YAML on hosts, as the programs of Kubernetes understand it."""

from __future__ import annotations

import difflib
import functools
import json
import re
import textwrap
from collections.abc import Iterator
from typing import Any

from . import yaml_library
from .files import read_text
from .https_json import Document
from .problems import Problem, Refusal

_TAG = "tag:yaml.org,2002:"
# Go reads these plain texts as booleans or numbers, and PyYAML does not.
_BOOLEAN_IN_GO = re.compile(r"[yYnN]$")
_NUMBER_IN_GO = re.compile(r"[-+]?(0o[0-7]+|(\.[0-9]+|[0-9][0-9_]*(\.[0-9]*)?)([eE][-+]?[0-9]+)?)$")
_ONE_LINE = 1 << 20


class Malformed(Refusal):
    """A text is not the YAML that its reader expects. The message quotes nothing, because the text can have keys."""

    def __init__(self, subject: str, found: str, action: str = "Correct it, or put back a copy of it.") -> None:
        self.found = found
        super().__init__([Problem("", subject, found, "valid YAML of its kind", action, "MalformedFile")])


def load(text: str | None, subject: str) -> Document:
    """Return the mapping in the first document of a text. A text without content gives an empty one.

    Args:
        text: YAML or JSON.
        subject: names the text in an error, best by its path.

    Raises:
        Malformed: it is not YAML, or not a mapping.
    """
    document = json.loads(_as_json(text, subject, only_first=True))[:1] if text else []
    if document in ([], [None]):
        return {}
    if not isinstance(document[0], dict):
        raise Malformed(subject, "no mapping")
    return document[0]


def load_if_valid(text: str | None) -> Document | None:
    """Like ``load``, with None for a malformed text. Only for texts whose damage the health report names."""
    try:
        return load(text, "")
    except Malformed:
        return None


def load_all(text: str, subject: str) -> list[Any]:
    """Return all documents of a text that have content. Raises like ``load``."""
    return [document for document in json.loads(_as_json(text, subject, only_first=False)) if document is not None]


def load_each(text: str, subject: str, key: str) -> list[Any]:
    """Return each value of a key at the top. It is there several times if a person has joined files with cat."""
    if not load(text, subject):
        return []
    loader = _loader()(text)
    loader.check_node()
    return [loader.construct_document(value) for name, value in loader.get_node().value if name.value == key]


def read(path: str) -> Document:
    """Return the mapping in a file; an empty one if there is no such file. Raises like ``load``."""
    return load(read_text(path), path)


def value_at(document: Any, *path: str | int) -> Any:
    """Return the value at these keys and indexes; None if one of them is missing."""
    for step in path:
        if isinstance(document, dict):
            document = document.get(step)
        elif isinstance(document, list) and isinstance(step, int) and step < len(document):
            document = document[step]
        else:
            return None
    return document


def values_in(document: Any, path: tuple[str | int, ...] = ()) -> Iterator[tuple[tuple[str | int, ...], Any]]:
    """Yield each single value of a document, with its keys and indexes."""
    if isinstance(document, (dict, list)):
        for step, value in document.items() if isinstance(document, dict) else enumerate(document):
            yield from values_in(value, (*path, step))
    else:
        yield path, document


def dump(document: Any) -> str:
    """Return YAML in the style of kubeadm."""
    library = yaml_library.imported()
    return str(library.dump(document, Dumper=_dumper(), sort_keys=False, allow_unicode=True, width=_ONE_LINE))


def rewrite(text: str, wanted: Document) -> str:
    """Return the text, changed so that it means ``wanted``.

    Comments and the layout stay. Only if that is impossible, as with some anchors, the document is written anew.
    """
    present = load(text, "YAML")
    if present == wanted:
        return text
    root = next(yaml_library.imported().compose_all(text, Loader=_loader()), None)
    edited = text
    for start, end, value in sorted(_replacements(text, root, present, wanted), key=lambda edit: edit[:2])[::-1]:
        edited = edited[:start] + value + edited[end:]
    try:
        # An anchor can carry the change to another place, and a new value can need other quotes.
        return edited if load(edited, "YAML") == wanted else dump(wanted)
    except Malformed:
        return dump(wanted)


def _replacements(text: str, node: Any, present: Any, wanted: Any) -> Iterator[tuple[int, int, str]]:
    """Yield the start, the end and the new text of each part of a node that has to change."""
    if present == wanted or node is None:
        return
    if node.id == "sequence" and isinstance(wanted, list) and len(present) == len(wanted):
        for item, old, new in zip(node.value, present, wanted):
            yield from _replacements(text, item, old, new)
    elif node.id == "sequence" and isinstance(wanted, list) and wanted and not node.flow_style:
        yield from _changed_items(text, node, present, wanted)
    elif node.id == "mapping" and isinstance(wanted, dict) and (not node.flow_style or {*present} == {*wanted}):
        yield from _changed_entries(text, node, present, wanted)
    else:
        plain = dump([wanted])[2:].rstrip("\n")
        keeps_style = node.id == "scalar" and node.style == ("'" if plain.startswith("'") else None)
        yield node.start_mark.index, _end(text, node), plain if keeps_style else json.dumps(wanted)


def _changed_items(text: str, node: Any, present: list[Any], wanted: list[Any]) -> Iterator[tuple[int, int, str]]:
    """Add and remove the lines of items in a list."""
    lines = [_lines(text, item, item) for item in node.value]
    old, new = ([json.dumps(item, sort_keys=True) for item in items] for items in (present, wanted))
    for kind, first, last, new_first, new_last in difflib.SequenceMatcher(None, old, new, False).get_opcodes():
        if kind != "equal":
            position = lines[first - 1][1] if first else lines[0][0]
            yield position, position, _indented(wanted[new_first:new_last], node)
            yield from ((start, end, "") for start, end in lines[first:last])


def _changed_entries(text: str, node: Any, present: Document, wanted: Document) -> Iterator[tuple[int, int, str]]:
    """Change the values of a mapping, and add and remove the lines of its keys."""
    for key, value in {key.value: (key, value) for key, value in node.value}.values():
        if key.value in present and key.value in wanted:
            yield from _replacements(text, value, present[key.value], wanted[key.value])
        elif key.value in present:
            yield *_lines(text, key, value), ""
    end = _lines(text, node, node)[1]
    yield end, end, _indented({key: value for key, value in wanted.items() if key not in present}, node)


def _indented(entries: Any, node: Any) -> str:
    return textwrap.indent(dump(entries), " " * node.start_mark.column) if entries else ""


def _end(text: str, node: Any) -> int:
    """Return where the content of a node ends. PyYAML's mark can lie behind the comments that follow."""
    if node.id == "scalar" or node.flow_style:
        start = node.start_mark.index
        return int(start + len(text[start : node.end_mark.index].rstrip()))
    return _end(text, node.value[-1] if node.id == "sequence" else node.value[-1][1])


def _lines(text: str, first: Any, last: Any) -> tuple[int, int]:
    """Return the start and the end of the whole lines from one node to another."""
    return text.rfind("\n", 0, first.start_mark.index) + 1, text.find("\n", _end(text, last)) + 1 or len(text)


def _as_json(text: str, subject: str, *, only_first: bool) -> str:
    library = yaml_library.imported()
    try:
        return _converted(str(text), only_first)
    except (library.YAMLError, ValueError, TypeError, LookupError, RecursionError) as error:
        mark = getattr(error, "problem_mark", None)
        raise Malformed(subject, f"an error in line {mark.line + 1}" if mark else "no YAML") from None


@functools.lru_cache(maxsize=64)
def _converted(text: str, only_first: bool) -> str:
    """Return a list of the documents as JSON. So each text is parsed once, and each caller gets its own objects."""
    documents = yaml_library.imported().load_all(text, Loader=_loader())
    return json.dumps([next(documents, None)] if only_first else [*documents], default=bytes.decode)


@functools.cache
def _loader() -> type:
    """Return a loader that follows Go's library where PyYAML differs from it."""
    library: Any = yaml_library.imported()

    class Loader(library.SafeLoader):
        def scan_to_next_token(self) -> None:
            # A tab separates like a space, except in the indentation.
            super().scan_to_next_token()
            while self.peek() == "\t" and (self.flow_level or not self.allow_simple_key):
                self.forward()
                super().scan_to_next_token()

        def compose_node(self, parent: Any, index: Any) -> Any:
            # An anchor can be defined again.
            if not self.check_event(library.AliasEvent):
                self.anchors.pop(self.peek_event().anchor, None)
            return super().compose_node(parent, index)

        def resolve(self, kind: Any, value: Any, implicit: Any) -> Any:
            tag = super().resolve(kind, value, implicit)
            if kind is not library.ScalarNode or not implicit[0]:
                return tag
            if _BOOLEAN_IN_GO.match(value):
                return f"{_TAG}bool"
            # Dates, and values such as 10:30 and =, are text.
            return f"{_TAG}str" if ":" in value or tag in (f"{_TAG}timestamp", f"{_TAG}value") else tag

    Loader.bool_values = {**Loader.bool_values, "y": True, "n": False}
    return Loader


@functools.cache
def _dumper() -> type:
    """Return a dumper that quotes each text that Go would take for something else."""
    library: Any = yaml_library.imported()

    class Dumper(library.SafeDumper):
        def ignore_aliases(self, data: Any) -> bool:
            return True

    Dumper.add_implicit_resolver(f"{_TAG}bool", _BOOLEAN_IN_GO, None)
    Dumper.add_implicit_resolver(f"{_TAG}float", _NUMBER_IN_GO, None)
    return Dumper
