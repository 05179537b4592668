# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warn of releases of containerd that get no more security fixes from their developers. Pure."""

from __future__ import annotations

import datetime
from collections.abc import Iterator, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import CONTAINERD, parse_version

from ..._input import runtimes
from ..._input.wanted import Wanted
from ..._state.observation import Observation

CODE = "RuntimeEndOfLife"

# From containerd's RELEASES.md. An entry also stands for the older releases without one.
_LAST_DAYS = {
    (1, 7): datetime.date(2026, 9, 30),
    (2, 0): datetime.date(2027, 3, 31),
    (2, 1): datetime.date(2026, 7, 3),
    (2, 2): datetime.date(2026, 11, 6),
    (2, 3): datetime.date(2028, 4, 30),
    (2, 4): datetime.date(2027, 4, 26),  # tentative there
}
_FIRST_KUBERNETES_FOR_CONTAINERD_2 = 23


def has_ended(release: str, today: datetime.date) -> bool:
    days = (day for version, day in _LAST_DAYS.items() if parse_version(release) <= version)
    return today > next(days, today)


def warnings(wanted: Wanted, observations: Mapping[str, Observation | None], today: datetime.date) -> Iterator[Problem]:
    """Judge the release that each host has, or else the one that the inventory gives to it."""
    if wanted.needs.ignores(CODE) or wanted.version.minor < _FIRST_KUBERNETES_FOR_CONTAINERD_2:
        return
    ended: dict[str, list[str]] = {}
    for host in sorted(wanted.scope & (wanted.control_plane | wanted.workers | wanted.etcd)):
        runtime, observation = wanted.runtime_of(host), observations.get(host)
        installed = observation.release_of(runtime) if observation else ""
        release = runtime.version if runtime.differs(installed) else installed
        if runtime.name == CONTAINERD and release and has_ended(release, today):
            ended.setdefault(release, []).append(host)
    example = "" if has_ended(runtimes.DEFAULT_CONTAINERD, today) else f", such as {runtimes.DEFAULT_CONTAINERD}"
    expected = f"a release that its developers support{example}"
    alternative = (
        f"If you rely on the fixes of your distribution, add {CODE} to cluster_kubeadm_ignore_preflight_errors."
    )
    members = {host for host, observation in observations.items() if observation and observation.is_member}
    for release, names in ended.items():
        when = ", and run upgrade.yml" if members.intersection(names) else " before these hosts join"
        action = f"Set {runtimes.VERSION}{when}. {alternative}"
        yield Problem(CLUSTER, CONTAINERD, f"{release} on {some(names)}", expected, action, CODE)
