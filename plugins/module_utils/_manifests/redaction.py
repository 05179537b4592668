# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Diffs and errors without the values of an object. Any of them can come from Ansible Vault. Pure."""

from __future__ import annotations

import base64
import contextlib
import json
import re
from collections.abc import Iterator
from typing import Any

from .._common import changes
from .._common.https_json import Document
from .._helm import rendered
from .._kubernetes import apply

_WORD = re.compile("[A-Za-z0-9]+")
# A longer value is hidden word by word. The pattern for a whole dashboard would take hundreds of megabytes.
_LONGEST_PATTERN = 4096


def difference(title: str, before: Document | None, after: Document | None) -> dict[str, str]:
    if before is None:
        return changes.difference(title, "absent\n", "present\n")
    if after is None:
        return changes.difference(title, "present\n", "absent\n")
    old, new = (dict(_fields(json.loads(apply.normalized(side)))) for side in (before, after))
    removed = [f"{path}: (not shown)\n" for path in old if old[path] != new.get(path)]
    added = [f"{path}: (not shown, changed)\n" for path in new if new[path] != old.get(path)]
    return changes.difference(title, "".join(removed), "".join(added))


def without_values(message: str, wanted: Document, present: Document | None) -> str:
    """Return the message without the values of these objects.

    The API server and its webhooks quote the values that they refuse, and those that cannot change.
    """
    metadata = wanted["metadata"]
    public = {wanted["apiVersion"], wanted["kind"], metadata["name"], metadata.get("namespace")}
    parts: set[str] = set()
    for value in {*_values(wanted), *_values(present or {})} - public:
        parts.update(
            _WORD.findall(value) if len(value) > _LONGEST_PATTERN else [value, *map(str.strip, value.splitlines())]
        )
    # No quoting changes letters and digits, so this only leaves out what the message does not have.
    quoted = [part for part in parts if max(_WORD.findall(part), key=len, default="") in message]
    return rendered.hidden(message, {"password": quoted})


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
