# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn the result of any failed task into problems, each with a code, a subject, a cause and what to do. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import problem_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, describe, without_secrets
from ansible_collections.kubeadm.ha.plugins.module_utils._common.scrubber import Scrubber

Result = Mapping[str, Any]

GENERAL_CODES = ("TaskFailed", "CommandFailed", "ModuleFailed")
"""The codes of failures that no check of this collection has explained."""

_REPEAT = "Then run the same command again."
_LONGEST_CAUSE = 1000
_ANSIBLE_PREFIX = re.compile(r"^(?:(?:Task|Action|Module) failed: )+")
# ansible-core 2.18 appends lines of the task's file, which can have secrets.
_QUOTED_SOURCE = re.compile(r"\s*The error appears to be in .*", re.DOTALL)
_EMPTY_MESSAGE = re.compile(r"Unknown error\.?|non-zero return code|The command exited with a non-zero return code\.")
# Lines of SSH, and lines of JSON. The latter are a part of a module's result, and can have secrets.
_NO_CAUSE = re.compile(r"(Shared c|C)onnection to |debug\d:|\s*\{")
_HEADING = re.compile(r"Nothing was changed\.|The run has stopped\.")
_ADVICE = (
    (r"No space left on device|Disk quota exceeded", "Free space on this host; `df -h` and `df -i` show where."),
    (r"Read-only file system", "Make the file system writable; `dmesg` shows whether its disk has errors."),
    (r"Operation not permitted", "Check with `lsattr` whether the file or its folder is immutable."),
    (r"sudo|privilege escalation", "Let Ansible become root on this host, for example with --ask-become-pass."),
    (r"Permission denied", "Check the owner and the mode of the file, and that the inventory has `ansible_become`."),
    (r"interpreter|python[\d.]*: (not found|No such file)", "Install python3, or correct ansible_python_interpreter."),
    (r"is undefined|undefined variable", "Define the variable that the message names, or correct its name."),
)


def of_result(host: str, subject: str, result: Result) -> list[Problem]:
    """Return the problems of a task that has failed, at least one.

    Args:
        host: the host on which the task has worked.
        subject: names the task, in problems for which the result has no better subject.
        result: what the task has returned. Its arguments, its command and the items of its loop are never quoted.
    """
    if "censored" in result:
        action = f"To see the error, run the task without no_log, and correct its cause. {_REPEAT}"
        return [Problem(host, subject, "an error that no_log hides", "success", action, "TaskFailed")]
    if items := failed_items(result):
        return [problem for item in items for problem in of_result(_host_of(item, host), subject, item)]
    if result.get("unreachable"):
        found = f"no answer in {subject} ({_quoted(message(result))})"
        action = f"Start the host, or check SSH. {_REPEAT}"
        return [Problem(host, "connection", found, "an answer", action, "Unreachable")]
    problems = _returned_problems(result) or _problems_in_message(host, subject, result)
    return [_published(problem, host) for problem in problems]


def message(result: Result) -> str:
    """Return the message of a result, without the words that Ansible puts around it."""
    text = result.get("msg") or result.get("reason") or ""  # a failed include has only a reason
    if isinstance(text, list):
        text = "\n".join(map(str, text))
    return _QUOTED_SOURCE.sub("", _ANSIBLE_PREFIX.sub("", str(text))).strip()


def for_plan(host: str, module: str, result: Result) -> str:
    """Return the text with which a plan quotes a failed module. After a crash, its message would lack the cause."""
    if "module_stderr" in result or result.get("unreachable"):
        return describe(of_result(host, f"module {module}", result))
    return message(result)


def failed_items(result: Result) -> list[Result]:
    """Return the results of those items of a loop that have failed."""
    items = result.get("results")
    if not isinstance(items, list):
        return []
    return [item for item in items if isinstance(item, Mapping) and (item.get("failed") or item.get("unreachable"))]


def _host_of(item: Result, host: str) -> str:
    """Return the host of an item, because a loop can delegate each item to another one."""
    return str(item.get("delegated_to") or host)


def _returned_problems(result: Result) -> list[Problem]:
    try:
        return [Problem(**fields) for fields in result.get("problems", ())]
    except TypeError:  # a module of another collection means something else by this name
        return []


def _problems_in_message(host: str, subject: str, result: Result) -> list[Problem]:
    problems = []
    for paragraph in re.split(r"^ *Error: ", message(result), flags=re.MULTILINE):
        other_text, explained = problem_text.parse(paragraph)
        if other_text and not _HEADING.fullmatch(other_text):
            problems.append(_unexplained(host, subject, other_text, result))
        problems += explained
    return problems or [_unexplained(host, subject, "", result)]


def _unexplained(host: str, subject: str, text: str, result: Result) -> Problem:
    """Return the problem for a failure of Ansible, of one of its modules, or of another program."""
    causes = [] if _EMPTY_MESSAGE.fullmatch(text) else [text]
    if "module_stderr" in result or "module_stdout" in result:
        code, expected = "ModuleFailed", "a result"
        advice = "Check that Ansible can run modules there as root: python3, become, and free space in /tmp."
        causes = [_last_words(result) or text]
    elif result.get("rc"):
        code, expected, advice = "CommandFailed", "exit code 0", "Correct the cause that the program names."
        # The standard output stays out, because it has the data that a program was asked for.
        causes += [f"exit code {result['rc']}", str(result.get("stderr") or "").strip()]
    else:
        code, expected, advice = "TaskFailed", "success", "Correct this cause."
    cause = ": ".join(filter(None, causes))
    found = _quoted(cause) if cause else "a failure without a message"
    if result.get("attempts"):
        found += f" after {result['attempts']} attempts"
    advice = next((known for pattern, known in _ADVICE if re.search(pattern, cause)), advice)
    return Problem(host, subject, found, expected, f"{advice} {_REPEAT}", code)


def _last_words(result: Result) -> str:
    """Return the last line of a module that has crashed, which names its exception."""
    lines = f"{result.get('module_stdout') or ''}\n{result.get('module_stderr') or ''}".splitlines()
    useful = [line for line in lines if line.strip() and not _NO_CAUSE.match(line)]
    return useful[-1] if useful else ""


def _quoted(text: str) -> str:
    """Return foreign text as one line of limited length, without what looks like a secret."""
    line = " ".join(Scrubber().text(without_secrets(text)).split())
    if len(line) > _LONGEST_CAUSE:
        line = f"{line[: _LONGEST_CAUSE // 2]} ... {line[-_LONGEST_CAUSE // 2 :]}"
    return line


def _published(problem: Problem, host: str) -> Problem:
    fields = vars(replace(problem, host=problem.host or host))
    return Problem(**{name: without_secrets(str(text)) for name, text in fields.items()})
