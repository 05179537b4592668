# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare what a host has now with what its boot will bring back."""

from __future__ import annotations

from collections.abc import Collection

from .._system import commands
from . import addresses, kernel, mounts, services, units
from .loss import Loss


def losses(run: commands.Runner, needed_addresses: Collection[str]) -> list[Loss]:
    """Return what a reboot would cost.

    Raises:
        ChangeFailed: systemd or ip does not answer.
    """
    boot = units.last_boot(run)
    found = [*mounts.losses(run, boot), *addresses.losses(run, boot, needed_addresses), *services.losses(run)]
    is_container = run(["systemd-detect-virt", "--container", "--quiet"])[0] == 0
    return found if is_container else [*found, *kernel.losses(run)]
