# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the programs of the next versions whether they accept flags and feature gates. They are only in images."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from .._common import wait
from .._common.https_json import Document, RequestFailed
from .._common.problems import Problem
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi
from . import temporary
from .verdict import FAIL, UNKNOWN, Record, record

_TIMEOUT_SECONDS = 240  # for the pulls
_REFUSAL = re.compile(
    r"unknown flag: \S+|unrecognized feature gate: \w+|cannot set feature gate \w+ to \w+, feature is \w+[\w .]*"
    r"|\w+ is enabled, but depends on [\w :]+\[[\w ]+]|emulation version [^\"\n]+"
)


def run(api: KubeApi, node: str, questions: Sequence[Mapping[str, Any]]) -> list[Record]:
    """Run each ``command`` with its ``image`` on this node. ``place`` says where the user has set the flags."""
    group, specs = temporary.Group(api), [*map(_spec, questions)]
    try:
        group.begin(specs[0], _TIMEOUT_SECONDS + 60)
        names = [group.start(number, node, spec) for number, spec in enumerate(specs)]
        wait.until(
            lambda: all(not pod_state.is_active(pod) or pod_state.is_stuck(pod) for pod in group.pods()),
            _TIMEOUT_SECONDS,
            1,
        )
        pods = {pod["metadata"]["name"]: pod for pod in group.pods()}
        return [
            finding
            for name, question in zip(names, questions)
            for finding in _judge(node, question, pods.get(name, {}))
        ]
    except RequestFailed as error:
        return [_no_answer(node, "new programs", error.reason)]
    finally:
        group.end()


def _spec(question: Mapping[str, Any]) -> Document:
    """Return the spec of a pod that runs the command with --version.

    With --version, a program reads its flags and sets its feature gates. With --help, it ends before the gates.
    """
    container = {"name": "ask", "image": question["image"], "command": [*question["command"], "--version"]}
    return {
        "hostNetwork": True,
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "containers": [{**container, "terminationMessagePolicy": "FallbackToLogsOnError"}],
    }


def _judge(node: str, question: Mapping[str, Any], pod: Document) -> Iterator[Record]:
    terminated: Document = next(
        (container["state"].get("terminated", {}) for container in pod_state.containers(pod)), {}
    )
    output = terminated.get("message", "")
    # The rejected value of a flag can be a secret.
    rejected = _REFUSAL.findall(output) or [
        f"an invalid value of {flag}" for flag in re.findall(r'for \\?"(--[\w-]+)\\?" flag', output)
    ]
    if rejected:
        expected = f"settings that {question['image']} accepts"
        action = "No program has restarted. Remove the setting as docs/operations/upgrade.md describes, and run again."
        problem = Problem(
            node, question["place"], ", ".join(sorted({*rejected})), expected, action, "UnsupportedSetting"
        )
        yield record(FAIL, problem)
    elif terminated.get("exitCode") != 0:
        yield _no_answer(
            node, question["image"], f"the exit code {terminated['exitCode']}" if terminated else pod_state.reason(pod)
        )


def _no_answer(node: str, subject: str, reason: str) -> Record:
    action = "The upgrade goes on. If a pod does not start with its flags, kubeadm restores the former one."
    return record(UNKNOWN, Problem(node, subject, reason, "an answer about the flags", action, "ProbeNotPossible"))
