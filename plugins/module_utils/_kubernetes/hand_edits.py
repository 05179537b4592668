# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep what a person has set in a static pod when it is written again. Pure.

This is a three-way merge. A value is the person's if the present Pod has it, and the former configuration did not give
it. It stays, unless the new configuration changes this very value.
"""

from __future__ import annotations

import copy
from collections.abc import Collection, Sequence
from typing import Any

from .._common import pod_manifest, yaml_text
from .._common.https_json import Document
from . import object_diff

Key = tuple[str, str]
"""A field, and a key in it: ``("flags", "v")``, ``("volumeMounts", "/srv")`` or ``("livenessProbe", "httpGet")``."""

FLAGS = "flags"
# Their entries do not depend on each other. So some can stay when the configuration no longer has the mapping.
_OPEN_MAPPINGS = ("annotations", "labels", "nodeSelector", "resources", "requests", "limits")


def kept(present: Document, formers: Sequence[Document], new: Document, settled: Collection[Key] = ()) -> Document:
    """Return the new Pod with the person's changes.

    Args:
        present: the Pod in the manifest.
        formers: the Pod that the former configuration gives. Further ones have other values that are not the person's.
        new: the Pod that the new configuration gives.
        settled: parts that the run has to set, whoever has changed them.
    """
    pod: Document = _merge(_with_flags(present), [*map(_with_flags, formers)], _with_flags(new), "", settled)
    container = pod_manifest.main_container(pod)
    container |= _command_line(container.pop(FLAGS), *map(pod_manifest.main_container, (present, new)))
    # A volume comes and goes with its mounts.
    unmounted = _mounted(present) - _mounted(pod)
    volumes = {volume["name"]: volume for volume in pod["spec"].get("volumes") or ()}
    volumes = {name: volume for name, volume in volumes.items() if name not in unmounted}
    for volume in new["spec"].get("volumes") or ():
        if volume["name"] in _mounted(pod):
            volumes.setdefault(volume["name"], volume)
    if volumes:
        pod["spec"]["volumes"] = [*volumes.values()]
    return pod


def with_additions(present: str, new: str) -> str:
    """Return the new manifest with the fields and entries that only the present one has."""
    if not pod_manifest.load(present):
        return new
    return yaml_text.rewrite(present, kept(pod_manifest.load(present), [{}], pod_manifest.load(new)))


def _merge(present: Any, formers: Sequence[Any], new: Any, field: str, settled: Collection[Key]) -> Any:
    """None stands for a missing value."""
    if present == new or present in formers:
        return new
    present_parts, new_parts = _parts(field, present), _parts(field, new)
    if present_parts is None or new_parts is None:
        return present if formers[0] == new else new
    former_parts = [_parts(field, former) or {} for former in formers]
    merged = {}
    for key in {**present_parts, **new_parts}:
        part, former_values = new_parts.get(key), [parts.get(key) for parts in former_parts]
        is_settled = (field, key) in settled
        merged[key] = part if is_settled else _merge(present_parts.get(key), former_values, part, key, settled)
    # kubeadm writes some fields as null.
    merged = {key: value for key, value in merged.items() if value is not None or present_parts.get(key, 0) is None}
    if not merged:
        return new and type(new)()
    return [*merged.values()] if isinstance(present or new, list) else merged


def _parts(field: str, value: Any) -> dict[Any, Any] | None:
    """Return a mapping, or a list with named entries, by key. Other values can only be replaced as a whole."""
    if isinstance(value, dict):
        return value
    return {} if value is None and field in _OPEN_MAPPINGS else object_diff.by_key(field, value)


def _with_flags(pod: Document) -> Document:
    """Return a copy whose main container has its flags by name, instead of a command line."""
    pod = copy.deepcopy(pod)
    container = pod_manifest.main_container(pod)
    container[FLAGS] = _flags(container)
    container.pop("command", None)
    container.pop("args", None)
    return pod


def _flags(container: Document) -> dict[str, list[str]]:
    """Return the values of each flag. The empty name has the other words, such as the program."""
    words = pod_manifest.words_of(container)
    flags = [*pod_manifest.flags_in(words)]
    in_flags = {index for flag in flags for index in range(flag.place.start, flag.place.stop)}
    values = {"": [word for index, word in enumerate(words) if index not in in_flags]}
    for flag in flags:
        values.setdefault(flag.name, []).append(flag.value)
    return values


def _command_line(flags: dict[str, list[str]], *containers: Document) -> Document:
    """Return ``command`` and ``args`` with these flags, if possible as one of these containers has written them."""
    for container in containers:
        if _flags(container) == flags:
            return {key: container[key] for key in ("command", "args") if key in container}
    words = [f"--{name}={value}" if name else value for name, values in flags.items() for value in values]
    return {"command" if "command" in containers[0] else "args": words}


def _mounted(pod: Document) -> set[str]:
    containers = (*pod["spec"]["containers"], *(pod["spec"].get("initContainers") or ()))
    return {mount["name"] for container in containers for mount in container.get("volumeMounts") or ()}
