# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply ``cluster_patches`` to the configuration of a kubelet, as kubeadm does. Pure.

kubeadm's own command for this would also undo all changes by hand. Sources: RFC 7386 and RFC 6902.
"""

from __future__ import annotations

import copy
import json
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches

from ..._input import documents, limits


class DoesNotApply(ValueError):
    """An operation of a JSON patch fails. The arguments are the name of the patch and the path of the operation."""


def fields(files: Mapping[str, Any]) -> set[str]:
    """Return the fields of the kubelet's configuration that these patches set."""
    names: set[str] = set()
    for _name, body in _bodies(files):
        if isinstance(body, Mapping):
            names.update(body)
        else:
            names.update(key for operation in body for key in _keys(operation["path"])[:1])
    return names


def applied(configuration: Mapping[str, Any], files: Mapping[str, Any]) -> dict[str, Any]:
    """Return the configuration with these patches.

    Raises:
        DoesNotApply: kubeadm would fail, too.
    """
    result = copy.deepcopy(dict(configuration))
    for name, body in _bodies(files):
        if isinstance(body, Mapping):
            result = _merged(result, body)
            continue
        for operation in body:
            try:
                _operate(result, operation)
            except (LookupError, TypeError, ValueError):
                raise DoesNotApply(name, operation["path"]) from None
    return result


def _bodies(files: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    for name, content in sorted(files.items()):
        if name.startswith(patches.KUBELET):
            text = patches.text_of(content)
            bodies = documents.load(text, limits.VARIABLE) if isinstance(content, str) else [json.loads(text)]
            yield from ((name, body) for body in bodies if body)


def _merged(target: Any, patch: Any) -> Any:
    """No list of this configuration has a key for merges, so a strategic patch differs only by its directives."""
    if not isinstance(patch, Mapping):
        return patch
    result = dict(target) if isinstance(target, Mapping) and "$patch" not in patch else {}
    for key, value in patch.items():
        if value is None:
            result.pop(key, None)
        elif not key.startswith("$"):
            result[key] = _merged(result.get(key), value)
    return result


def _operate(document: dict[str, Any], operation: Mapping[str, Any]) -> None:
    kind, value = operation["op"], operation.get("value")
    if kind in ("move", "copy"):
        source, key = _place(document, operation["from"])
        value = copy.deepcopy(source[key])
        if kind == "move":
            del source[key]
    parent, key = _place(document, operation["path"])
    if kind == "test":
        if parent[key] != value:
            raise ValueError(key)
    elif kind == "remove":
        del parent[key]
    elif isinstance(parent, list) and kind != "replace":
        parent.insert(key, value)
    else:
        parent[key] = value


def _place(document: Any, pointer: str) -> tuple[Any, Any]:
    """Return the mapping or list to which a pointer leads, and the key or index in it."""
    *path, last = _keys(pointer)
    for key in path:
        document = document[int(key) if isinstance(document, list) else key]
    if isinstance(document, list):
        return document, len(document) if last == "-" else int(last)
    return document, last


def _keys(pointer: str) -> list[str]:
    return [key.replace("~1", "/").replace("~0", "~") for key in pointer.split("/")[1:]]
