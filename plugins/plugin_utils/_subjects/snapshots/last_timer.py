# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The removal of a control plane must not end backups that only that host still knows of. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from ..._input import backup
from ..._state.observation import Observation


def problems(kind: str, leaving: str, observations: Mapping[str, Observation | None]) -> list[Problem]:
    """Refuse to remove the last host that stores in a folder or bucket, if the inventory lacks ``cluster_backup``."""
    stores = {host: seen.backup["store"] for host, seen in observations.items() if seen and seen.backup.get("store")}
    if kind != backup.UNSET or [*stores] != [leaving]:
        return []
    found, expected = f"the last timer that stores in {stores[leaving]}", "one on a host that stays"
    action = "Set cluster_backup, and run site.yml. To end these backups, set it to local or none."
    return [Problem(leaving, "backups", found, expected, action, "BackupTimer")]
