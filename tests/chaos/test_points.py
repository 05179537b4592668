# SPDX-License-Identifier: GPL-3.0-or-later
"""Grouping of points into trials, selection, and saved results."""

from __future__ import annotations

from pathlib import Path

import pytest
from points import (
    BOUNDARY,
    KILL,
    POWER_LOSS,
    Point,
    Results,
    boundary,
    boundary_trials,
    in_parallel,
    in_sequence,
    matches,
    task_of,
)
from sample_points import BUILD, OPERATIONS, REPLACE, SCALE_UP
from scenario_choice import SCENARIOS, choose
from scenarios import Build, Scenario
from support import ROOT


def lines(*changed: bool) -> list[dict[str, object]]:
    return [{"here": ["Play", "role : Task", number], "changed": each} for number, each in enumerate(changed, 1)]


def test_boundaries_without_changes_between_them_share_a_trial() -> None:
    trials = boundary_trials("build", [*lines(False, False, True, False, True), {"halted": ["Play", "role : Task", 5]}])
    assert [[task_of(point)[2] for point in trial] for trial in trials] == [[1, 2], [3, 4], [5]]


def test_boundary_names_the_task_in_the_form_of_the_callback() -> None:
    assert task_of(boundary("build", "Plan", "role : Do #1 > #2", 3)) == ["Plan", "role : Do #1 > #2", 3]


def test_next_session_reads_the_saved_outcomes(tmp_path: Path) -> None:
    first, second = Point("build", KILL, "cp1 a"), Point("build", KILL, "cp1 b")
    Results(tmp_path / "results").add(first, True, 1.0, 1, "", "abc")
    outcomes = Results(tmp_path / "results").outcomes
    assert first.key in outcomes and second.key not in outcomes


def test_a_text_or_a_pattern_selects_points() -> None:
    point = Point("build", KILL, "cp1 pki/ca.crt")
    assert matches(point, "cp1 pki") and matches(point, "build/*") and matches(point, "*/kill/*")
    assert not matches(point, "cp2") and not matches(point, "kill/*")


def test_trials_contain_only_untested_points() -> None:
    scenario = Build()
    (lost,) = [
        trial for trial in scenario.trials([POWER_LOSS], 20) if any("cp1 pki/ca.crt" in point.key for point in trial)
    ]
    other = {point.key for point in lost if "ca.crt" not in point.key}
    left = scenario.trials([POWER_LOSS], 20, lambda point: point.key not in other)
    assert {point.key for trial in left for point in trial} >= {point.key for point in lost} - other
    assert not any(point.key in other for trial in left for point in trial)


def test_last_outcome_of_a_point_counts(tmp_path: Path) -> None:
    point = Point("build", KILL, "cp1 a")
    for survived in (False, True):
        Results(tmp_path / "results").add(point, survived, 1.0, 1, "", "abc")
    assert Results(tmp_path / "results").outcomes[point.key].survived


def test_sequence_keeps_the_order_and_the_maximum_length() -> None:
    a, b, c, d = (Point("build", KILL, f"cp1 {name}") for name in "abcd")
    assert in_sequence([[a], [b, c], [d]], 3) == [[a, b, c], [d]]
    assert in_sequence([[a, b], [c]], 1) == [[a, b], [c]]


def test_parallel_points_belong_to_different_jobs() -> None:
    a, b, c, d = (Point("build", KILL, f"cp1 {name}") for name in "abcd")
    assert in_parallel([[a, b], [c], [d]], 5) == [[a, c, d], [b]]
    assert in_parallel([[a, b], [c], [d]], 2) == [[a, c], [d], [b]]


@pytest.mark.parametrize("kind", SCENARIOS.values(), ids=lambda kind: kind.name)
def test_each_sign_has_its_own_name(kind: type[Scenario]) -> None:
    names = [f"{sign.host} {sign.what}" for job in kind().signs() for sign in job]
    assert len({*names}) == len(names)


@pytest.mark.parametrize("point", [*BUILD, *SCALE_UP, *REPLACE, *sum(OPERATIONS.values(), [])], ids=lambda one: one.key)
def test_points_of_the_sample_exist(point: Point) -> None:
    scenario = SCENARIOS[point.scenario]()
    if point.how == BOUNDARY:
        play, task, _number = task_of(point)
        books = "".join(path.read_text() for path in (ROOT / "playbooks").rglob("*.yml"))
        assert f"- name: {play}\n" in books
        assert task.partition(" : ")[0] in books
    else:
        assert point.where in [f"{sign.host} {sign.what}" for job in scenario.signs() for sign in job]


def test_upgrade_needs_two_versions() -> None:
    assert not [scenario.name for scenario in choose("", ["1.36.2"]) if "upgrade" in scenario.name]
    assert [scenario.name for scenario in choose("upgrade/kill/*", ["1.35.1", "1.36.2"])] == ["upgrade"]


def test_upgrade_cannot_start_at_the_newest_version() -> None:
    assert choose("upgrade/kill/*", ["1.36.2", "1.35.1"]) == []
