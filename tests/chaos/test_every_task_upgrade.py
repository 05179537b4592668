# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade is interrupted at every task; see every_task.py."""

from __future__ import annotations

import pytest
from chaos_states import STACKED
from every_task import KEEPING_POWER, LOSING_POWER, expect_survival
from operations import Upgrade

pytestmark = pytest.mark.state(STACKED, older=True)


def test_upgrade_survives_an_interruption_at_every_task() -> None:
    operation = Upgrade()
    operation.use_running_cluster()
    expect_survival(operation, LOSING_POWER, KEEPING_POWER)
