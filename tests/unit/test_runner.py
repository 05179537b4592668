# SPDX-License-Identifier: GPL-3.0-or-later
"""The runner of `make test` and `make test-all`, with real pytest and make in a tiny clone."""

from __future__ import annotations

import os
import re
import runpy
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
SELECTION = runpy.run_path(str(ROOT / "tests/runner/selection.py"))
CLUSTER_FILES, NEWEST_FILES = SELECTION["CLUSTER_FILES_OF_CI"], SELECTION["FILES_WITH_NEWEST_ANSIBLE"]
WITHOUT_HOSTS = ["etcd/test_a.py", "kubeadm/test_a.py", "integration/test_a.py"]
UNIT, FIRST, SECOND, RELEASE = "unit/test_a.py", "backup/test_a.py", "backup/test_b.py", "release/test_a.py"
FILES = [UNIT, *WITHOUT_HOSTS, *CLUSTER_FILES, FIRST, SECOND, RELEASE]
CHECKS = {UNIT, "types", "newest-ansible"}
IDLE = {"lint", "docs", "sanity"}

TEST = """
import atexit, os, pathlib, signal, time, pytest

def test_it():
    with open(".cache/ran", "a") as file:
        print({name!r}, file=file)
    exec(os.environ.get({name!r}, ""))
"""
SANITY = """
import pathlib, sys
print("sanity", file=open(".cache/ran", "a"))
report = pathlib.Path(sys.argv[1].partition("=")[2])
report.write_text('<testsuites><testsuite><testcase name="a"/></testsuite></testsuites>')
"""
MAKEFILE = """
lint types docs lab-build release-tools newest-ansible:
\t@echo $@ >>.cache/ran; test $@ != "$(FAILING)"
"""


@dataclass
class Run:
    ran: list[str]
    code: int
    output: str

    @property
    def end(self):
        return self.code, self.output.splitlines()[-1]

    @property
    def not_passed(self):
        return "".join(re.findall("(?m)^Not passed.*: (.*)", self.output)).split()

    @property
    def table(self):
        rows = re.findall(r"(?m)^(\S+) +(\d+) passed +(\d+) failed +(\d+) skipped +\d+ s$", self.output)
        return {name: tuple(map(int, counts)) for name, *counts in rows}


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.fixture
def clone(tmp_path):
    folder = tmp_path / "clone"
    write(folder / ".gitignore", ".cache\n__pycache__\n")
    write(folder / "Makefile", MAKEFILE)
    write(folder / "pytest.ini", "[pytest]\naddopts = --import-mode=importlib --assert=plain -p xdist.plugin\n")
    for name in FILES:
        write(folder / "tests" / name, TEST.format(name=name) + "# ansible-playbook\n")
    write(folder / "tests/sanity/run.py", SANITY)
    shutil.copytree(ROOT / "tests/runner", folder / "tests/runner")
    (folder / "tests/shared").mkdir()
    for name in ("tests/run", "tests/shared/passed.py", "tests/shared/reach.py"):
        shutil.copy(ROOT / name, folder / name)
    git = ["git", "-C", folder, "-c", "user.name=T", "-c", "user.email=t@example.com", "-c", "commit.gpgsign=false"]
    subprocess.run([*git, "init", "--quiet"], check=True)
    subprocess.run([*git, "commit", "--quiet", "--allow-empty", "--message=First"], check=True)
    return folder


def run(clone, *arguments, tests=None, **variables):
    """Start the runner in a process group of its own. ``tests`` has, by file, the code of its test."""
    write(clone / ".cache/ran", "")
    environment = {
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "PYTEST_XDIST_AUTO_NUM_WORKERS": "0",
        **variables,
        **(tests or {}),
    }
    # A shell starts its background jobs with SIGINT ignored, and their children inherit that.
    command = ["env", "--default-signal=INT", clone / "tests/run", *arguments]
    done = subprocess.run(
        command, env=environment, capture_output=True, text=True, start_new_session=True, timeout=200, check=False
    )
    return Run((clone / ".cache/ran").read_text().split(), done.returncode, done.stderr + done.stdout)


