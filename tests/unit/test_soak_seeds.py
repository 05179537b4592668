# SPDX-License-Identifier: GPL-3.0-or-later
"""The seeds of `make soak` cover what its README promises."""

from pathlib import Path

import pytest
import seeds
from steps import FAULTS, OPERATIONS, Step


@pytest.mark.parametrize("first", range(1, 120, 6))
def test_six_seeds_have_every_operation_fault_and_kind_of_cluster(first):
    six = range(first, first + 6)
    steps = [step for seed in six for step in seeds.steps(seed, 10)]
    assert {step.operation for step in steps} == {*OPERATIONS}
    assert {step.fault for step in steps} == {"", *FAULTS}
    assert {(step.approved, bool(step.other)) for step in steps if step.fault == "killed"} == {
        (True, False),
        (False, True),
    }
    assert all(OPERATIONS[step.operation] != OPERATIONS.get(step.other) for step in steps)
    assert [Step.parse(str(step)) for step in steps] == steps
    for name, choices in seeds.SHAPES.items():
        assert {getattr(seeds.shape(seed), name) for seed in six} == {*choices}


def test_every_playbook_for_a_running_cluster_is_an_operation():
    books = {path.stem for path in (Path(__file__).parents[2] / "playbooks").glob("*.yml")}
    assert books - {"artifacts", "bundle", "open_snapshot", "plan", "pool_image"} == {*OPERATIONS.values()}


def test_more_steps_continue_the_same_list():
    assert len(seeds.steps(3, 25)) == 25
    assert seeds.steps(3, 25)[:7] == seeds.steps(3, 7)


@pytest.mark.parametrize("text", ["rebot", "reboot+dead", "reboot+together", "reboot+late:site"])
def test_misspelt_step_is_refused(text):
    with pytest.raises(ValueError, match="expected one of"):
        Step.parse(text)
