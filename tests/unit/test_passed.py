# SPDX-License-Identifier: GPL-3.0-or-later
"""`make test-all` repeats exactly the suites that have not passed with the present files."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import passed
import pytest

ROOT = Path(__file__).resolve().parents[2]
SUITES = ("backup", "restore", "networks")
TEST = """
import os, pathlib, signal, pytest

def test_it():
    name = pathlib.Path(__file__).parent.name
    with open(".cache/ran", "a") as file:
        print(name, file=file)
    exec(os.environ.get(name, ""))
"""


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.fixture
def clone(tmp_path):
    """The real runner with three tiny suites, and a lab that only names its version."""
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    write(tmp_path / ".gitignore", ".cache\n__pycache__\n")
    write(tmp_path / "tests/lab/lab", """#!/bin/sh\necho '{"version": "1.34.3"}'\n""")
    (tmp_path / "tests/lab/lab").chmod(0o755)
    (tmp_path / "tests/shared").mkdir()
    for name in ("tests/run", "tests/shared/passed.py"):
        shutil.copy(ROOT / name, tmp_path / name)
    for suite in SUITES:
        write(tmp_path / f"tests/{suite}/test_it.py", TEST)
    return tmp_path


def run(clone, **variables):
    """The suites that ran, the exit code and the output. A variable with a suite's name has the code of its test."""
    write(clone / ".cache/ran", "")
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    environment = {"PATH": path, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "SUITES": " ".join(SUITES), **variables}
    done = subprocess.run([clone / "tests/run", "all"], env=environment, capture_output=True, text=True, check=False)
    return (clone / ".cache/ran").read_text().split(), done.returncode, done.stdout


def test_continues_after_an_interruption_and_repeats_what_a_change_affects(clone):
    assert run(clone, restore="os.kill(os.getppid(), signal.SIGTERM)")[0] == ["backup", "restore"]
    ran, code, output = run(clone)
    assert (ran, code, output.splitlines()[-1]) == (["restore", "networks"], 0, "3 passed, 0 failed")
    write(clone / "tests/restore/helper.py", "")
    ran, _code, output = run(clone, LIST="1")
    assert (ran, re.findall("(?m)^Not passed.*: (.*)", output)) == ([], ["restore"])
    assert run(clone)[0] == ["restore"]


def test_suite_that_failed_was_skipped_or_changed_meanwhile_has_not_passed(clone):
    change = "pathlib.Path('tests/restore/new').touch()"
    _ran, code, output = run(clone, backup="assert False", restore=change, networks="pytest.skip()")
    assert (code, output.splitlines()[-1]) == (1, "1 passed, 1 failed")
    assert re.findall("(?m)^Not passed.*: (.*)", output) == ["backup networks restore"]
    (clone / "tests/restore/new").unlink()
    assert run(clone)[0] == [*SUITES]


def test_unknown_suite_is_a_failure(clone):
    assert run(clone, SUITES="bakup")[:2] == ([], 1)


@pytest.mark.parametrize(
    ("path", "affected"),
    [
        ("plugins/modules/a.py", "unit e2e+operations scenarios"),
        ("tests/shared/a.py", "unit e2e+operations scenarios"),
        ("tests/conftest.py", "unit e2e+operations scenarios"),
        ("docs/messages.md", "unit e2e+operations scenarios"),
        ("unknown/file", "unit e2e+operations scenarios"),
        ("tests/operations/a.py", "unit e2e+operations"),
        ("README.md", "unit e2e+operations"),
        ("molecule/etcd/a.yml", "unit scenarios"),
        ("docs/tested.md", "unit"),
        ("changelogs/fragments/a.yml", "unit"),
        (".cache/a", ""),
    ],
)
def test_changed_file_affects_the_suites_that_can_read_it(clone, path, affected):
    write(clone / path, "1")
    before = {name: passed.digest(clone, name, {}) for name in ("unit", "e2e+operations", "scenarios")}
    write(clone / path, "2")
    assert [name for name, digest in before.items() if passed.digest(clone, name, {}) != digest] == affected.split()


@pytest.mark.parametrize(("variable", "counts"), [("KUBERNETES_VERSION", True), ("ADDONS", True), ("KUBESPRAY", False)])
def test_variable_affects_the_suites_that_read_it(clone, variable, counts):
    assert (passed.digest(clone, "offline", {variable: "1"}) != passed.digest(clone, "offline", {})) == counts


def test_runner_has_each_suite_and_the_workflow_each_one_of_the_lab():
    suites = {path.parent.name for path in ROOT.glob("tests/*/test_*.py")}
    assert suites - {*re.findall(r"\w+", (ROOT / "tests/run").read_text())} == set()
    assert suites - {*re.findall(r"\w+", (ROOT / ".github/workflows/lab.yml").read_text())} == {"unit"}
