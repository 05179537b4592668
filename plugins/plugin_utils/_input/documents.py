# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads YAML as kubectl and kubeadm do, within limits."""

from __future__ import annotations

import io
import json
import math
import re
from typing import Any

import yaml
from yaml.composer import Composer

from .limits import Limits

_Parser: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_TAG = "tag:yaml.org,2002:"
# Numbers that PyYAML reads as text. Helm writes a million as 1e+06.
_OCTAL, _EXPONENT = re.compile(r"0o[0-7]+"), re.compile(r"-?[0-9]+e[+-][0-9]{2}")


class ManifestLoader(_Parser):
    """Reads only the types of JSON. Dates, and values such as ``10:30`` and ``=``, are text."""

    # PyYAML's own composer, because the one in C refuses an anchor that is defined again.
    check_node, get_node, compose_document = Composer.check_node, Composer.get_node, Composer.compose_document
    compose_scalar_node = Composer.compose_scalar_node
    compose_sequence_node = Composer.compose_sequence_node
    compose_mapping_node = Composer.compose_mapping_node

    def __init__(self, text: str) -> None:
        # The parser in C accepts no subclass of str, and Ansible marks texts with one.
        super().__init__(io.StringIO(text))
        self.anchors: dict[str, yaml.Node] = {}

    def compose_node(self, parent: yaml.Node | None, index: int) -> yaml.Node | None:
        event = self.peek_event()
        if not isinstance(event, yaml.AliasEvent):
            self.anchors.pop(event.anchor, None)
        return Composer.compose_node(self, parent, index)

    def resolve(self, kind: type[yaml.Node], value: Any, implicit: Any) -> str:
        tag: str = super().resolve(kind, value, implicit)
        if kind is not yaml.ScalarNode or not implicit[0]:
            return tag
        if tag in (f"{_TAG}int", f"{_TAG}float") and ":" in value:
            return f"{_TAG}str"
        if _OCTAL.fullmatch(value):
            return f"{_TAG}int"
        if _EXPONENT.fullmatch(value):
            return f"{_TAG}float"
        return tag

    def text(self, node: yaml.Node) -> str:
        return str(self.construct_scalar(node))

    def decoded(self, node: yaml.Node) -> str:
        return str(self.construct_yaml_binary(node).decode(errors="replace"))

    def number(self, node: yaml.Node) -> float:
        """Return a whole number as an int. The API refuses 1.0 for a whole number, so kubectl sends 1."""
        value: float = self.construct_yaml_float(node)
        if not math.isfinite(value):
            raise yaml.MarkedYAMLError(problem="a number that is not finite", problem_mark=node.start_mark)
        return int(value) if value.is_integer() and abs(value) < 2**53 else value

    yaml_constructors = {
        **{tag: constructor for tag, constructor in _Parser.yaml_constructors.items() if tag != f"{_TAG}set"},
        **dict.fromkeys((f"{_TAG}timestamp", f"{_TAG}value", f"{_TAG}merge"), text),
        f"{_TAG}binary": decoded,
        f"{_TAG}float": number,
    }


class ObjectLoader(ManifestLoader):
    """Refuses files that were joined without a separator. Only their last object would remain."""

    def construct_document(self, node: yaml.Node) -> Any:
        keys = [key for key, _value in node.value] if isinstance(node, yaml.MappingNode) else []
        kind_keys = [key for key in keys if key.value == "kind"]
        metadata_keys = [key for key in keys if key.value == "metadata"]
        if len(kind_keys) > 1 and len(metadata_keys) > 1:
            raise yaml.MarkedYAMLError(problem="no --- before the object", problem_mark=kind_keys[1].start_mark)
        return super().construct_document(node)


def decoded(content: str | bytes, errors: str = "strict") -> str:
    """Return the text of a user's file. It is in UTF-8, or in UTF-16 with a byte order mark, as PowerShell saves it.

    The text has no byte order marks. Each file that was joined to others can have had one.
    """
    if isinstance(content, bytes):
        # Three bytes hold the mark. With more, a binary file that begins with a zero would pass for UTF-16.
        content = content.decode(json.detect_encoding(content[:3]), errors)
    return content.removeprefix("\ufeff").replace("\n\ufeff", "\n")


