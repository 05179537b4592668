# SPDX-License-Identifier: GPL-3.0-or-later
"""Manifests are read as kubectl reads them, and data beyond the limits is refused quickly."""

from __future__ import annotations

import json
import os
import resource
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import documents, limits
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import manifests
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import trust_as_template

from .test_values import CLUSTER, errors

OBJECT = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n"


def read(path: Path) -> tuple[list[Any], str]:
    given = {"cluster_network": "manifest", "cluster_network_manifests": [str(path)]}
    objects, problems = manifests.load({**CLUSTER, **given, "cluster_pod_subnet": "10.244.0.0/16"}, None)
    return objects, describe(problems)


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("=", "="),
        ("[=, <<]", ["=", "<<"]),
        ("2030-13-45", "2030-13-45"),
        ("0o644", 420),
        ("'0o644'", "0o644"),
        ("1e+06", 1_000_000),
        ("[1.0, 1.5, 12e345]", [1, 1.5, "12e345"]),
        ("[y, N, 'y', !!str n, oN]", [True, False, "y", "n", "oN"]),
        ("[1e3, 1.5E3, 089, 0_8, 0X1F, -0o17, -.5]", [1000, 1500, 89, 8, 31, -15, -0.5]),
        ("['089', _1, 0x]", ["089", "_1", "0x"]),
        ("!!binary YQ==", "a"),
        ("[&a 1, *a, &a 2, *a]", [1, 1, 2, 2]),
        ("[&a {b: 1}, {<<: *a, c: 2}]", [{"b": 1}, {"b": 1, "c": 2}]),
    ],
)
def test_value_is_that_of_kubectl(text: str, value: Any) -> None:
    assert json.dumps(documents.load(f"a: {text}", limits.MANIFEST)) == json.dumps([{"a": value}])


def test_key_of_one_letter_stays_text() -> None:
    assert documents.load("{x: 1, y: 2, n: 3}", limits.MANIFEST) == [{"x": 1, "y": 2, "n": 3}]


@pytest.mark.parametrize(
    "content",
    [
        OBJECT.replace("\n", "\r\n").encode("utf-8-sig"),
        OBJECT.encode("utf-16"),
        f"# one file\n---\n\ufeff{OBJECT}---\n".encode(),
        b'{"apiVersion": "v1",\t"kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"a": "\\ud83d\\ude00"}}',
        b"kind: ConfigMapList\nitems: [{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}]",
    ],
    ids=range(5),
)
def test_ordinary_file_is_read(tmp_path: Path, content: bytes) -> None:
    (tmp_path / "a").write_bytes(content)
    objects, problems = read(tmp_path / "a")
    assert ([one["metadata"] for one in objects], problems) == ([{"name": "a"}], "")


@pytest.mark.parametrize("text", ["", "# Source: a\n---\n", "kind: List\nitems: []"])
def test_manifest_without_objects_is_refused(tmp_path: Path, text: str) -> None:
    (tmp_path / "a").write_text(text)
    assert "found no object" in read(tmp_path / "a")[1]


@pytest.mark.parametrize("value", [".inf", "!!set {a}", "!!bool a", "!!int ''", "!!float a", "*a", "{[a]: b}", "\0"])
def test_value_that_json_lacks_is_refused(tmp_path: Path, value: str) -> None:
    (tmp_path / "a").write_text(f"{OBJECT}a: {value}")
    assert "[UnreadableManifest]" in read(tmp_path / "a")[1]


def confined(check: Callable[[], str]) -> str:
    """The result of a process with 300 MB more memory than this one, and its processor time."""
    reading, writing = os.pipe()
    if not (child := os.fork()):
        try:
            memory = int(Path("/proc/self/statm").read_text().split()[0]) * resource.getpagesize() + 300 * limits.MIB
            resource.setrlimit(resource.RLIMIT_AS, (memory, memory))
            resource.setrlimit(resource.RLIMIT_CPU, (3, 3))
            text = check()
            os.write(writing, (text[:2000] if time.process_time() < 2 else "too slow").encode())
        finally:
            os._exit(0)
    os.close(writing)
    os.waitpid(child, 0)
    with open(reading) as pipe:
        return pipe.read()


