# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which fields of a configuration go into the inventory. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._takeover.secrecy import has_secret

from ..._input import kubeadm_input
from .result import LEFT_OUT, SUPPLY, Export


def pruned(document: Mapping[str, Any], empty: tuple[Any, ...] = (None, "", "0s", [], {})) -> dict[str, Any]:
    """Drop the empty values that kubeadm writes for fields that nobody has set."""
    cleaned = {name: pruned(value, empty) if isinstance(value, Mapping) else value for name, value in document.items()}
    return {name: value for name, value in cleaned.items() if value not in empty or (name, value) == ("resolvConf", "")}


def is_secret(name: str, value: Any) -> bool:
    if isinstance(value, Mapping):
        return any(is_secret(key, inner) for key, inner in value.items())
    if isinstance(value, list):
        return any(is_secret(name, inner) for inner in value)
    return isinstance(value, str) and bool(value) and has_secret(f"{name}={value}")


def withhold(export: Export, subject: str, hosts: Iterable[str] = ()) -> None:
    text = f"{subject} can have a secret. It stays in the cluster. To manage it, add it from a vault"
    export.note(SUPPLY, text, hosts)


def accepted(export: Export, variable: str, document: Mapping[str, Any], hosts: Iterable[str] = ()) -> dict[str, Any]:
    """Return the fields that have no secret, and that the plan accepts in this variable. Note the others."""
    kept = {}
    for name, value in document.items():
        if is_secret(name, value):
            withhold(export, f"{variable}.{name}", hosts)
        elif is_valid(export, variable, {name: value}, hosts):
            kept[name] = value
    return kept


def is_valid(export: Export, variable: str, document: Mapping[str, Any], hosts: Iterable[str] = ()) -> bool:
    problems = kubeadm_input.check(variable, document, export.variables)
    for problem in problems:
        export.note(LEFT_OUT, f"{problem.subject}: the plan expects {problem.expected}, and not {problem.found}", hosts)
    return not problems


def most_common(values: Iterable[Any]) -> Any:
    """Return the most common value, or the first one among equally common values."""
    texts = [json.dumps(value, sort_keys=True) for value in values]
    return json.loads(max(dict.fromkeys(texts), key=texts.count))
