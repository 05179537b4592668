# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables as Ansible passes them to actions."""

from __future__ import annotations

from collections.abc import Mapping
from types import SimpleNamespace
from typing import Any

from .ansible_core import IS_OLD


class HostVars(dict[str, Any]):
    """A replacement for Ansible's class of this name, without extra variables."""

    _variable_manager = SimpleNamespace(extra_vars={})
    __UNSAFE__ = True  # otherwise, ansible-core 2.18 resolves the templates of all hosts at once

    def raw_get(self, host: str) -> Any:
        return {**self[host], "omit": "__omit_place_holder__"} if IS_OLD else self[host]


def task_vars(hosts: Mapping[str, Mapping[str, Any]], **others: Any) -> dict[str, Any]:
    """The variables of a task on the first of these hosts.

    Args:
        hosts: the variables of each host.
        others: variables of the play, and those that Ansible sets.
    """
    first = next(iter(hosts))
    return {**hosts[first], "inventory_hostname": first, "hostvars": HostVars(hosts), **others}
