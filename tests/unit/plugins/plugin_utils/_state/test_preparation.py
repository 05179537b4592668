# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts a run prepares again."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import preparation

PLAN = preparation.given({"cp1": "192.0.2.11"}, {"cp1": "192.0.2.11"}, ["lb1"])


def changes(found, plan, *, complete, others=()):
    return preparation.changes(found, preparation.current(plan, [found, *others], complete=complete))


def test_host_without_a_record_is_prepared() -> None:
    assert changes(None, PLAN, complete=True) is None


def test_unchanged_host_is_not_prepared() -> None:
    assert changes({"differences": [], "plan": PLAN}, PLAN, complete=True) == []


def test_new_address_of_any_host_is_a_change() -> None:
    other = preparation.given({"cp1": "192.0.2.11", "w1": "192.0.2.31"}, {"cp1": "192.0.2.11"}, ["lb1"])
    assert changes({"differences": [], "plan": PLAN}, other, complete=True) == ["addresses of hosts"]


def test_hosts_that_a_limited_run_has_not_seen_are_no_change() -> None:
    record = {"differences": [], "plan": [*PLAN, "w1 192.0.2.31", "virtual IP lb2"]}
    assert changes(record, PLAN, complete=False) == []
    assert changes(record, PLAN, complete=True) == ["addresses of hosts"]
    moved = preparation.given({"cp1": "192.0.2.12"}, {}, [])
    assert changes(record, moved, complete=False) == ["addresses of hosts"]


def test_many_differences_are_counted() -> None:
    found = changes({"differences": list("abcde"), "plan": PLAN}, PLAN, complete=True)
    assert found == ["a", "b", "c", "2 more"]


def test_digest_stands_for_the_plan() -> None:
    record = {"differences": [], "plan": [*PLAN, "w1 192.0.2.31"]}
    short = preparation.shortened(record)
    assert changes(short, record["plan"], complete=True) == []
    assert changes(short, PLAN, complete=True, others=[record]) == ["addresses of hosts"]
    assert changes(short, PLAN, complete=False, others=[None, record]) == []
    assert changes(short, PLAN, complete=False) == ["addresses of hosts"]  # in doubt, the run prepares it


def test_host_without_a_record_has_no_changed_addresses():
    interrupted = {"differences": ["an interrupted preparation"], "plan": []}
    assert changes(interrupted, PLAN, complete=True) == ["an interrupted preparation"]