def test_ci_runs_checks_then_suites_without_hosts_then_clusters_without_the_cache_of_bytecode(clone):
    write(clone / "tests/etcd/test_slow.py", "import pytest\n@pytest.mark.on_demand\ndef test_it(): assert False")
    tests = dict.fromkeys(WITHOUT_HOSTS, "assert os.environ['PYTHONPATH'].endswith('tests/lab/bytecode')")
    tests |= dict.fromkeys(CLUSTER_FILES, "assert not {'PYTHONPATH', 'LAB_BYTECODE'} & set(os.environ)")
    done = run(clone, tests=tests)
    assert done.end == (0, f"{11 + len(CLUSTER_FILES)} passed, 0 failed")
    assert set(done.ran[:3]) == CHECKS
    for name in IDLE:  # they run beside the others
        done.ran.remove(name)
    assert done.ran[3] == "lab-build"
    assert set(done.ran[4:8]) == {UNIT, *WITHOUT_HOSTS}
    assert done.ran[8:] == CLUSTER_FILES
    assert f"collected {len(CLUSTER_FILES) - len(NEWEST_FILES)} items" in done.output


@pytest.mark.parametrize(("chosen", "expected"), [("", [UNIT, *NEWEST_FILES]), ("2.18", [])])
def test_ci_runs_unit_tests_and_a_build_with_the_newest_ansible_unless_a_version_is_chosen(clone, chosen, expected):
    program = clone / ".venv/ansible-newest/bin/pytest"
    write(program, f'#!/bin/sh\necho "$@" >>.cache/newest\nexec {sys.executable} -m pytest "$@"\n')
    program.chmod(0o755)
    write(clone / ".cache/newest", "")
    write(clone / "tests/unit/test_pure.py", "def test_it(): pass")
    assert run(clone, ANSIBLE_CORE=chosen).code == 0
    paths = re.findall(r"tests/(\S+)", (clone / ".cache/newest").read_text())
    assert paths == expected


