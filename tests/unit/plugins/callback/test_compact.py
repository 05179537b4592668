# SPDX-License-Identifier: GPL-3.0-or-later
"""The output of runs is short."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.callback.compact import CallbackModule, durations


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


def test_unreachable_host_of_a_loop_is_one_line(shown: tuple[CallbackModule, list[str]]) -> None:
    callback, lines = shown
    item = {"unreachable": True, "msg": "Connection refused"}
    callback.v2_runner_item_on_failed(result("cp2", **item, item="cp2"))
    callback.v2_runner_on_unreachable(result("{{ item }}", unreachable=True, results=[item], msg="All items completed"))
    assert lines == ["unreachable: [cp1 -> cp2]: Connection refused"]


def test_batches_of_a_play_share_one_duration() -> None:
    starts = [("Plan", 0.0), ("Workers", 2.0), ("Workers", 12.0)]
    assert durations(starts, 32.0) == {"Plan": 2.0, "Workers": 30.0, "in all": 32.0}
