# SPDX-License-Identifier: GPL-3.0-or-later
"""The outcome of a run, and its page for a merge request."""

from dataclasses import asdict

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from markdown_it import MarkdownIt
from results import validated

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import result, result_markdown
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.approval import Change

JOIN = asdict(Change("w1", "join"))
ROUTINE = asdict(Change("cluster", "compare the manifest web", is_routine=True))
ERROR = asdict(Problem("cp1", "certificate", "an expired one", "a valid one", "Renew it.", "CertificateExpired"))
ENDED = {"operation": "site", "began": 0.0, "has_ended": True, "fails_on_drift": True}


@pytest.mark.parametrize(
    ("notes", "outcome"),
    [
        ({"status": "planned"}, "unchanged"),
        ({"status": "planned", "steps": [ROUTINE]}, "unchanged"),
        ({"status": "planned", "steps": [ROUTINE, JOIN]}, "pending"),
        ({"status": "planned", "steps": [JOIN], "errors": [ERROR]}, "failed"),
        ({"status": "done"}, "unchanged"),
        ({"status": "done", "steps": [JOIN]}, "changed"),
        ({"status": "incomplete", "steps": [JOIN], "errors": [ERROR]}, "failed"),
        ({"status": "started", "steps": [JOIN], "has_ended": False}, "failed"),
        ({"status": "refused", "steps": [JOIN], "errors": [ERROR], "has_ended": False}, "refused"),
    ],
)
def test_outcome(notes, outcome):
    assert validated(result.describe(ENDED | notes, []))["outcome"] == outcome


def test_step_that_each_run_has_is_no_drift():
    assert result.drift(ENDED | {"steps": [ROUTINE]}) == []


def markup(text):
    """All that a renderer makes of a page with this text in each place, except for the content of code."""
    notes = {
        "status": "refused",
        "cluster_id": text,
        "steps": [asdict(Change(text, text))],
        "errors": [asdict(Problem(*[text] * 6))],
        "next": {"playbook": "recover", "variables": {"recover_snapshot": text}},
    }
    page = result_markdown.page(result.describe(ENDED | notes, [text]), f"Plan\n{text}")
    assert not any(line.startswith("/") for line in page.splitlines())  # GitLab would run it as a quick action
    blocks = MarkdownIt().enable("table").parse(page)
    tokens = [token for block in blocks for token in block.children or [block]]
    return [(token.type, "" if token.type.startswith("code_") else token.content) for token in tokens]


PIECES = [
    "`",
    "```",
    "\n",
    "\r",
    " ",
    "\\",
    "|",
    "a",
    "@all",
    "/merge",
    "# ",
    "<img src=x>",
    "</details>",
    "[a](b)",
    "**",
]


@given(st.lists(st.sampled_from(PIECES), min_size=1).map("".join))
@example("` <img src=x> ``\n\n/merge\n```\n</details>`")
def test_text_of_users_stays_text(text):
    assert markup(text) == markup("plain")