def test_python_that_is_too_old_for_the_newest_ansible_is_refused():
    environment = {**os.environ, "NEWEST_PYTHON": "/bin/false"}
    done = subprocess.run([ROOT / "tests/newest-python"], env=environment, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr.startswith("NEWEST_PYTHON: found /bin/false, expected Python 3.")


def test_ci_reverses_the_cluster_files_and_counts_each(clone):
    done = run(clone, REVERSE="1", tests={CLUSTER_FILES[0]: "assert False", CLUSTER_FILES[1]: "pytest.skip()"})
    assert (done.code, [name for name in done.ran if name in CLUSTER_FILES]) == (1, CLUSTER_FILES[::-1])
    assert [done.table[file] for file in CLUSTER_FILES[:3]] == [(0, 1, 0), (0, 0, 1), (1, 0, 0)]


@pytest.mark.parametrize(
    ("target", "ran"), [("types", CHECKS), ("newest-ansible", CHECKS), ("lab-build", {*CHECKS, *IDLE, "lab-build"})]
)
def test_ci_stops_after_a_failed_check_or_build(clone, target, ran):
    done = run(clone, FAILING=target)
    assert set(done.ran) == ran
    assert done.end == (1, f"{len(ran) - 1} passed, 1 failed")


def test_ci_fails_if_a_step_in_idle_time_fails(clone):
    assert run(clone, FAILING="lint").end == (1, f"{10 + len(CLUSTER_FILES)} passed, 1 failed")


@pytest.mark.parametrize(
    ("stop", "code"), [("os.killpg(0, signal.SIGINT)", 130), ("os.kill(os.getppid(), signal.SIGTERM)", 143)]
)
def test_interruption_stops_the_run_and_loses_one_file(clone, stop, code):
    done = run(clone, "all", SUITES="backup lint", tests={SECOND: f"{stop}; time.sleep(300)"})
    assert (done.ran, done.code) == ([FIRST, SECOND], code)
    done = run(clone, "all", SUITES="backup lint")
    assert (done.ran, done.end, done.not_passed) == ([SECOND, "lint"], (0, "3 passed, 0 failed"), [])


def test_copied_records_count_in_another_clone_until_their_file_changes(clone, tmp_path):
    other = shutil.copytree(clone, tmp_path / "other", copy_function=shutil.copy)
    run(clone, "all", SUITES="backup")
    shutil.copytree(clone / ".cache/passed", other / ".cache/passed")
    write(other / "tests" / SECOND, "")
    done = run(other, "all", SUITES="backup", LIST="1")
    assert (done.ran, done.not_passed) == ([], [SECOND])
    for record in (other / ".cache/passed").iterdir():
        record.write_text("{")
    assert run(other, "all", SUITES="backup", LIST="1").not_passed == [FIRST, SECOND]


@pytest.mark.parametrize(
    ("test", "code", "counts"),
    [
        pytest.param("assert False", 1, (0, 1, 0), id="failure"),
        pytest.param("os._exit(0)", 1, (0, 1, 0), id="no report"),
        pytest.param("atexit.register(os._exit, 3)", 1, (1, 1, 0), id="exit code"),
        pytest.param("pytest.skip()", 0, (0, 0, 1), id="all skipped"),
        pytest.param("pathlib.Path('new').touch()", 0, (1, 0, 0), id="changed meanwhile"),
    ],
)
def test_run_that_proves_nothing_is_not_remembered(clone, test, code, counts):
    done = run(clone, "all", SUITES=FIRST, tests={FIRST: test})
    assert (done.code, done.table, done.not_passed) == (code, {FIRST: counts}, [FIRST])
    assert not (clone / ".cache/passed").exists()


def test_parts_are_disjoint_complete_and_independent_of_passes_and_new_files(clone):
    def parts():
        tables = [run(clone, "all", PART=f"{number}/3", LIST="1").table for number in (1, 2, 3)]
        return [[name for name in table if name != "added/test_a.py"] for table in tables]

    before = parts()
    undivided = ["unit", "types", "etcd", "kubeadm", "integration", "lint", "docs", "sanity"]
    assert all(before)
    assert sorted(sum(before, [])) == sorted([*undivided, *CLUSTER_FILES, FIRST, SECOND, RELEASE])
    write(clone / "tests/added/test_a.py", "")
    run(clone, "all", SUITES="lint types")
    assert parts() == before


def test_suites_and_files_are_selected_once_in_the_given_order(clone):
    done = run(clone, "all", SUITES=f"tests/{SECOND} e2e operations lint tests/backup/", LIST="1")
    both = sorted(file for file in CLUSTER_FILES if file.startswith(("e2e/", "operations/")))
    assert done.not_passed == [SECOND, *both, "lint", FIRST]


def test_release_tests_run_only_with_their_tools(clone):
    done = run(clone, "all", SUITES="release lint", FAILING="release-tools")
    assert (done.ran, done.code) == (["release-tools", "lint"], 1)
    assert run(clone, "all", SUITES="release").ran == ["release-tools", RELEASE]


@pytest.mark.parametrize(
    ("arguments", "variable", "value"),
    [
        (["all"], "SUITES", "lint bakup"),
        (["all"], "SUITES", "backup/test_c.py"),
        (["all"], "PART", "0/5"),
        (["all"], "PART", "6/5"),
        (["all"], "PART", "2"),
        (["all"], "UNIT_EXAMPLES", "many"),
        ([], "REVERSE", "no"),
        ([], "SUITES", "backup"),
    ],
)
def test_wrong_input_is_refused_before_anything_runs(clone, arguments, variable, value):
    done = run(clone, *arguments, **{variable: value})
    assert (done.ran, done.code) == ([], 2)
    assert done.output.startswith(f"{variable}: ")


def test_workflow_runs_all_parts():
    parts = re.findall(r"PART=(\S+)", (ROOT / ".github/workflows/lab.yml").read_text())
    assert parts
    assert parts == [f"{number + 1}/{len(parts)}" for number in range(len(parts))]
