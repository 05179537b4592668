# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares and changes the fields of a configuration. kubeadm's way to write a value is no difference. Pure.

``named`` is the part of a configuration that the inventory names. A field that it sets to None is not named.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import NONE, Difference
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import nanoseconds, show

from .yaml_text import Document

# kubeadm does not write these fields if they are false or 0 (fields with omitempty, and without a pointer).
_OMITTED = frozenset(
    (
        *("readOnly", "disabled", "useHyperKubeImage", "sanitization", "splitStream", "windowsRunAsService"),
        *("serverTLSBootstrap", "enableContentionProfiling", "runOnce", "nodeLeaseDurationSeconds"),
        *("protectKernelDefaults", "kernelMemcgNotification", "port", "readOnlyPort", "registryBurst", "eventBurst"),
        *("maxPods", "podsPerCore", "maxOpenFiles", "kubeAPIBurst", "evictionMaxPodGracePeriod"),
    )
)


def changes(present: Mapping[str, Any], named: Mapping[str, Any], prefix: str = "") -> list[Difference]:
    """Return the named fields that have another value. The prefix is for their names."""
    return list(_changes(present, named, prefix))


def _changes(present: Mapping[str, Any], named: Mapping[str, Any], prefix: str) -> Iterator[Difference]:
    for name, wanted in named.items():
        value = present.get(name)
        if isinstance(wanted, Mapping):
            yield from _changes(value or {}, wanted, f"{prefix}{name}.")
        elif not _is_same(name, value, wanted):
            yield Difference(f"{prefix}{name}", brief(value), brief(wanted))


def kubelet_changes(present: Mapping[str, Any], other: Mapping[str, Any], names: Iterable[str]) -> list[Difference]:
    """Return ``changes`` for these fields of another configuration, without the empty values that kubeadm writes."""
    named = {name: other[name] for name in names if name in other}
    return [change for change in changes(present, named) if change.wanted not in ("0", "0s", "''", NONE)]


def combined(present: Mapping[str, Any], named: Mapping[str, Any]) -> Document:
    """Return the configuration with the named values.

    This is no plain merge: an equal value keeps its spelling, and a list of flags or volumes keeps its other entries.
    """
    result = dict(present)
    for name, wanted in named.items():
        value = present.get(name)
        if isinstance(wanted, Mapping):
            result[name] = combined(value or {}, wanted)
        elif not _is_same(name, value, wanted):
            result[name] = [*_other_entries(value, wanted), *wanted] if _has_named_entries(wanted) else wanted
    return result


def without(present: Mapping[str, Any], names: Collection[str], prefix: str = "") -> tuple[Document, list[Difference]]:
    """Return the configuration without these fields, such as ``featureGates.NodeSwap``, and those that it had."""
    rest, removed = dict(present), []
    for key, value in present.items():
        inner_names = [name.removeprefix(f"{key}.") for name in names if name.startswith(f"{key}.")]
        if key in names and value not in (None, "", "0s"):
            removed.append(Difference(f"{prefix}{key}", brief(value), NONE))
            del rest[key]
        elif inner_names and isinstance(value, Mapping):
            rest[key], removed_inside = without(value, inner_names, f"{prefix}{key}.")
            removed += removed_inside
            if removed_inside and not rest[key]:
                del rest[key]  # an empty evictionHard would turn the default thresholds off
    return rest, removed


def brief(value: Any) -> str:
    """Return a value as the plan prints it."""
    if value is None:
        return NONE
    if isinstance(value, list) and not any(isinstance(entry, (Mapping, list)) for entry in value):
        return ", ".join(map(str, value)) or NONE
    return str(value) if isinstance(value, str) and value else show(value)


def _is_same(name: str, value: Any, wanted: Any) -> bool:
    if wanted is None or (value is None and _is_omitted(name, wanted)):
        return True
    if isinstance(wanted, Mapping):
        return not changes(value or {}, wanted)
    if _has_named_entries(wanted):
        others = _other_entries(value, wanted)
        value, wanted = _by_name(entry for entry in value or () if entry not in others), _by_name(wanted)
    if isinstance(wanted, list) and isinstance(value, list):
        return len(value) == len(wanted) and all(_is_same(name, old, new) for old, new in zip(value, wanted))
    return bool(value == wanted) or (nanoseconds(value) is not None and nanoseconds(value) == nanoseconds(wanted))


def _is_omitted(name: str, value: Any) -> bool:
    """Return whether kubeadm leaves this value out. It keeps an empty ``resolvConf``, which has a meaning."""
    return (value in ("", []) and name != "resolvConf") or (not value and name in _OMITTED)


def _has_named_entries(value: Any) -> bool:
    """Return whether it is a list of arguments, volumes or variables, which have names."""
    return (
        isinstance(value, list)
        and bool(value)
        and all(isinstance(entry, Mapping) and "name" in entry for entry in value)
    )


def _other_entries(entries: Any, wanted: Iterable[Mapping[str, Any]]) -> list[Any]:
    names = {entry["name"] for entry in wanted}
    return [entry for entry in entries or () if entry["name"] not in names]


def _by_name(entries: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    return sorted(entries, key=lambda entry: str(entry["name"]))
