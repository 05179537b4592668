# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade of etcd on its own hosts is interrupted at every task; see every_task.py."""

from __future__ import annotations

import pytest
from chaos_states import ETCD_HOSTS
from every_task import expect_survival
from operations import UpgradeEtcdHosts

pytestmark = pytest.mark.state(ETCD_HOSTS, older=True)


def test_etcd_hosts_survive_an_interruption_at_every_task_of_an_upgrade() -> None:
    operation = UpgradeEtcdHosts()
    operation.use_running_cluster()
    expect_survival(operation, losing=("etcd1",), keeping=("etcd2",))
