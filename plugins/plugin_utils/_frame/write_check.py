# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Judge the answers of the hosts on which the steps of a plan write files. playbooks/_shared/open.yml asks them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from .._state import conflicts
from .action import module_errors

ANSWERS = "__operation_write_obstacles"
"""The variable in which a loop over these hosts registers the module ``write_obstacles``."""


def problems(variables: Mapping[str, Any], *, allows_limit: bool) -> list[Problem]:
    """Return the obstacles of all hosts, and the hosts that could not look for any."""
    answers = {answer["item"]["key"]: answer for answer in variables.get(ANSWERS, {}).get("results", ())}
    silent_hosts = [host for host, answer in answers.items() if answer.get("unreachable")]
    return [
        *(
            replace(Problem(**fields), host=host)
            for host, answer in answers.items()
            for fields in answer.get("obstacles", ())
        ),
        *module_errors(answers, "write_obstacles", "obstacles"),
        *(conflicts.silent(host, allows_limit=allows_limit) for host in silent_hosts),
    ]
