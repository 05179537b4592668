# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a service, and whether it has read its current files."""

from __future__ import annotations

import time

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._system import systemd

RUNNING = """\
LoadState=loaded
ActiveState=active
UnitFileState=enabled
StateChangeTimestampMonotonic={since}
NeedDaemonReload=no
"""
# systemctl show succeeds also for unknown units.
UNKNOWN = """\
LoadState=not-found
ActiveState=inactive
UnitFileState=
StateChangeTimestampMonotonic=0
NeedDaemonReload=no
"""


def show(text: str, **changes: str) -> systemd.Unit:
    """Read a unit from this output of systemctl, with changed properties."""
    lines = dict(line.split("=", 1) for line in text.splitlines())
    commands: list[list[str]] = []

    def run(argv: list[str]) -> tuple[int, str, str]:
        commands.append(argv)
        return 0, "".join(f"{name}={value}\n" for name, value in {**lines, **changes}.items()), ""

    unit = systemd.show(run, "containerd.service")
    assert [argv[:3] for argv in commands] == [["systemctl", "show", "containerd.service"]]
    return unit


def started(seconds_ago: float) -> str:
    """The output for a unit that started some seconds ago."""
    return RUNNING.format(since=int((time.monotonic() - seconds_ago) * 1e6))


def test_running_unit() -> None:
    unit = show(started(60))
    assert (unit.exists, unit.active, unit.enabled, unit.needs_daemon_reload) == (True, True, True, False)
    assert unit.since == pytest.approx(time.time() - 60, abs=1)


def test_unknown_unit_does_not_exist() -> None:
    assert show(UNKNOWN) == systemd.Unit(False, False, False, False, 0.0)


def test_host_without_systemd_has_no_units() -> None:
    unit = systemd.show(lambda _argv: (1, "", "System has not been booted with systemd"), "x.service")
    assert unit == systemd.Unit(False, False, False, False, 0.0)


@pytest.mark.parametrize(
    ("state", "active"),
    [("active", True), ("activating", True), ("reloading", True), ("inactive", False), ("failed", False),
     ("deactivating", False)],
)  # fmt: skip
def test_unit_that_starts_or_reloads_is_active(state: str, active: bool) -> None:
    assert show(started(1), ActiveState=state).active is active


@pytest.mark.parametrize(
    ("state", "enabled"), [("enabled", True), ("static", True), ("disabled", False), ("masked", False), ("", False)]
)
def test_enabled_unit_starts_at_boot(state: str, enabled: bool) -> None:
    assert show(started(1), UnitFileState=state).enabled is enabled


def test_masked_unit_counts_as_missing() -> None:
    assert not show(UNKNOWN, LoadState="masked", UnitFileState="masked").exists


def test_changed_unit_file_needs_daemon_reload() -> None:
    assert show(started(1), NeedDaemonReload="yes").needs_daemon_reload


def test_service_is_older_than_a_file_that_changed_after_its_start() -> None:
    assert show(started(60)).is_older_than(time.time() - 30)


def test_service_is_newer_than_a_file_that_changed_before_its_start() -> None:
    assert not show(started(60)).is_older_than(time.time() - 90)


def test_stopped_service_is_older_than_no_file() -> None:
    assert not show(started(60), ActiveState="inactive").is_older_than(time.time() - 30)


def test_modification_time_in_the_future_is_ignored() -> None:
    assert not show(started(60)).is_older_than(time.time() + 3600)