def aliases(first: str, following: str, levels: int) -> str:
    return f"a0: &a0 {first}\n" + "".join(
        f"a{level + 1}: &a{level + 1} {following.replace('*', f'*a{level}')}\n" for level in range(levels)
    )


TEXTS: dict[str, Callable[[], str]] = {
    "aliases": lambda: aliases("[x]", "[*,*,*,*,*,*,*,*,*,*]", 9),
    "merges": lambda: aliases("{a: b}", "{<<: [*,*,*,*,*,*,*,*,*,*]}", 9),
    "aliases of a long text": lambda: aliases("x" * 100_000, "[*,*,*,*,*,*,*,*,*,*]", 4),
    "nested aliases": lambda: aliases("x", "[*]", 2000),
    "itself": lambda: "a: &a [*a]",
    "nesting": lambda: "a: " + "[" * 1_000_000,
    "nested JSON": lambda: '["\\ud83d\\ude00",' + "[" * 1_000_000,
    "values": lambda: "a: [" + "1," * 2_000_000 + "]",
    "documents": lambda: "---\n" * 2_000_000,
}


@pytest.mark.parametrize("name", TEXTS)
def test_manifest_beyond_a_limit_is_refused(tmp_path: Path, name: str) -> None:
    (tmp_path / "a").write_text(TEXTS[name]())
    assert "[InputLimit]" in confined(lambda: read(tmp_path / "a")[1])


def test_large_file_is_refused_before_it_is_read(tmp_path: Path) -> None:
    with open(tmp_path / "a", "wb") as file:
        file.truncate(1024 * limits.MIB)
    assert "at most 16 MiB [InputLimit]" in confined(lambda: read(tmp_path / "a")[1])


def test_data_at_the_limits_is_read() -> None:
    text = "- &a [[b]]\n- [*a]"
    assert documents.load(text, limits.Limits(size=len(text), values=10, depth=4)) == [[[["b"]], [[["b"]]]]]
    for lower in (limits.Limits(len(text), 9, 4), limits.Limits(len(text), 10, 3), limits.Limits(len(text) - 1, 10, 4)):
        with pytest.raises(limits.TooLarge):
            documents.load(text, lower)


def nested(levels: int, width: int) -> Any:
    value: Any = "x"
    for _level in range(levels):
        value = dict.fromkeys("abcdefghij"[:width], value)
    return value


SETTINGS: dict[str, Callable[[], dict[str, Any]]] = {
    "aliases": lambda: {"cluster_containerd_settings": nested(9, 10)},
    "of a role": lambda: {"container_runtime_settings": nested(9, 10)},
    "of another variable": lambda: {"cluster_configuration": trust_as_template("{{ own }}"), "own": nested(9, 10)},
    "nesting": lambda: {"cluster_patches": {"etcd.yaml": nested(2000, 1)}},
    "patch as text": lambda: {"cluster_patches": {"etcd.yaml": TEXTS["aliases"]()}},
    "large patch": lambda: {"cluster_patches": {"etcd.yaml": "x" * 20 * limits.MIB}},
    "long name": lambda: {"cluster_name": "x" * limits.MIB},
    "long number": lambda: {"cluster_load_balancer_port": "1" * 10_000},
}


@pytest.mark.parametrize("name", SETTINGS)
def test_variable_beyond_a_limit_is_refused(name: str) -> None:
    assert "[InputLimit]" in confined(lambda: errors(SETTINGS[name]()))


def test_long_wrong_text_is_refused_quickly() -> None:
    assert "[InvalidVariable]" in confined(lambda: errors({"cluster_node_labels": {"a": "x" * limits.MIB}}))
