# SPDX-License-Identifier: GPL-3.0-or-later
"""The errors of a run, from the results of its failed tasks."""

from __future__ import annotations

from dataclasses import asdict, replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import problem_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import task_errors
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.failures import Event, FailedTask, Failures, errors
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import failure_of

FULL = Problem("cp1", "/var", "1 MB", "1 GB", "Free space.", "DiskSpace")
WORDS = st.from_regex(r"[a-z/]{1,5}([ ,.] ?[a-z]{1,5}){0,2}", fullmatch=True)
PROBLEMS = st.builds(Problem, st.sampled_from(["cp1", "w1.example"]), WORDS, WORDS, WORDS, WORDS, st.just("Port-6443"))


def task(host: str, message: str, **more: bool) -> FailedTask:
    return FailedTask(host, host, "Work", {"msg": message}, **more)


@given(st.lists(PROBLEMS, max_size=3))
def test_problems_are_read_back_from_their_text(problems: list[Problem]) -> None:
    assert problem_text.parse("\n".join(map(str, problems))) == ("", problems)


@given(st.dictionaries(st.sampled_from(["msg", "rc", "stderr", "results", "problems", "module_stdout"]), st.text()))
def test_each_result_gives_a_complete_error(result: dict[str, Any]) -> None:
    problems = task_errors.of_result("cp1", "task", result)
    assert problems
    assert all(value for problem in problems for value in asdict(problem).values())


def test_output_of_a_program_stays_with_its_problem() -> None:
    (problem,) = task_errors.of_result("cp1", "task", {"msg": f"{FULL}\nwrite: found nothing\nthe end"})
    assert problem == replace(FULL, action="Free space.\nwrite: found nothing\nthe end")


def test_plan_that_quotes_modules_gives_an_error_for_each_of_them() -> None:
    message = failure_of([f"cp1: {FULL}", "cp2: [Errno 30] Read-only file system"])
    first, second = task_errors.of_result("cp1", "task", {"msg": message})
    assert (first, second.code, "dmesg" in second.action) == (FULL, "TaskFailed", True)


@pytest.mark.parametrize(
    "result",
    [
        {"msg": "Request failed: https://admin:plum7731@example.org/file"},
        {"msg": "undefined\n\nThe error appears to be in 'a.yml':\n  key: plum7731"},
        {"msg": "MODULE FAILURE", "module_stdout": 'noise\n{"key": "plum7731"'},
        {"results": [{"failed": True, "item": "plum7731", "rc": 1, "cmd": "plum7731", "stdout": "plum7731"}]},
    ],
)
def test_error_has_no_secret(result: dict[str, Any]) -> None:
    assert "plum7731" not in repr(task_errors.of_result("cp1", "task", result))


def test_hosts_that_follow_another_into_the_rescue_add_no_error() -> None:
    failures = Failures()
    failures.add_handled(task("cp1", str(FULL)))
    failures.add(task("cp2", "The upgrade has stopped.\nRoll back.", only_reports=True, follows_rescue=True))
    failures.add(task("cp1", f"{FULL}\nRoll back.", only_reports=True, follows_rescue=True))
    assert failures.errors == [replace(FULL, action="Free space.\nRoll back.")]


def test_refusal_of_many_hosts_has_an_error_for_each() -> None:
    refusals = [replace(FULL, host=f"w{number}", found=f"{number % 5} MB") for number in range(30)]
    failures = Failures()
    failures.add(task("cp1", "\n".join(["Nothing was changed.", *report((), refusals)])), refusals)
    assert failures.errors == refusals


def test_only_the_failures_that_the_recap_counts_are_errors() -> None:
    events = [Event(task(host, text), "failed") for host, text in [("w1", "a"), ("cp1", "b"), ("cp1", str(FULL))]]
    assert errors(events, {"cp1": 1}) == [FULL]
