# SPDX-License-Identifier: GPL-3.0-or-later
"""Exactly one machine must have the virtual IP address. The module waits for that."""

from __future__ import annotations

import json
import socket
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.modules import virtual_ip_info
from ansible_collections.kubeadm.ha.plugins.modules.virtual_ip_info import Seen
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import patch_module_args

OTHER, THIRD = "02:00:00:00:00:02", "02:00:00:00:00:03"
NOBODY, HERE, THERE = Seen(False, ()), Seen(True, ()), Seen(False, (OTHER,))
TWO = (Seen(True, (OTHER,)), Seen(False, (OTHER, THIRD)))

Run = Callable[..., dict[str, Any]]


@pytest.fixture
def port() -> Iterator[int]:
    """A port on 127.0.0.1 with a service."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield listener.getsockname()[1]


@pytest.fixture
def run(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Run:
    """Run the module on a host that sees these states, one each second."""

    def call(*looks: Seen, **options: Any) -> dict[str, Any]:
        left, clock = list(looks), [0.0]

        def see(_address: str) -> Seen:
            clock[0] += 1
            return left.pop(0) if len(left) > 1 else left[0]

        monkeypatch.setattr(virtual_ip_info, "see", see)
        monkeypatch.setattr(virtual_ip_info.time, "monotonic", lambda: clock[0])
        with patch_module_args({"address": "127.0.0.1", **options}), pytest.raises(SystemExit):
            virtual_ip_info.main()
        return {"seconds": clock[0], **json.loads(capsys.readouterr().out)}

    return call


@pytest.mark.parametrize("seen", [HERE, THERE])
def test_one_machine_with_the_address_is_accepted_immediately(run: Run, port: int, seen: Seen) -> None:
    result = run(seen, port=port)
    assert (result["has_address"], result["answered_by"]) == (seen.has_address, list(seen.answered_by))
    assert result["seconds"] == 1


def test_two_hosts_that_took_the_address_at_the_same_time_get_some_seconds(run: Run, port: int) -> None:
    """One of them releases it then."""
    result = run(NOBODY, HERE, TWO[0], HERE, port=port, settle=True)
    assert not result.get("failed")
    assert result["has_address"]
    assert result["seconds"] > 4 + virtual_ip_info.SETTLE_SECONDS - 1


@pytest.mark.parametrize(("seen", "found"), [(TWO[0], f"this host and {OTHER}"), (TWO[1], f"{OTHER} and {THIRD}")])
def test_two_machines_with_the_address_are_an_error(run: Run, port: int, seen: Seen, found: str) -> None:
    result = run(seen, port=port)
    assert result["failed"]
    assert f"127.0.0.1: found it on {found}, " in result["msg"]
    assert "[VirtualIPOwner]" in result["msg"]


def test_address_on_no_machine_is_an_error(run: Run, port: int) -> None:
    assert "found it on no machine" in run(NOBODY, port=port)["msg"]


def test_address_without_a_service_is_an_error(run: Run, port: int) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        closed = listener.getsockname()[1]
    result = run(THERE, port=closed)
    assert f"port {closed} of {OTHER}, expected HAProxy [ServiceFailed]" in result["msg"]


@pytest.mark.parametrize("seen", [NOBODY, *TWO])
def test_check_mode_does_not_wait_and_does_not_fail(run: Run, port: int, seen: Seen) -> None:
    result = run(seen, port=port, _ansible_check_mode=True)
    assert not result.get("failed")
    assert result["seconds"] == 1
