# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of a run as Markdown, for a comment on a merge request. Pure.

Names and messages can contain any text of users and hosts. They appear only as code, in which GitHub and GitLab
interpret no markup, mention or command.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from itertools import groupby
from operator import itemgetter
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

MARK = "<!-- kubeadm.ha -->"
"""The first line of each page."""
_OUTCOMES = {
    "unchanged": "nothing to change",
    "pending": "changes are pending",
    "changed": "the cluster was changed",
    "refused": "refused",
    "failed": "failed",
}


def page(result: Mapping[str, Any], plan_text: str) -> str:
    """Return the page for an ``operation_result``, and for the plan as the run has printed it."""
    paragraphs = [MARK, f"### {_code(result['operation'] + '.yml')}: {_OUTCOMES[result['outcome']]}"]
    if result["cluster_id"]:
        paragraphs.append(f"Cluster: {_code(result['cluster_id'])}")
    paragraphs += _section("Errors", [f"- {_code(str(Problem(**error)))}" for error in result["errors"]])
    paragraphs += _section("Steps", _step_items(result["steps"]))
    paragraphs += _section("Warnings", [f"- {_code(warning['message'])}" for warning in result["warnings"]])
    if plan_text.strip():
        paragraphs += ["<details><summary>The printed plan</summary>", _code_block(plan_text), "</details>"]
    if result["digest"]:
        paragraphs.append(f"Digest of this plan: {_code(result['digest'])}")
    if result["next"]:
        paragraphs.append(f"Next, run {_code(result['next']['command'])}")
    return "\n\n".join(paragraphs) + "\n"


def _section(heading: str, items: Sequence[str]) -> list[str]:
    return [f"#### {heading}", "\n".join(items)] if items else []


def _step_items(steps: Sequence[Mapping[str, str]]) -> list[str]:
    """Return a numbered list, in which subjects share an item if they get the same step in a row."""
    items = []
    for number, (action, equal_steps) in enumerate(groupby(steps, key=itemgetter("action")), start=1):
        subjects = ", ".join(step["subject"] for step in equal_steps)
        items.append(f"{number}. {_code(subjects)}: {_code(action)}")
    return items


def _code(text: str) -> str:
    """Return the text as inline code, between more backticks than it has in a row."""
    line = _printable(" ".join(text.split()))
    longest_run = max((len(run) for run in re.findall("`+", line)), default=0)
    delimiter = "`" * (longest_run + 1)
    padding = " " if longest_run or not line else ""
    return f"{delimiter}{padding}{line}{padding}{delimiter}"


def _code_block(text: str) -> str:
    """Return an indented block. Unlike a fenced one, it cannot be ended by its content."""
    return "\n".join(f"    {_printable(line)}" for line in text.splitlines())


def _printable(line: str) -> str:
    """Replace control characters, some of which hide text or reverse its direction."""
    return "".join(character if character.isprintable() else "\N{REPLACEMENT CHARACTER}" for character in line)
