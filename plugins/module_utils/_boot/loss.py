# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One thing that a host has now, and that its boot does not bring back."""

from __future__ import annotations

from dataclasses import dataclass

from .._common.problems import Problem


@dataclass(frozen=True)
class Loss:
    """A problem with an empty host.

    Attributes:
        is_fatal: the reboot would cost data or the node. Otherwise, the loss is smaller or not certain.
    """

    problem: Problem
    is_fatal: bool = True
