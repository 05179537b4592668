# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove what the known pod networks leave in the kernel of a host after their pods have ended."""

from __future__ import annotations

import functools
import os
import re
from collections.abc import Iterator

from .._common.changes import Change
from .._networks import descriptions
from . import mounts, netlink, proxy_rules
from .proxy_rules import Runner

FOLDERS = tuple(folder for network in descriptions.ALL for folder in network.folders)


def tables_and_sets() -> Iterator[Change]:
    """These changes have to follow the removal of the iptables rules, which refer to the sets."""
    for name, delete in netlink.tables().items():
        if any(name in network.tables for network in descriptions.ALL):
            yield Change(f"table {name} of nftables", "there", "removed", delete)
    for name, delete in netlink.sets().items():
        if any(re.fullmatch(network.ip_sets, name) for network in descriptions.ALL):
            yield Change(f"ipset {name}", "there", "removed", functools.partial(proxy_rules.destroy_set, name, delete))


def files(run: Runner) -> Iterator[Change]:
    for folder in FOLDERS:
        if names := mounts.content(folder):
            yield Change(f"content of {folder}", "\n".join(names), "", functools.partial(_empty, run, folder))
    for path in (path for network in descriptions.ALL for path in network.files):
        if os.path.exists(path):
            yield Change(path, "there", "removed", functools.partial(os.unlink, path))


def _empty(run: Runner, folder: str) -> None:
    """Calico and Cilium mount all control groups of the host below their folders."""
    for point in mounts.below(os.path.realpath(folder)):
        proxy_rules.output_of(run, "umount", "--lazy", point)
    mounts.empty(folder)
