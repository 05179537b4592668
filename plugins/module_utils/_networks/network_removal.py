# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove what the known pod networks leave in the kernel of a host after their pods have ended."""

from __future__ import annotations

import functools
import os
from collections.abc import Collection, Iterator

from .._common.changes import Change
from .._system import mounts
from .._system.commands import Runner, output_of
from . import descriptions, proxy_rules


def tables_and_sets() -> Iterator[Change]:
    """Yield the removal of the nftables tables and ipsets of the pod networks and of kube-proxy.

    The iptables rules have to go first, because they refer to the sets.
    """
    yield from proxy_rules.tables([table for network in descriptions.ALL for table in network.tables])
    yield from proxy_rules.sets([network.ip_sets for network in descriptions.ALL])


def files(run: Runner, networks: Collection[descriptions.Network] = descriptions.ALL) -> Iterator[Change]:
    for folder in (folder for network in networks for folder in network.folders):
        if names := mounts.content(folder):
            yield Change(f"content of {folder}", "\n".join(names), "", functools.partial(_empty, run, folder))
    for path in (path for network in networks for path in network.files):
        if os.path.exists(path):
            yield Change(path, "there", "removed", functools.partial(os.unlink, path))


def _empty(run: Runner, folder: str) -> None:
    """Unmount what is below the folder, and empty it. Calico and Cilium mount all of the host's cgroups there."""
    for point in mounts.below(os.path.realpath(folder)):
        output_of(run, "umount", "--lazy", point)
    mounts.empty(folder)
