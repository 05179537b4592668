# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads YAML as kubectl and kubeadm do, within limits."""

from __future__ import annotations

import io
import json
import math
import re
from collections.abc import Iterable, Iterator
from typing import Any

import yaml
from yaml.composer import Composer

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .limits import Limits

_Parser: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_TAG = "tag:yaml.org,2002:"
# Values that kubectl and Helm read as booleans and numbers, unlike PyYAML. Helm writes a million as 1e+06.
_BOOLEANS = {"y": "true", "Y": "true", "n": "false", "N": "false"}
_WITH_BASE = re.compile(r"[-+]?0([xX][0-9a-fA-F]+|[oO][0-7]+|[bB][01]+)")
_DECIMAL = re.compile(r"[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?")
_NEXT_JSON_OBJECT = re.compile(r"}\s*{")
_NOT_SPACE = re.compile(r"\S")


class RepeatedKey(ValueError):
    """A mapping has a key twice, so that one of its values would be lost. The message has no value."""

    def problem(self, subject: str) -> Problem:
        action = "Merge both into one. Only the last one would have an effect."
        return Problem(CLUSTER, subject, str(self), "each key once", action, "InvalidManifest")


class ManifestLoader(_Parser):
    """Reads only the types of JSON. Dates, and values such as ``10:30`` and ``=``, are text."""

    # PyYAML's own composer, because the one in C refuses an anchor that is defined again.
    check_node, get_node, compose_document = Composer.check_node, Composer.get_node, Composer.compose_document
    compose_scalar_node = Composer.compose_scalar_node
    compose_sequence_node = Composer.compose_sequence_node
    compose_mapping_node = Composer.compose_mapping_node

    refuses_repeated_keys = False

    def __init__(self, text: str) -> None:
        # The parser in C accepts no subclass of str, and Ansible marks texts with one.
        super().__init__(io.StringIO(text))
        self.anchors: dict[str, yaml.Node] = {}

    def compose_node(self, parent: yaml.Node | None, index: int) -> yaml.Node | None:
        event = self.peek_event()
        if not isinstance(event, yaml.AliasEvent):
            self.anchors.pop(event.anchor, None)
        node = Composer.compose_node(self, parent, index)
        is_plain = isinstance(event, yaml.ScalarEvent) and event.implicit[0]
        is_key = isinstance(parent, yaml.MappingNode) and index is None  # nobody means "true" with the key y
        if node and is_plain and not is_key and node.tag == f"{_TAG}str":
            node.tag, node.value = _as_kubectl_reads(node.value)
        return node

    def resolve(self, kind: type[yaml.Node], value: Any, implicit: Any) -> str:
        tag: str = super().resolve(kind, value, implicit)
        if kind is not yaml.ScalarNode or not implicit[0]:
            return tag
        if tag in (f"{_TAG}int", f"{_TAG}float") and ":" in value:
            return f"{_TAG}str"
        return tag

    def text(self, node: yaml.Node) -> str:
        return str(self.construct_scalar(node))

    def decoded(self, node: yaml.Node) -> str:
        return str(self.construct_yaml_binary(node).decode(errors="replace"))

    def number(self, node: yaml.Node) -> float:
        try:
            return _json_number(self.construct_yaml_float(node))
        except ValueError:
            raise yaml.MarkedYAMLError(problem="no finite number", problem_mark=node.start_mark) from None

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
        if self.refuses_repeated_keys and (repeated := _repeated_key([node])):
            raise RepeatedKey(repeated)
        return super().construct_document(node)


class StrictLoader(ObjectLoader):
    """For files that the user can correct. kubectl would drop the first value of a repeated key without a word."""

    refuses_repeated_keys = True


def _as_kubectl_reads(text: str) -> tuple[str, str]:
    """Return the tag of a value without quotes that is text for PyYAML, and the value in a form that PyYAML knows."""
    if text in _BOOLEANS:
        return f"{_TAG}bool", _BOOLEANS[text]
    number = text if text.startswith(("_", ".")) else text.replace("_", "")
    if _WITH_BASE.fullmatch(number):
        return f"{_TAG}int", str(int(number, 0))
    if _DECIMAL.fullmatch(number) and math.isfinite(float(number)):
        return f"{_TAG}float", number
    return f"{_TAG}str", text


