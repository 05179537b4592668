# SPDX-License-Identifier: GPL-3.0-or-later
"""The course of `make test` and of `make test-all`."""

from __future__ import annotations

import contextlib
import functools
import itertools
import os
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from passed import Digests

from .jobs import Job, in_idle_time, job_for, make, pytest_command, run, with_newest_ansible
from .results import Result, print_summary, recall, remember
from .selection import (
    CHECKS,
    CLUSTER_FILES_OF_CI,
    FILES_WITH_NEWEST_ANSIBLE,
    STEPS_IN_IDLE_TIME,
    SUITES_WITHOUT_HOSTS,
    TESTS,
    UsageError,
    part_of,
    select,
    suite_of,
    unit_files_with_ansible,
)

MARKS_OF_CI = "not on_demand"
PREPARATIONS = {**dict.fromkeys(SUITES_WITHOUT_HOSTS, "lab-build"), "release": "release-tools"}
"""By suite, the target of make that installs its tools."""


def main(arguments: list[str]) -> int:
    began = time.monotonic()
    runs_all = arguments == ["all"]
    try:
        if arguments and not runs_all:
            raise UsageError(f"tests/run: found {' '.join(arguments)!r}, expected no argument or 'all'")
        only_lists = _switch("LIST")
        names = _names_of_all() if runs_all else _files_of_ci()
        if _switch("REVERSE"):
            names.reverse()
        _set_number("UNIT_EXAMPLES", 300 if runs_all else 10)
        _set_number("ETCD_SEQUENCES", 30 if runs_all else 1)
    except UsageError as error:
        print(error, file=sys.stderr)
        return 2

    # Without a handler, the jobs would outlive this process.
    signal.signal(signal.SIGTERM, lambda number, _frame: sys.exit(128 + number))
    results = []
    try:
        for result in _run_all(names, only_lists) if runs_all else _run_ci(names):
            results.append(result)
        code = int(any(result.failed for result in results))
    except KeyboardInterrupt:
        results.append(Result("interrupted", failed=1))
        code = 128 + signal.SIGINT
    print_summary(results, _not_passed(names) if runs_all else [], round(time.monotonic() - began))
    return code


def _switch(variable: str) -> bool:
    value = os.environ.get(variable, "")
    if value not in ("", "0", "1"):
        raise UsageError(f"{variable}: found {value!r}, expected 1 or 0")
    return value == "1"


def _set_number(variable: str, default: int) -> None:
    value = os.environ.get(variable) or str(default)
    if not value.isdecimal():
        raise UsageError(f"{variable}: found {value!r}, expected a number")
    os.environ[variable] = value


def _names_of_all() -> list[str]:
    return part_of(select(os.environ.get("SUITES", "")), os.environ.get("PART") or "1/1")


def _files_of_ci() -> list[str]:
    for variable in ("SUITES", "PART", "LIST"):
        if os.environ.get(variable):
            raise UsageError(f"{variable}: `make test` always runs the same tests. Use `make test-all`.")
    for file in CLUSTER_FILES_OF_CI:
        if not (TESTS / file).is_file():
            raise UsageError(f"{TESTS / file} is missing. Correct the list in tests/runner/selection.py.")
    return list(CLUSTER_FILES_OF_CI)


def _run_ci(files: list[str]) -> Iterator[Result]:
    os.environ.setdefault("CI", "true")  # the property tests then try the same examples in each run
    tries_newest = not os.environ.get("ANSIBLE_CORE")
    installations = [make("newest-ansible")] if tries_newest else []
    checks = run([*installations, *(job_for(name, MARKS_OF_CI) for name in CHECKS)], at_once=2)
    yield from checks
    if any(result.failed for result in checks):
        return
    with contextlib.ExitStack() as started:
        waits = [started.enter_context(in_idle_time(job_for(name))) for name in STEPS_IN_IDLE_TIME]
        yield from _run_on_the_lab(files, tries_newest)
        for wait in waits:
            yield from wait()


def _run_on_the_lab(files: list[str], tries_newest: bool) -> Iterator[Result]:
    (build,) = run([make("lab-build")])
    yield build
    if build.failed:
        return
    jobs = [job_for(name, MARKS_OF_CI) for name in SUITES_WITHOUT_HOSTS]
    if tries_newest:
        command = pytest_command(unit_files_with_ansible(), MARKS_OF_CI)
        jobs.append(with_newest_ansible(Job("unit", command, {"UNIT_EXAMPLES": "1"})))
    yield from run(jobs, at_once=2)
    # Nothing competes with the clusters, because etcd loses its leader on a busy machine.
    for is_newest, group in itertools.groupby(files, lambda file: tries_newest and file in FILES_WITH_NEWEST_ANSIBLE):
        together = list(group)
        job = Job("clusters", pytest_command(together, MARKS_OF_CI), files=together)
        yield from run([with_newest_ansible(job) if is_newest else job])


def _run_all(names: list[str], only_lists: bool) -> Iterator[Result]:
    if not names:
        print("This part has none of the selected files.")
    digests = _digests()
    for name in names:
        before = digests.of(name)
        if earlier := recall(name, before):
            print(f"== {name} has passed with the present files")
            yield earlier
        elif only_lists:
            yield Result(name)
        else:
            result = _run_one(name)
            digests = _digests()
            if digests.of(name) != before:
                print(f"The files of {name} have changed while it ran, so it has to run again.")
            elif result.passed and not result.failed:
                remember(result, before)
            yield result


def _run_one(name: str) -> Result:
    target = PREPARATIONS.get(suite_of(name))
    if target and _prepare(target).failed:
        print(f"{name} cannot run, because `make {target}` has failed.")
        return Result(name, failed=1)
    (result,) = run([job_for(name)])
    return result


@functools.cache
def _prepare(target: str) -> Result:
    """Make a target once. It is no test, so only its failure counts."""
    (result,) = run([make(target)])
    result.passed = 0
    return result


def _digests() -> Digests:
    return Digests(Path.cwd(), os.environ)


def _not_passed(names: list[str]) -> list[str]:
    digests = _digests()
    return [name for name in names if not recall(name, digests.of(name))]
