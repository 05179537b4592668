# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's list of control planes follows the API, but never leaves the node without a way to it."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import local_proxy_servers as servers

ADDRESSES = st.sets(st.sampled_from("abcde"))


@pytest.mark.parametrize(
    ("before", "listed", "answering", "after"),
    [
        pytest.param({"a": 0}, "ab", "a", {"a": 0, "b": 0}, id="new"),
        pytest.param({"a": 0, "b": 0}, "ab", "a", {"a": 0, "b": 0}, id="dead"),
        pytest.param({"a": 0, "b": 0}, "a", "a", {"a": 0}, id="removed"),
        pytest.param({"a": 0, "b": 0}, "a", "ab", {"a": 0, "b": 0}, id="deleted node that still serves"),
        pytest.param({"a": 200, "b": 200}, "a", "a", {"a": 0, "b": 200}, id="joining"),
        pytest.param({"a": 0, "b": 50}, "a", "a", {"a": 0}, id="never joined"),
        pytest.param({"a": 0}, "", "", {"a": 0}, id="empty list"),
        pytest.param({"a": 0}, "b", "", {"a": 0, "b": 0}, id="old snapshot"),
    ],
)
def test_list_follows_the_api(before, listed, answering, after):
    assert servers.following(before, {*listed}, 100, answering.__contains__) == after


@given(ADDRESSES, ADDRESSES, ADDRESSES)
def test_server_goes_only_if_it_is_silent_and_another_one_answers(before, listed, answering):
    after = servers.following(dict.fromkeys(before, 0), listed, 100, answering.__contains__).keys()
    assert after >= listed | (before & answering)
    assert after >= before or after & answering


def test_commands_leave_the_servers_that_stay():
    used = {"other1": "a", "other2": "b", "spare1": "b", "spare2": "a"}
    assert servers.commands(used, ["b", "c", "me"], "me".__eq__) == [
        "disable server kube_apiserver/other1",
        "shutdown sessions server kube_apiserver/other1",
        "disable server kube_apiserver/spare2",
        "shutdown sessions server kube_apiserver/spare2",
        "set server kube_apiserver/other1 addr c",
        "enable server kube_apiserver/other1",
        "set server kube_apiserver/own addr me",
        "enable server kube_apiserver/own",
        "set server kube_apiserver/spare2 addr c",
        "enable server kube_apiserver/spare2",
        "set server kube_apiserver/spare3 addr me",
        "enable server kube_apiserver/spare3",
    ]


def test_only_server_has_no_check_that_could_close_its_connections():
    assert servers.commands({}, ["me"], "me".__eq__) == [
        "set server kube_apiserver/spare1 addr me",
        "enable server kube_apiserver/spare1",
    ]
    assert servers.commands({"spare1": "me"}, ["me"], "me".__eq__) == []
    assert "disable server kube_apiserver/own" in servers.commands({"own": "me", "spare1": "me"}, ["me"], "me".__eq__)
    assert "enable server kube_apiserver/own" in servers.commands({"spare1": "me"}, ["me", "b"], "me".__eq__)


@pytest.mark.parametrize("text", ["", "[]", '{"192.0.2.1; disable": 0}', '{"192.0.2.1": null}'])
def test_damaged_list_counts_as_none(text, tmp_path, monkeypatch):
    (tmp_path / "list").write_text(text)
    monkeypatch.setattr(servers, "STATE", str(tmp_path / "list"))
    assert servers.load() == {}
