# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of settings, renewals and reboots are interrupted at every task; see every_task.py."""

from __future__ import annotations

import pytest
from chaos_states import STACKED
from every_task import KEEPING_POWER, LOSING_POWER, expect_survival
from operations import Reboot, Renew, Settings
from scenarios import Operation

pytestmark = pytest.mark.state(STACKED)


@pytest.mark.parametrize("kind", [Settings, Renew, Reboot], ids=lambda kind: kind.name)
def test_operation_survives_an_interruption_at_every_task(kind: type[Operation]) -> None:
    operation = Reboot(*LOSING_POWER, *KEEPING_POWER) if kind is Reboot else kind()
    if kind is Renew:  # otherwise, the second worker renews its certificate during the interruption of the first one
        operation.arguments += ("--forks", "1")
    operation.use_running_cluster()
    expect_survival(operation, LOSING_POWER, KEEPING_POWER)
