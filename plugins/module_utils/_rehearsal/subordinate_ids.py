# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The range of IDs for the user namespaces of pods. The kubelet reads it at its start. kubeadm does not check it."""

from __future__ import annotations

import pwd

from .._common.files import find_program
from .._common.problems import Problem
from .._common.versions import Version
from .._system.systemd import Runner

USER = "kubelet"
_FIRST_STRICT_KUBELET = Version(37, 3)
_INVALID_ID = 2**32 - 1


def problems(kubelet: Version, run: Runner) -> list[Problem]:
    """Ask the same program as the kubelet. Without the user or the program, the kubelet has a range of its own."""
    getsubids = find_program("getsubids")
    if kubelet < _FIRST_STRICT_KUBELET or not getsubids or not _has_user():
        return []
    return judge(run([getsubids, USER])[1], kubelet)


def judge(ranges: str, kubelet: Version) -> list[Problem]:
    """Return the problems of the output of getsubids, whose lines end with the first ID and the number of IDs."""
    found = []
    for line in ranges.splitlines():
        first, count = map(int, line.split()[-2:])
        if first + count > _INVALID_ID:
            problem = Problem(
                host="",
                subject=f"range of the user {USER} in /etc/subuid",
                found=f"{first} to {first + count - 1}",
                expected=f"an end below {_INVALID_ID}, because otherwise the kubelet {kubelet} does not start",
                action="Shorten it by a multiple of 65536, also in /etc/subgid.",
                code="SubordinateIDs",
            )
            found.append(problem)
    return found


def _has_user() -> bool:
    try:
        pwd.getpwnam(USER)
    except KeyError:
        return False
    return True
