# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan accepts the same schedules as systemd on the hosts."""

import datetime
import shutil

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import job
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import schedules

NOW = datetime.datetime(2030, 6, 15, tzinfo=datetime.UTC)
ITEMS = "* 0 1 12 13 23 24 29 31 32 59 60 */6 0/6 1/1 1/0 20/6 0/24 1..5 5..1 1..24/2 1,5 1,* 1, 1.5"
FORMS = ("{}:00", "*:{}", "0:0:{}", "*-{}-1", "*-2-{}", "*-*~{}", "{}-*-1")
OTHERS = (
    "Fri..Mon",
    "Mon-Fri",
    "Tues",
    "Sat,sunday 3:00",
    "Mon *-*-1..7",
    "2090-1-1",
    "1:2:3:4",
    "daily europe/berlin",
)


def accepts(function, *arguments):
    try:
        function(*arguments)
    except (Refusal, schedules.InvalidSchedule):
        return False
    return True


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="needs systemd")
def test_plan_agrees_with_systemd():
    events = [*OTHERS, *(form.format(item) for form in FORMS for item in ITEMS.split())]
    by_systemd = {event for event in events if accepts(job.periods, event, NOW.timestamp())}
    assert {event for event in events if accepts(schedules.validate, event, NOW.date())} == by_systemd
