# SPDX-License-Identifier: GPL-3.0-or-later
"""The times at the end of a run have one line for each play with hosts."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.callback.phases import CallbackModule


def test_batches_of_a_play_share_one_line(monkeypatch: pytest.MonkeyPatch) -> None:
    callback, lines, clock = CallbackModule(), [], [0.0]
    monkeypatch.setattr(callback, "_display", SimpleNamespace(banner=lambda _text: None, display=lines.append))
    monkeypatch.setattr("time.monotonic", lambda: clock[0])
    for name, seconds in (("Plan", 2), ("No hosts", 0), ("Workers", 10), ("Workers", 20)):
        callback.v2_playbook_on_play_start(SimpleNamespace(get_name=lambda name=name: name))
        if seconds:
            callback.v2_runner_on_start(None, None)
        clock[0] += seconds
    callback.v2_playbook_on_stats(None)
    assert [line.strip() for line in lines] == ["2.0 s  Plan", "30.0 s  Workers", "32.0 s  in all"]
