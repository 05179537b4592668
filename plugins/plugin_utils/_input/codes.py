# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Codes of checks that users waive or ignore. A wrong one has no effect, and causes a warning."""

from __future__ import annotations

import difflib
from collections.abc import Iterable

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show

from .declared.messages.index import CODES

# Without those that have a variable part, such as Port-6443.
_KNOWN = [code for code in CODES if "-" not in code]
_BY_LOWER_CASE = {code.lower(): code for code in _KNOWN}
# Checks of kubeadm whose names are close to one of ours.
_SIMILAR_KUBEADM_CHECKS = ("kubernetesversion",)


def _nearest_code(name: str, cutoff: float) -> str:
    matches = difflib.get_close_matches(name.lower(), _BY_LOWER_CASE, 1, cutoff)
    return _BY_LOWER_CASE[matches[0]] if matches else ""


def _unknown_code(variable: str, name: str, suggested: str) -> Problem:
    action = f"Did you mean {suggested}?" if suggested else "It has no effect. docs/messages.md lists the codes."
    return Problem(CLUSTER, variable, show(name), "the code of a check", action, "UnknownVariable")


def unknown_waivers(names: Iterable[object]) -> list[Problem]:
    """Warn of the keys of ``health_waivers`` that are not codes. Upper and lower case differ."""
    unknown = [name for name in map(str, names) if name not in _KNOWN]
    return [_unknown_code("health_waivers", name, _nearest_code(name, 0.6)) for name in unknown]


def misspelt_ignored(names: Iterable[object]) -> list[Problem]:
    """Warn of ignored names that are almost a code. Others can be checks of kubeadm, as are all with a hyphen."""
    unknown = [
        name
        for name in map(str, names)
        if "-" not in name and name.lower() not in {*_BY_LOWER_CASE, *_SIMILAR_KUBEADM_CHECKS}
    ]
    variable = "cluster_kubeadm_ignore_preflight_errors"
    return [_unknown_code(variable, name, suggested) for name in unknown if (suggested := _nearest_code(name, 0.85))]
