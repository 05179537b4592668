# SPDX-License-Identifier: GPL-3.0-or-later
"""Python's own parser reads the generated TOML as the same values."""

from __future__ import annotations

from typing import Any

import pytest
import tomllib
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import toml

texts = st.text(st.characters(exclude_categories=["Cs"]), max_size=12)
scalars = (
    st.booleans() | st.integers(-(2**63), 2**63 - 1) | st.floats(allow_nan=False, width=64) | texts
)  # NaN is not equal to itself
values = st.recursive(
    scalars,
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(texts, inner, max_size=4),
    max_leaves=20,
)
tables = st.dictionaries(texts, values, max_size=5)


@given(tables)
def test_tables_are_written_without_a_difference(table: dict[str, Any]) -> None:
    assert tomllib.loads(toml.dump(table)) == table


@given(tables)
def test_order_of_values_is_kept(table: dict[str, Any]) -> None:
    own = {name: value for name, value in table.items() if not isinstance(value, (dict, list))}
    assert list(tomllib.loads(toml.dump(own))) == list(own)


@pytest.mark.parametrize(
    ("table", "text"),
    [
        ({}, "\n"),
        ({"a": {}}, "[a]\n"),
        ({"a": {"b": {"c": 1}}}, "[a.b]\nc = 1\n"),
        ({"io.containerd.grpc.v1.cri": {"a b": "\x7f\n"}}, '["io.containerd.grpc.v1.cri"]\n"a b" = "\\u007f\\n"\n'),
        ({"a": [{"b": 1}, {"b": {"c": True}}]}, "[[a]]\nb = 1\n\n[[a]]\n\n[a.b]\nc = true\n"),
        ({"a": [1, {"b": [2]}]}, "a = [1, {b = [2]}]\n"),
        ({"t": {"x": 1}, "a": 2}, "a = 2\n\n[t]\nx = 1\n"),
    ],
)
def test_text_has_the_usual_format(table: dict[str, Any], text: str) -> None:
    assert toml.dump(table) == text


@pytest.mark.parametrize("value", [None, 2**63, -(2**63) - 1, b"x", "\ud800", [None], {"x": None}])
def test_value_that_toml_does_not_support_is_an_error_with_its_name(value: object) -> None:
    with pytest.raises(ValueError, match=r"plugins\.cri.*found"):
        toml.dump({"plugins": {"cri": value}})


settings = st.booleans() | st.integers(-(2**63), 2**63 - 1) | texts


@given(st.dictionaries(texts, settings | st.lists(settings)))
def test_written_tables_are_read_again(table: dict[str, Any]) -> None:
    nested = {**table, "a.b": {"c": table}}
    assert toml.load(toml.dump(nested)) == nested


def test_configurations_of_containerd_1_and_2_are_read() -> None:
    """They contain different types of strings."""
    one = """
[plugins]

  [plugins."io.containerd.grpc.v1.cri"]
    enable_cdi = false
    max_container_log_line_size = 16384
    device_ownership = ["a", "it's"]

  [[plugins."io.containerd.transfer.v1.local".unpack_config]]
    differ = ""
"""
    cri = {"enable_cdi": False, "max_container_log_line_size": 16384, "device_ownership": ["a", "it's"]}
    assert toml.load(one) == {"plugins": {"io.containerd.grpc.v1.cri": cri}}
    two = """
[plugins.'io.containerd.cri.v1.runtime']
  BinaryName = 'C:\\a"b'
  bin_dirs = ['/opt/cni/bin', "it's"]
"""
    runtime = {"BinaryName": 'C:\\a"b', "bin_dirs": ["/opt/cni/bin", "it's"]}
    assert toml.load(two) == {"plugins": {"io.containerd.cri.v1.runtime": runtime}}


def test_unsupported_line_is_an_error_that_shows_it() -> None:
    with pytest.raises(ValueError, match="found 'a = 2020-01-01'"):
        toml.load("a = 2020-01-01\n")


def test_writes_numbers_of_ansible() -> None:
    """From 2.19 on, they are of a subclass of int. Python looks for these in a range one number at a time."""

    class Tagged(int):
        pass

    assert tomllib.loads(toml.dump({"downloads": Tagged(7)})) == {"downloads": 7}
