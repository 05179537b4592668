# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of two pod networks the new pods of this node get.

A container runtime uses the first CNI configuration by name. So a copy under an earlier name decides, whatever the
agents of the two networks write.
"""

from __future__ import annotations

import functools
import json
import os
from collections.abc import Iterable, Iterator
from pathlib import Path

from .._common import constants
from .._common.changes import Change, file_change
from .._common.files import WRITTEN, read_text
from .._common.https_json import Document
from .._system import sysctls
from . import descriptions
from .change import SIDES, NetworkChange, other

FILES = {side: f"00-kubeadm-ha-{side}.conflist" for side in SIDES}
SYSCTL_FILE = "/etc/sysctl.d/99-zz-kubeadm-ha-network-change.conf"

_PATH_FILTER = "/proc/sys/net/ipv4/conf/all/rp_filter"
_LOOSE = 2
_BEFORE = "# The value before: "


def chosen(file_names: Iterable[str]) -> str:
    """Return the side that a node with these CNI configurations uses; empty if no run has chosen one."""
    names = set(file_names)
    return next((side for side in SIDES if FILES[side] in names), "")


def configuration(network: str) -> Document | None:
    """Return the CNI configuration that this network has written."""
    for path in sorted(Path(constants.CNI_CONFIGURATIONS).glob("*.conflist")):
        if descriptions.of_configuration(path.name) == network:
            return dict(json.loads(path.read_text()))
    return None


def choice(change: NetworkChange, side: str, own: Document) -> Iterator[Change]:
    """Yield the changes after which new pods get the network of this side, whose configuration is ``own``."""
    if change.changes_mode:
        for plugin in own["plugins"]:
            if plugin["type"] == descriptions.CALICO.plugin:
                plugin["ipam"]["ipv4_pools"] = change.ranges_of(side)
    yield from file_change(_path(side), json.dumps(own, indent=2) + "\n", 0o600)
    yield from _deletion(_path(other(side)))


def loose_path_filter() -> Iterator[Change]:
    """Let the node accept packets through one network, and answer through the other. See rp_filter in ip-sysctl."""
    present = int(read_text(_PATH_FILTER) or 0)
    if not os.path.exists(SYSCTL_FILE):
        text = f"{WRITTEN}\n{_BEFORE}{present}\nnet.ipv4.conf.all.rp_filter = {_LOOSE}\n"
        yield from file_change(SYSCTL_FILE, text, 0o644)
    if present != _LOOSE:
        yield Change(_PATH_FILTER, str(present), str(_LOOSE), functools.partial(sysctls.write, _PATH_FILTER, _LOOSE))


def removal() -> Iterator[Change]:
    """Yield the changes that undo ``choice`` and ``loose_path_filter``."""
    for side in SIDES:
        yield from _deletion(_path(side))
        yield from _deletion(_path(side) + descriptions.RENAMED_BY_CILIUM)
    if text := read_text(SYSCTL_FILE):
        before = int(text.partition(_BEFORE)[2].partition("\n")[0])
        yield Change(_PATH_FILTER, str(_LOOSE), str(before), functools.partial(sysctls.write, _PATH_FILTER, before))
        yield from _deletion(SYSCTL_FILE)


def _path(side: str) -> str:
    return f"{constants.CNI_CONFIGURATIONS}/{FILES[side]}"


def _deletion(path: str) -> Iterator[Change]:
    if os.path.exists(path):
        yield Change(path, "there", "removed", functools.partial(os.unlink, path))
