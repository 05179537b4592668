# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the control planes know together about their backups, and what follows from it. Pure."""

from __future__ import annotations

import calendar
import time
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from .._snapshot.taking import TIME
from . import catalog

# A snapshot that seems to be further in the future is from a wrong clock, and must not hold back the next ones.
_SKEW_SECONDS = 600


@dataclass(frozen=True)
class Record:
    """It is in etcd, and so also in each snapshot.

    Attributes:
        cluster: see ``catalog``,
        line: also for this,
        since: and for this, which is in seconds here.
        etcd: the ID of etcd's cluster. A restore from a snapshot changes it.
        members: the IDs of its members. A restore from a survivor changes only these.
        addresses: of the control planes.
        settings: a digest of those that site.yml has applied last.
        etcd_ca_keys: see ``taking.look``,
        sealed_for: and their recipients.
        last: the last good snapshot: ``path``, ``at``, ``cluster_id``, ``missing``, ``undeleted`` and ``warnings``.
    """

    cluster: str = ""
    line: str = ""
    since: int = 0
    etcd: str = ""
    members: list[str] = field(default_factory=list)
    addresses: list[str] = field(default_factory=list)
    settings: str = ""
    etcd_ca_keys: Mapping[str, str] | None = None
    sealed_for: list[str] = field(default_factory=list)
    last: Mapping[str, Any] = field(default_factory=dict)

    @property
    def folder(self) -> str:
        return f"{self.cluster}-{self.line}-{time.strftime(TIME, time.gmtime(self.since))}"

    def overtaken_by(self, paths: Iterable[str]) -> str:
        """A folder from a restore that this etcd has not seen, or empty."""
        folders = (one.path.partition("/")[0] for one in catalog.of_line(paths, self.cluster, self.line))
        return max((one for one in folders if one > self.folder), default="")

    def is_due(self, now: float, next_period: float, cluster_id: str) -> bool:
        """Whether the timer takes a snapshot, if the period after the last one begins then. A new CA needs one."""
        return self.last.get("cluster_id") != cluster_id or not self.last["at"] - _SKEW_SECONDS <= now < next_period


def adopted(old: Record, fresh: Record, paths: Collection[str], *, repair: bool) -> Record:
    """The record after site.yml, which has verified that this is the live cluster. A timer cannot know that.

    Args:
        old: the one in etcd.
        fresh: the one that a cluster without a record would get.
        paths: in the store.
        repair: recover.yml runs.
    """
    if fresh.etcd_ca_keys is not None and old.sealed_for == fresh.sealed_for:
        # The host with the key may be dead, and each encryption has another result.
        fresh = replace(fresh, etcd_ca_keys={**fresh.etcd_ca_keys, **(old.etcd_ca_keys or {})})
    is_restored = old.etcd != fresh.etcd or (repair and old.members != fresh.members)
    if is_restored and not {*old.addresses} & {*fresh.addresses}:
        return replace(fresh, cluster=old.cluster or fresh.cluster)
    fresh = replace(fresh, cluster=old.cluster, line=old.line)
    later = old.overtaken_by(paths)
    if is_restored or later:  # after all others, also if a clock is wrong
        latest = calendar.timegm(time.strptime(later.rpartition("-")[2], TIME)) if later else old.since
        return replace(fresh, since=max(fresh.since, latest + 1))
    is_same = (old.settings, old.etcd_ca_keys) == (fresh.settings, fresh.etcd_ca_keys)
    return replace(fresh, since=old.since, last=old.last if is_same else {})
