# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The check of the variables of self_hosting.yml. Pure."""

from __future__ import annotations

import re

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

STATES = ("daemon_sets", "static_pods")


def first_problem(state: object, timeout_seconds: object) -> Problem | None:
    if state not in STATES:
        return _invalid("self_hosting_state", state, " or ".join(STATES))
    if not re.match(r"[0-9]+$", str(timeout_seconds)):
        return _invalid("self_hosting_timeout_seconds", timeout_seconds, "whole seconds, such as 300")
    return None


def _invalid(name: str, value: object, expected: str) -> Problem:
    return Problem(CLUSTER, name, str(value), expected, "Correct it.", "InvalidVariable")
