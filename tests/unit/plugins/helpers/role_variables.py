# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates with the variables of a role, without the seconds that ansible-playbook needs."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import init_plugin_loader
from ansible.template import Templar
from ansible.utils.collection_loader._collection_finder import _AnsibleCollectionFinder

from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import IS_OLD, trust_as_template

ROLES = Path(__file__).resolve().parents[4] / "roles"


def evaluator(role: str, **variables: Any) -> Callable[[str], Any]:
    """A function that returns the value of a template, which must not use plugins of this collection.

    Args:
        role: the template may use its defaults and vars.
        variables: they override those of the role.
    """
    loader, trust = DataLoader(), {} if IS_OLD else {"trusted_as_template": True}
    known: dict[str, Any] = {"ansible_search_path": [str(ROLES / role)]}
    for folder in ("defaults", "vars"):
        known |= loader.load_from_file(str(ROLES / role / folder / "main.yml"), **trust)
    templar = Templar(loader, variables=known | variables)

    def value(template: str) -> Any:
        init_plugin_loader()  # it finds the plugins of ansible.builtin
        try:
            return templar.template(trust_as_template(template))
        finally:
            _AnsibleCollectionFinder._remove()  # other tests import this collection without it

    return value
