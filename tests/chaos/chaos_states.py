# SPDX-License-Identifier: GPL-3.0-or-later
"""The saved clusters on which tests interrupt operations."""

from __future__ import annotations

from operations import Settings, UpgradeEtcdHosts
from scenarios import ENVIRONMENT, Operation
from states import State
from support import lab, playbook, succeed


def _build(operation: Operation) -> None:
    lab("up", *operation.hosts)
    succeed(playbook(inventory=operation.inventory, env=ENVIRONMENT))


STACKED = State("chaos_stacked", lambda: _build(Settings()))
ETCD_HOSTS = State("chaos_etcd_hosts", lambda: _build(UpgradeEtcdHosts()))
