# SPDX-License-Identifier: GPL-3.0-or-later
"""The digest of a suite or a test file changes with all that can affect it, and with nothing else."""

from __future__ import annotations

import subprocess

import pytest
from passed import Digests

NAMES = {"unit": "unit", "etcd": "etcd", "e2e": "e2e/test_a.py", "scenarios": "scenarios/test_a.py"}


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.fixture
def clone(tmp_path):
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    write(tmp_path / ".gitignore", ".cache\n")
    return tmp_path


@pytest.mark.parametrize(
    ("path", "affected"),
    [
        ("plugins/modules/a.py", "unit etcd e2e scenarios"),
        ("tests/shared/a.py", "unit etcd e2e scenarios"),
        ("tests/conftest.py", "unit etcd e2e scenarios"),
        ("docs/messages.md", "unit etcd e2e scenarios"),
        ("unknown/file", "unit etcd e2e scenarios"),
        ("tests/runner/a.py", "unit etcd e2e scenarios"),
        ("tests/e2e/conftest.py", "unit e2e"),
        ("tests/e2e/test_a.py", "unit e2e"),
        ("tests/e2e/test_b.py", "unit"),
        ("tests/etcd/test_b.py", "unit etcd"),
        ("README.md", "unit e2e"),
        ("molecule/etcd/a.yml", "unit scenarios"),
        ("docs/tested.md", "unit"),
        ("changelogs/fragments/a.yml", "unit"),
        (".cache/a", ""),
    ],
)
def test_changed_file_affects_the_suites_that_can_read_it(clone, path, affected):
    write(clone / path, "1")
    before = Digests(clone, {})
    write(clone / path, "2")
    after = Digests(clone, {})
    assert [suite for suite, name in NAMES.items() if before.of(name) != after.of(name)] == affected.split()


@pytest.mark.parametrize(("variable", "counts"), [("KUBERNETES_VERSION", True), ("ADDONS", True), ("KUBESPRAY", False)])
def test_variable_affects_the_suites_that_read_it(clone, variable, counts):
    name = "offline/test_a.py"
    assert (Digests(clone, {variable: "1"}).of(name) != Digests(clone, {}).of(name)) == counts
