# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan refuses the schedules that systemd refuses on the hosts, and warns of rare renewals."""

import datetime
import shutil

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._system import timers
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import schedules

NOW = datetime.datetime(2030, 6, 15, 12, tzinfo=datetime.UTC).timestamp()

pytestmark = pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="needs systemd")


def two_hosts(backup=None, renewal=None):
    cluster = {"cluster_backup": {"schedule": backup}, "cluster_certificate_renewal": renewal}
    return [timers.examine(schedules.questions(cluster), NOW)] * 2


@pytest.mark.parametrize(
    ("schedule", "words"),
    [
        ("*/6:00", "00/6 instead"),
        ("daily Europe/Berln", "time zone Europe/Berln"),
        ("daily europe/berlin", "time zone europe/berlin"),
        ("Mon 03:00 CET", "such as Europe/Berlin, instead of CET"),
        ("15 2 * * *", "cron"),
        ("2090-1-1", "single date"),
        *((schedule, schedule) for schedule in ("dayly", "6h", "UTC", "24:00", "Fri..Mon", "*-2-30", "--help")),
    ],
)
def test_wrong_schedule_is_refused_once(schedule, words):
    problems = schedules.refusals(two_hosts(schedule, schedule))
    assert [(problem.subject, problem.code) for problem in problems] == [
        ("cluster_backup.schedule", "InvalidVariable"),
        ("cluster_certificate_renewal", "InvalidVariable"),
    ]
    assert all(words in str(problem) for problem in problems)


@pytest.mark.parametrize(
    "schedule", ["hourly", "Mon  03:00", "*:0/30", "Sat,sunday 3:00", "*-*~1", "00/6:00 Europe/Berlin"]
)
def test_right_schedule_has_no_message(schedule):
    hosts = two_hosts(schedule, schedule)
    assert schedules.has_form(schedule)
    assert schedules.refusals(hosts) + schedules.warnings(hosts) == []


@pytest.mark.parametrize(("backup", "renewal"), [(None, None), ({}, "none"), ("local", ""), ({"keep": 1}, None)])
def test_hosts_are_not_asked_without_a_schedule(backup, renewal):
    assert schedules.questions({"cluster_backup": backup, "cluster_certificate_renewal": renewal}) == {}


@pytest.mark.parametrize(
    ("schedule", "is_too_rare"),
    [
        ("yearly", True),
        ("annually", True),
        ("semiannually UTC", True),
        ("*-03-01 03:00", True),
        ("Mon *-01..03-* 03:00", True),
        ("*-06..08-* *:* Europe/Berlin", True),
        ("2030-*-* 03:00", True),
        ("quarterly", False),
        ("monthly", False),
        ("minutely", False),
        ("Mon 03:00", False),
        ("*-*-31", False),
    ],
)
def test_plan_warns_if_certificates_would_not_outlast_a_failed_renewal(schedule, is_too_rare):
    found = [problem.found for problem in schedules.warnings(two_hosts("yearly", schedule))]
    assert found == ["half a year without a run"] * is_too_rare
