# SPDX-License-Identifier: GPL-3.0-or-later
"""Changed etcd settings on a running cluster (module etcd_static_pod). Members restart one after the other."""

from __future__ import annotations

import json
from typing import Any

import pytest
from external import ETCD, etcd_is_healthy
from support import eventually, host, playbook, succeed
from traffic import Writer

pytestmark = pytest.mark.state("external_etcd")


def with_variables(**variables: Any) -> tuple[str, ...]:
    return ("--limit", "etcd", "--extra-vars", json.dumps(variables))


def election_timeouts() -> set[str]:
    """The election timeouts in the arguments of the running members."""
    return {host(name).check_output("pgrep -a etcd | grep -o 'election-timeout=[0-9]*' || true") for name in ETCD}


def test_invalid_argument_stops_at_the_first_member_and_the_old_manifest_returns() -> None:
    with Writer("settings") as client:
        run = playbook(*with_variables(cluster_etcd_extra_args={"snapshot-count": "many"}, etcd_timeout_seconds=15))
        client.goes_on()
    assert run.code != 0
    assert "Its old manifest was restored, and the member is healthy again." in " ".join(run.output.split())
    assert (client.wrong, client.lost()) == ([], [])
    eventually(etcd_is_healthy, "all members are healthy")
    assert set(succeed(playbook("--limit", "etcd")).changed.values()) == {0}


def test_members_take_new_settings_one_after_the_other() -> None:
    with Writer("settings") as client:
        run = succeed(playbook(*with_variables(cluster_etcd_election_milliseconds=1500)))
        assert {name for name, _task in run.changes} == set(ETCD)
        assert etcd_is_healthy()
        assert election_timeouts() == {"election-timeout=1500"}
        succeed(playbook("--limit", "etcd"))
        assert etcd_is_healthy()
        assert election_timeouts() == {""}
        client.goes_on()
    assert (client.wrong, client.lost()) == ([], [])
