# SPDX-License-Identifier: GPL-3.0-or-later
"""What host_packages does after the errors of the module apt. The real module would change this machine."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.action import host_packages

UNKNOWN = {"failed": True, "msg": "No package matching 'haproxy' is available"}
LOCKED = {"failed": True, "msg": "'/usr/bin/apt-get install' failed: E: Could not get lock /var/lib/dpkg/lock-frontend"}
BROKEN = {"failed": True, "msg": "E: Packages need to be removed but remove is disabled."}
DONE = {"changed": True}


@pytest.mark.parametrize(
    ("check_mode", "answers", "updates", "fails"),
    [
        (False, [DONE], [False], False),
        (False, [UNKNOWN, DONE], [False, True], False),
        (False, [UNKNOWN, UNKNOWN], [False, True], True),
        (False, [LOCKED, LOCKED, DONE], [False] * 3, False),
        (False, [BROKEN], [False], True),
        (True, [UNKNOWN], [False], False),
        (True, [BROKEN], [False], True),
    ],
)
def test_empty_lists_and_locks_are_no_errors(
    check_mode: bool, answers: list[dict], updates: list[bool], fails: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    calls: list[dict[str, Any]] = []

    def apt(_module: str, **arguments: Any) -> dict[str, Any]:
        calls.append(arguments)
        return answers[len(calls) - 1]

    action = host_packages.ActionModule(SimpleNamespace(check_mode=check_mode), None, None, None, None, None)
    monkeypatch.setattr(action, "_call", apt)
    monkeypatch.setattr(host_packages, "_PAUSE_SECONDS", 0)
    result = action._with_apt(["haproxy"])
    assert (result.get("failed", False), result.get("changed", False)) == (fails, not fails)
    assert [call["cache_valid_time"] == 0 for call in calls] == updates
    assert all(call["fail_on_autoremove"] for call in calls)