def decoded(content: str | bytes, errors: str = "strict") -> str:
    """Return the text of a user's file. It is in UTF-8, or in UTF-16 with a byte order mark, as PowerShell saves it.

    The text has no byte order marks. Each file that was joined to others can have had one.
    """
    if isinstance(content, bytes):
        # Three bytes hold the mark. With more, a binary file that begins with a zero would pass for UTF-16.
        content = content.decode(json.detect_encoding(content[:3]), errors)
    return content.removeprefix("\ufeff").replace("\n\ufeff", "\n")


def is_template(path: str, text: str) -> bool:
    """Return whether a file is meant for Jinja. In other files, braces belong to programs such as Prometheus."""
    return path.lower().endswith((".j2", ".jinja", ".jinja2")) and re.search(r"{[{%#]", text) is not None


def load(content: str | bytes, limits: Limits, loader: type[ManifestLoader] = ManifestLoader) -> list[Any]:
    """Return the documents in YAML or JSON, without empty ones.

    Raises:
        TooLarge: they are beyond the limits.
        RepeatedKey: the loader refuses this.
        ValueError: they cannot be read. The message has the line, but not its text, which can be secret.
    """
    limits.check(len(content))
    text = decoded(content)
    # YAML refuses several objects in a row, and the two escapes with which JSON writes some characters.
    if text.lstrip().startswith(("{", "[")) and ("\\ud" in text.lower() or _NEXT_JSON_OBJECT.search(text)):
        limits.check(0, max(text.count(","), text.count("{")))
        try:
            limits.measure(values := list(_json_values(text, loader)))
            return values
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


def _json_values(text: str, loader: type[ManifestLoader]) -> Iterator[Any]:
    decoder = json.JSONDecoder(
        object_pairs_hook=_with_unique_keys if loader.refuses_repeated_keys else None,
        parse_float=lambda digits: _json_number(float(digits)),
        parse_constant=lambda word: _json_number(float(word)),
    )
    position = 0
    while start := _NOT_SPACE.search(text, position):
        value, position = decoder.raw_decode(text, start.start())
        yield value


def _json_number(value: float) -> float:
    """Return a whole number as an int. The API refuses 1.0 for a whole number, so kubectl sends 1."""
    if not math.isfinite(value):
        raise ValueError("a number that is not finite")
    return int(value) if value.is_integer() and abs(value) < 2**53 else value


def _with_unique_keys(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    mapping = dict(pairs)
    for key, value in pairs:
        if mapping[key] is not value and mapping[key] != value:
            raise RepeatedKey(f"the key {key} twice")
    return mapping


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


def repeated_key(text: str) -> str | None:
    """Say in which lines a mapping has a key twice, with different values. The text has to be within the limits."""
    return _repeated_key(yaml.compose_all(decoded(text), Loader=ManifestLoader))


def _repeated_key(roots: Iterable[yaml.Node]) -> str | None:
    for mapping in _mappings(roots):
        earlier: dict[str, tuple[yaml.Node, yaml.Node]] = {}
        for key, value in mapping.value:
            first_key, first_value = earlier.setdefault(str(key.value), (key, value))
            if first_key is not key and key.value != "<<" and first_value.value != value.value:
                return f"the key of line {first_key.start_mark.line + 1} again in line {key.start_mark.line + 1}"
    return None


def numbers(text: str) -> Iterator[tuple[str, str, int]]:
    """Yield each number in a mapping: its key, its digits, and its line. The text has to be within the limits."""
    for mapping in _mappings(yaml.compose_all(decoded(text), Loader=ManifestLoader)):
        for key, value in mapping.value:
            if value.tag in (f"{_TAG}int", f"{_TAG}float"):
                yield str(key.value), value.value, value.start_mark.line + 1


def _mappings(roots: Iterable[yaml.Node]) -> Iterator[yaml.MappingNode]:
    nodes = list(roots)
    while nodes:
        node = nodes.pop()
        if isinstance(node, yaml.SequenceNode):
            nodes += node.value
        elif isinstance(node, yaml.MappingNode):
            yield node
            nodes += [value for _key, value in node.value]
