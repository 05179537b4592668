# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The obstacles on a host that kubeadm's own checks do not see."""

from __future__ import annotations

from collections.abc import Collection

from .._common.problems import Problem
from .._common.versions import Version
from .._system.systemd import Runner
from .._workloads import verdict
from . import subordinate_ids, writes


def obstacles(
    planned: writes.Writes, kubelet: Version, run: Runner, ignored: Collection[str]
) -> tuple[list[Problem], list[Problem]]:
    """Return the errors, and those that the user ignores."""
    problems = [*writes.obstacles(planned), *subordinate_ids.problems(kubelet, run)]
    return verdict.unless_ignored(problems, ignored)
