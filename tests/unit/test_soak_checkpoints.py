# SPDX-License-Identifier: GPL-3.0-or-later
"""`make soak` finds its plan and its files again in a checkpoint."""

import shlex
from dataclasses import replace

import checkpoints
import plans
import pytest
import seeds


@pytest.fixture
def saved(tmp_path):
    """The folder of states, with the checkpoint ``kept`` from before the second of three steps."""
    for name in ("cluster/kept/first", "cluster/key.txt", "cluster/runs/log", "bundle/index"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch(0o600)
        (tmp_path / name).write_text("before")
    given = {"SEED": "4", "LANE": "2", "REPLAY": "site reboot+killed:site@2 reset", "KUBERNETES_VERSION": "1.32.1"}
    plan = replace(plans.read(tmp_path, given), first=2)
    checkpoints.add_files(tmp_path / "saved/kept", plan, tmp_path / "cluster", tmp_path / "bundle")
    (tmp_path / "saved/by-hand").mkdir()
    return tmp_path / "saved"


@pytest.mark.parametrize(("replay", "steps"), [("", "site reboot+killed:site@2 reset"), ("health", "site health")])
def test_checkpoint_continues_with_its_own_steps_or_with_others(saved, replay, steps):
    plan = plans.read(saved, {"STATE": "kept", "REPLAY": replay})
    assert (plan.seed, plan.lane, plan.first, plan.versions, plan.checkpoint) == (4, 2, 2, "1.32.1", "kept")
    assert [str(step) for step in plan.steps] == steps.split()


def test_files_return_to_the_checkpoint_but_logs_stay(saved, tmp_path):
    for name in ("cluster/kept/second", "cluster/key.txt", "cluster/runs/log", "bundle/index", "bundle/new"):
        (tmp_path / name).write_text("after")
    checkpoints.restore_files(saved / "kept", tmp_path / "cluster", tmp_path / "bundle")
    paths = [*tmp_path.glob("cluster/**/*"), *tmp_path.glob("bundle/*")]
    found = {path.name: path.read_text() for path in paths if path.is_file()}
    assert found == {"first": "before", "key.txt": "before", "index": "before", "log": "after"}
    assert (tmp_path / "cluster/key.txt").stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("state", ["", *seeds.STATE_SHAPES])
def test_seed_chooses_the_steps_and_the_printed_command_repeats_them(saved, state):
    plan = plans.read(saved, {"SEED": "3", "STATE": state})
    assert (plan.steps, plan.state, plan.first) == (seeds.steps(3, 10), state, 0)
    assert plans.read(saved, dict(word.split("=") for word in shlex.split(plan.command(10))[2:])) == plan


@pytest.mark.parametrize(
    ("given", "error"),
    [
        ({"STATE": "staked"}, "STATE: .*stacked.*kept"),
        ({"STATE": "by-hand"}, "STATE: "),
        ({"STATE": "stacked", "LANE": "2"}, "LANE: "),
        ({"STATE": "kept", "FROM": "3"}, "FROM: "),
        ({"SEED": "x"}, "SEED: "),
    ],
)
def test_wrong_input_is_refused(saved, given, error):
    with pytest.raises(ValueError, match=error):
        plans.read(saved, given)


def test_damaged_checkpoint_is_refused(saved):
    (saved / "kept" / plans.FILE).write_text("{}")
    with pytest.raises(ValueError, match="lab forget kept"):
        plans.read(saved, {"STATE": "kept"})
