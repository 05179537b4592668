# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a workload differs from the one that kubeadm would write, and the patch that keeps the difference. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

from .._common.https_json import Document

# The lists that a strategic merge patch merges, with the key of their entries. It replaces all others.
_MERGED = {
    **dict.fromkeys(("containers", "initContainers", "volumes", "env", "imagePullSecrets"), "name"),
    "volumeMounts": "mountPath",
    "ports": "containerPort",
    "hostAliases": "ip",
    "topologySpreadConstraints": "topologyKey",
}
_MARKS = re.compile(r"kubeadm\.ha/|kubectl\.kubernetes\.io/|(deployment\.kubernetes\.io|deprecated\.daemonset)\b")
_MAY_BE_SECRET = re.compile(r"\b(env|command|args|annotations|httpHeaders|options)\b| --")


def essence(described: Document) -> Document:
    """Return an object without what the API server, controllers and restarts add, and without what kubeadm keeps."""
    metadata = {key: value for key, value in (described.get("metadata") or {}).items() if value is not None}
    spec = {**described["spec"]}
    spec.pop("replicas", None)
    if "template" in spec:
        spec["template"] = essence(spec["template"])
    annotations = {key: value for key, value in metadata.get("annotations", {}).items() if not _MARKS.match(key)}
    return {"metadata": {"labels": metadata.get("labels", {}), "annotations": annotations}, "spec": spec}


def by_key(field: str, entries: Any) -> dict[Any, Any] | None:
    """Return the entries of a list by their key; None for a list whose entries have none, and for other values."""
    if field not in _MERGED or not isinstance(entries or [], list):
        return None
    named = {entry.get(_MERGED[field]): entry for entry in entries or ()}
    return named if len(named) == len(entries or ()) else None  # CoreDNS has port 53 twice


def _flags(arguments: Any) -> dict[str, list[str]]:
    values: dict[str, list[str]] = {}
    for name, _sign, value in (str(argument).partition("=") for argument in arguments or ()):
        values.setdefault(name if name.startswith("--") else "", []).append(value or name)
    return values


def differences(present: Any, written: Any, path: str = "", field: str = "") -> Iterator[tuple[str, str, str]]:
    """Yield the path, the present value and kubeadm's value of each difference, without values that can be secret."""
    if present == written:
        return
    present_parts, written_parts, path_format = by_key(field, present), by_key(field, written), "{}[{}]"
    if field == "command":
        present_parts, written_parts, path_format = _flags(present), _flags(written), "{} {}"
    elif isinstance(present, dict) and isinstance(written, dict):
        present_parts, written_parts, path_format = present, written, "{}.{}"
    if present_parts is None or written_parts is None:
        yield path.strip(". "), _shown(path, present, "a value"), _shown(path, written, "another one")
        return
    for key in sorted({*present_parts, *written_parts}, key=str):
        yield from differences(present_parts.get(key), written_parts.get(key), path_format.format(path, key), str(key))


def _shown(path: str, value: Any, hidden: str) -> str:
    if value is None:
        return "none"
    text = value if isinstance(value, str) else json.dumps(value)
    return hidden if _MAY_BE_SECRET.search(f"{path} {text}") or len(text) > 200 else text


def patch(present: Any, written: Any, field: str = "") -> Any:
    """Return the strategic merge patch that turns kubeadm's object into the present one."""
    if isinstance(present, dict) and isinstance(written, dict):
        keys = [key for key in {**present, **written} if present.get(key) != written.get(key)]
        return {key: patch(present.get(key), written.get(key), key) for key in keys}
    if field not in _MERGED or not isinstance(present, list) or not written:
        return present
    present_entries, written_entries = by_key(field, present), by_key(field, written)
    if present_entries is None or written_entries is None:
        return [*present, {"$patch": "replace"}]
    # All entries are named, because new ones would otherwise come first.
    kept = [{_MERGED[field]: key, **patch(entry, written_entries.get(key))} for key, entry in present_entries.items()]
    return kept + [{_MERGED[field]: key, "$patch": "delete"} for key in written_entries if key not in present_entries]


def without_patch(present: Any, patched: Any, plain: Any, field: str = "") -> Any:
    """Return the present value without what a patch has made of kubeadm's plain one. Later changes stay.

    None stands for a missing field. What the patch has added, and somebody has changed since, stays as a whole.
    """
    if present == patched:
        return plain
    if present is None or patched is None:
        return present
    if all(isinstance(value, dict) for value in (present, patched, plain)):
        values = {
            key: without_patch(present.get(key), patched.get(key), plain.get(key), key) for key in {**present, **plain}
        }
        return {key: value for key, value in values.items() if value is not None}
    entries = [by_key(field, value) for value in (present, patched, plain)]
    if None in entries:  # no list with named entries
        return present
    return list(without_patch(entries[0], entries[1], entries[2]).values())


def is_printable(merge_patch: Document) -> bool:
    return not _MAY_BE_SECRET.search(json.dumps(merge_patch))
