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
    """The state of the backups. It is in etcd, and so also in each snapshot.

    Attributes:
        cluster: CLUSTER in the name of the folder; see ``catalog``.
        line: LINE in that name.
        since: SINCE in that name, here in seconds.
        etcd: the ID of etcd's cluster. A restore from a snapshot changes it.
        members: the IDs of its members. A restore from a survivor changes only these.
        addresses: the addresses of the control planes.
        settings: a digest of the settings that site.yml has applied last.
        etcd_ca_keys: the encrypted keys of etcd's CA; see ``taking``.
        sealed_for: the public keys for which they are encrypted.
        last: the last good snapshot: ``path``, ``at``, ``host``, ``cluster_id``, ``bytes``, ``sha256``, ``missing``,
            ``undeleted`` and ``warnings``.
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
        """Return the newest folder from a restore that this etcd has not seen, or an empty text."""
        folders = (snapshot.path.partition("/")[0] for snapshot in catalog.of_line(paths, self.cluster, self.line))
        return max((folder for folder in folders if folder > self.folder), default="")

    def is_due(self, now: float, next_period: float, cluster_id: str) -> bool:
        """Return whether the timer takes a snapshot. ``next_period`` begins the period after the last snapshot."""
        if self.last.get("cluster_id") != cluster_id:  # a new CA needs a new snapshot
            return True
        return not self.last["at"] - _SKEW_SECONDS <= now < next_period


def adopted(old: Record, fresh: Record, paths: Collection[str], *, repair: bool) -> Record:
    """Return the record after site.yml, which has verified that this is the live cluster. A timer cannot know that.

    Args:
        old: the record in etcd.
        fresh: the record that a cluster without a record would get.
        paths: the paths in the store.
        repair: recover.yml runs.
    """
    if fresh.etcd_ca_keys is not None and old.sealed_for == fresh.sealed_for:
        # The host with the key may be dead, and each encryption has another result.
        fresh = replace(fresh, etcd_ca_keys={**fresh.etcd_ca_keys, **(old.etcd_ca_keys or {})})
    is_restored = old.etcd != fresh.etcd or (repair and old.members != fresh.members)
    if is_restored and not {*old.addresses} & {*fresh.addresses}:  # other machines begin a new line
        return replace(fresh, cluster=old.cluster or fresh.cluster)
    fresh = replace(fresh, cluster=old.cluster, line=old.line)
    later_folder = old.overtaken_by(paths)
    if is_restored or later_folder:  # the new folder sorts after all others, also if a clock is wrong
        latest = calendar.timegm(time.strptime(later_folder.rpartition("-")[2], TIME)) if later_folder else old.since
        return replace(fresh, since=max(fresh.since, latest + 1))
    is_same = (old.settings, old.etcd_ca_keys) == (fresh.settings, fresh.etcd_ca_keys)
    return replace(fresh, since=old.since, last=old.last if is_same else {})
