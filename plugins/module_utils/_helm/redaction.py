# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Diffs and errors without the values of an object or of a chart. Any of them can come from Ansible Vault. Pure."""

from __future__ import annotations

import base64
import contextlib
import json
import re
from collections.abc import Collection, Iterable, Iterator
from typing import Any

from .._common import changes
from .._common.https_json import Document
from .._kubernetes import apply
from . import rendered

_WORD = re.compile("[A-Za-z0-9]+")
# A longer value is hidden word by word. The pattern for a whole dashboard would take hundreds of megabytes.
_LONGEST_PATTERN = 4096
_IMAGE_FIELD = re.compile(r"(?:^|\.)(?:image|image\.(?:registry|repository|tag|digest))$")
_ADDRESS_OR_PORT = re.compile(r"\d+(?:\.\d+){3}(?:/\d+)?|\d{1,5}")


def difference(title: str, before: Document | None, after: Document | None) -> dict[str, str]:
    if before is None:
        return changes.difference(title, "absent\n", "present\n")
    if after is None:
        return changes.difference(title, "present\n", "absent\n")
    old, new = (dict(_fields(json.loads(apply.normalized(side)))) for side in (before, after))
    removed = [f"{path}: (not shown)\n" for path in old if old[path] != new.get(path)]
    added = [f"{path}: (not shown, changed)\n" for path in new if new[path] != old.get(path)]
    return changes.difference(title, "".join(removed), "".join(added))


def of_release(
    before: Iterable[Document], after: Iterable[Document], values: Any, public: Collection[str] = ()
) -> list[dict[str, str]]:
    """Return the objects that differ, with the names of their changed fields.

    A chart can make a name from a value, so the names also lose these ``values``, except for the ``public`` ones.
    """
    old, new = ({_key(document): document for document in objects} for objects in (before, after))
    texts = {value for _path, value in _fields(values) if isinstance(value, str)} - {*public}
    diffs = [difference(key[1], old.get(key), new.get(key)) for key in {**new, **old} if old.get(key) != new.get(key)]
    return [{side: _without(text, texts) for side, text in diff.items()} for diff in diffs]


def without_chart_values(message: str, values: Any, public: Collection[str] = ()) -> str:
    """Return an error of Helm, an event or a log without the values of a chart.

    Images, addresses and ports stay, unless their field has a name such as ``password``. Most errors are about them.
    """
    texts = {
        str(value)
        for path, value in _fields(values)
        if not (value is None or isinstance(value, (bool, dict, list)))
        and not (_IMAGE_FIELD.search(path) or _ADDRESS_OR_PORT.fullmatch(str(value)))
    }
    return _without(message, (texts - {*public}) | {*rendered.secrets(values)})


def without_values(message: str, wanted: Document, present: Document | None) -> str:
    """Return the message without the values of these objects.

    The API server and its webhooks quote the values that they refuse, and those that cannot change.
    """
    metadata = wanted["metadata"]
    public = {wanted["apiVersion"], wanted["kind"], metadata["name"], metadata.get("namespace")}
    return _without(message, {*_values(wanted), *_values(present or {})} - public)


def _without(message: str, values: Iterable[str]) -> str:
    parts: set[str] = set()
    for value in values:
        parts.update(
            _WORD.findall(value) if len(value) > _LONGEST_PATTERN else [value, *map(str.strip, value.splitlines())]
        )
    # No quoting changes letters and digits, so this only leaves out what the message does not have.
    quoted = [part for part in parts if max(_WORD.findall(part), key=len, default="") in message]
    return rendered.hidden(message, {"password": quoted})


def _key(document: Document) -> tuple[str, str]:
    return document["metadata"].get("namespace") or "", apply.title(document)


def _values(document: Document) -> Iterator[str]:
    for path, value in _fields(document):
        if path.startswith(".metadata.managedFields"):
            continue
        yield str(value)
        if document.get("kind") == "Secret" and path.startswith(".data."):
            with contextlib.suppress(ValueError):
                yield base64.b64decode(value).decode()


def _fields(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict) and value:
        for name, inner in value.items():
            yield from _fields(inner, f"{path}.{name}")
    elif isinstance(value, list) and value:
        for index, inner in enumerate(value):
            yield from _fields(inner, f"{path}[{index}]")
    else:
        yield path, value
