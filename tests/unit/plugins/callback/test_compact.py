# SPDX-License-Identifier: GPL-3.0-or-later
"""The output of runs is short."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.executor.stats import AggregateStats

from ansible_collections.kubeadm.ha.plugins.callback.compact import CallbackModule, _grouped, durations
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import progress_lines


@pytest.fixture(autouse=True)
def no_endless_thread(monkeypatch):
    """It would outlive these tests, and advance the clock of each later one that replaces time.sleep."""
    monkeypatch.setattr(progress_lines.Watch, "_watch", lambda _self: None)


@pytest.fixture
def shown(monkeypatch: pytest.MonkeyPatch) -> tuple[CallbackModule, list[str]]:
    """The callback, and the lines that it displays."""
    callback, lines = CallbackModule(), []
    display = SimpleNamespace(verbosity=0, display=lambda text, color=None: lines.append(text))
    monkeypatch.setattr(callback, "_display", display)
    return callback, lines


def result(delegate_to: str | None = None, **values: Any) -> Any:
    host, task = SimpleNamespace(get_name=lambda: "cp1"), SimpleNamespace(delegate_to=delegate_to)
    return SimpleNamespace(host=host, task=task, result=values, _host=host, _task=task, _result=values)


def test_unreachable_host_is_one_line(shown: tuple[CallbackModule, list[str]]) -> None:
    callback, lines = shown
    callback.v2_runner_on_unreachable(result(unreachable=True, msg="Connection\n refused"))
    assert lines == ["unreachable: [cp1]: Connection refused"]


def test_refusal_of_the_lease_is_printed_once(shown):
    callback, lines = shown
    refusal = result("cp1", msg="Nothing was changed.", item="cp1")
    whole_loop = result("cp1", msg="One or more items failed", results=[refusal.result])
    refusal.task.action = whole_loop.task.action = "kubeadm.ha.internal.operation"
    callback.v2_runner_item_on_failed(refusal)
    callback.v2_runner_on_failed(whole_loop)
    callback._display_held_failures()
    assert lines == ["Nothing was changed."]


def test_unreachable_host_of_a_loop_is_one_line(shown: tuple[CallbackModule, list[str]]) -> None:
    callback, lines = shown
    item = {"unreachable": True, "msg": "Connection refused"}
    callback.v2_runner_item_on_failed(result("cp2", **item, item="cp2"))
    callback.v2_runner_on_unreachable(result("{{ item }}", unreachable=True, results=[item], msg="All items completed"))
    assert lines == ["unreachable: [cp1 -> cp2]: Connection refused"]


def test_batches_of_a_play_share_one_duration() -> None:
    starts = [("Plan", 0.0), ("Workers", 2.0), ("Workers", 12.0)]
    assert durations(starts, 32.0) == {"Plan": 2.0, "Workers": 30.0, "in all": 32.0}


def test_long_task_shows_what_it_waits_for_every_30_seconds_until_it_ends():
    now = [0.0]
    watch = progress_lines.Watch(print, lambda: now[0])
    watch._thread = "not started"
    for host in ("w2", "w1"):
        watch.begin(host, "Drain the node", "kubeadm.ha.node_drain")

    def at(seconds):
        now[0] = seconds
        return watch.lines()

    assert at(29) == []
    watch.begin("w3", "Drain the node", "kubeadm.ha.node_drain")  # it has only just begun, so it is not named
    assert at(30) == [
        "waiting: [w1, w2]: Drain the node. It has waited 30 s "
        "for evicted pods to end, PodDisruptionBudgets, and attached volumes"
    ]
    watch.end("w2")
    watch.end("w3")
    assert at(59) == []
    assert at(60)[0].startswith("waiting: [w1]: Drain the node. It has waited 60 s")
    watch.end("w1")
    assert at(90) == []


@pytest.mark.parametrize(("step", "awaited"), [("pull", "the images"), (None, "the API server")])
def test_a_wait_has_the_reason_of_the_step(step, awaited):
    times = iter([0, 30])
    watch = progress_lines.Watch(print, lambda: next(times, 30))
    watch.begin("cp1", "Prepare", "kubeadm.ha.internal.upgrade_settings", step)
    assert f"30 s for {awaited}" in watch.lines()[0]


def test_each_module_with_a_timeout_says_what_it_waits_for():
    modules = Path(progress_lines.__file__).parents[2] / "modules"
    waits = {path.stem for path in modules.glob("*.py") if '"timeout_seconds": {' in path.read_text()}
    assert waits - progress_lines.AWAITED.keys() == set()


@pytest.mark.parametrize(("count", "lines"), [(20, 20), (200, 2)])
def test_equal_hosts_of_a_large_cluster_share_a_line_of_the_recap(count, lines):
    stats = AggregateStats()
    for number in range(count):
        stats.increment("failures" if number == 7 else "ok", f"w{number}")
    recap = _grouped(stats)
    assert len(recap.processed) == lines
    assert recap.summarize("w7") == stats.summarize("w7")