def load(content: str | bytes, limits: Limits, loader: type[ManifestLoader] = ManifestLoader) -> list[Any]:
    """Return the documents in YAML or JSON, without empty ones.

    Raises:
        TooLarge: they are beyond the limits.
        ValueError: they cannot be read. The message has the line, but not its text, which can be secret.
    """
    limits.check(len(content))
    text = decoded(content)
    if text.lstrip().startswith(("{", "[")) and "\\ud" in text.lower():
        # JSON writes some characters as two escapes, which YAML refuses.
        limits.check(0, text.count(","))
        try:
            limits.measure(document := json.loads(text))
            return [document]
        except RecursionError:
            raise limits.too_deep() from None
        except json.JSONDecodeError:
            pass  # it can be YAML
    try:
        measure(text, limits)
        return [loaded for loaded in yaml.load_all(text, Loader=loader) if loaded is not None]
    except yaml.YAMLError as error:
        if "nesting depth" in str(getattr(error, "problem", "")):  # libyaml reads ahead, and has a limit of its own
            raise limits.too_deep() from None
        mark = getattr(error, "problem_mark", None)
        line = f" in line {mark.line + 1}" if mark else ""
        raise ValueError(f"{getattr(error, 'problem', 'invalid YAML')}{line}") from None
    except (LookupError, RecursionError):
        raise ValueError("a value that does not fit its tag") from None


def measure(text: str, limits: Limits) -> None:
    """Count what the documents would have, before they use memory. Each alias counts as what it repeats."""
    size = values = 0
    anchors: dict[str, tuple[int, int, int]] = {}  # size, values and depth of each
    open_collections: list[tuple[str | None, int, int]] = []  # anchor, and size and values before it
    deepest = [0]  # the deepest level in the file, and in each open collection
    for event in iter(_Parser(io.StringIO(text)).get_event, None):
        kind = type(event)
        if kind is yaml.ScalarEvent:
            size, values = size + len(event.value), values + 1
            if event.anchor:
                anchors[event.anchor] = (len(event.value), 1, 0)
        elif kind is yaml.MappingStartEvent or kind is yaml.SequenceStartEvent:
            anchors[event.anchor] = (0, 0, limits.depth + 1)  # an alias inside of it would nest without end
            open_collections.append((event.anchor, size, values))
            deepest.append(len(open_collections))
            values += 1
        elif kind is yaml.MappingEndEvent or kind is yaml.SequenceEndEvent:
            (anchor, size_before, values_before), level = open_collections.pop(), deepest.pop()
            deepest[-1] = max(deepest[-1], level)
            if anchor:
                anchors[anchor] = (size - size_before, values - values_before, level - len(open_collections))
        elif kind is yaml.AliasEvent:
            alias_size, alias_values, depth = anchors.get(event.anchor, (0, 1, 0))
            size, values = size + alias_size, values + alias_values
            deepest[-1] = max(deepest[-1], len(open_collections) + depth)
        elif kind is yaml.DocumentStartEvent:
            values += 2  # its beginning and its end take as long as values
        limits.check(size, values, deepest[-1])


def repeated_key(text: str) -> tuple[int, int] | None:
    """Return both lines of a key that a mapping has twice. The text has to be within the limits."""
    nodes = list(yaml.compose_all(decoded(text), Loader=ManifestLoader))
    while nodes:
        node = nodes.pop()
        if isinstance(node, yaml.SequenceNode):
            nodes += node.value
        if not isinstance(node, yaml.MappingNode):
            continue
        lines: dict[str, int] = {}
        for key, value in node.value:
            name, line = str(key.value), key.start_mark.line + 1
            if name in lines and name != "<<":
                return lines[name], line
            lines[name] = line
            nodes.append(value)
    return None
