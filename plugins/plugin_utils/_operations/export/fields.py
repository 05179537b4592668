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
    """Without the empty values that kubeadm writes for fields that nobody has set."""
    inner = {name: pruned(one, empty) if isinstance(one, Mapping) else one for name, one in document.items()}
    return {name: one for name, one in inner.items() if one not in empty or (name, one) == ("resolvConf", "")}


def is_secret(name: str, value: Any) -> bool:
    if isinstance(value, Mapping):
        return any(is_secret(key, one) for key, one in value.items())
    if isinstance(value, list):
        return any(is_secret(name, one) for one in value)
    return isinstance(value, str) and bool(value) and has_secret(f"{name}={value}")


def withhold(made: Export, subject: str, hosts: Iterable[str] = ()) -> None:
    text = f"{subject} can have a secret. It stays in the cluster. To manage it, add it from a vault"
    made.note(SUPPLY, text, hosts)


def accepted(made: Export, variable: str, document: Mapping[str, Any], hosts: Iterable[str] = ()) -> dict[str, Any]:
    """The fields that have no secret, and that the plan accepts in this variable."""
    kept = {}
    for name, value in document.items():
        if is_secret(name, value):
            withhold(made, f"{variable}.{name}", hosts)
        elif is_valid(made, variable, {name: value}, hosts):
            kept[name] = value
    return kept


def is_valid(made: Export, variable: str, document: Mapping[str, Any], hosts: Iterable[str] = ()) -> bool:
    problems = kubeadm_input.check(variable, document, made.variables)
    for one in problems:
        made.note(LEFT_OUT, f"{one.subject}: the plan expects {one.expected}, and not {one.found}", hosts)
    return not problems


def most_common(values: Iterable[Any]) -> Any:
    """The first one among equally common values."""
    texts = [json.dumps(one, sort_keys=True) for one in values]
    return json.loads(max(dict.fromkeys(texts), key=texts.count))
