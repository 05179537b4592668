# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks of AWX's job templates, with hosts that do not answer."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from support import JOBS, ROOT, playbook

PATTERN = json.loads((ROOT / JOBS / "../meta/pattern.json").read_text())
OPTIONAL_TEXTS = {
    template["playbook"]: [
        question["variable"]
        for question in template.get("survey", {}).get("spec", [])
        if question["type"] == "text" and not question["required"]
    ]
    for template in PATTERN["aap_resources"]["controller_job_templates"]
}


@pytest.fixture
def inventory(tmp_path: Path) -> Path:
    path = tmp_path / "hosts.ini"
    path.write_text(
        "[all:vars]\ncluster_kubernetes_version=1.36.2\ncluster_control_plane_endpoint=192.0.2.10:6443\n"
        "[control_plane]\ncp1 ansible_host=127.0.0.1 ansible_port=1\n"
        "[workers]\nw1 ansible_host=127.0.0.1 ansible_port=2\n"
    )
    return path


@pytest.mark.parametrize(("book", "code"), [("recover.yml", "[NoAPIServer]"), ("certificates.yml", "[Unreachable]")])
def test_job_reports_the_problem_and_fails(inventory: Path, book: str, code: str) -> None:
    job = playbook(inventory=inventory, book=f"{JOBS}/{book}", searched=False)
    assert job.code != 0
    assert code in job.output
    assert "[NeedsAttention]" in job.output


def test_encryption_names_the_control_planes_that_do_not_answer(inventory: Path) -> None:
    run = playbook(inventory=inventory, book="playbooks/encryption.yml", searched=False)
    assert "cp1: unknown" in run.output
    assert "[EtcdUnreachable]" in run.output


@pytest.mark.parametrize(
    "book",
    [
        pytest.param(book, marks=[] if book in ("recover.yml", "upgrade.yml") else pytest.mark.on_demand)
        for book, names in OPTIONAL_TEXTS.items()
        if names
    ],
)
def test_blank_answers_are_the_same_as_none(inventory: Path, book: str) -> None:
    """AWX writes a blank answer as ``!unsafe ''``. ansible-core 2.19 reads this as null, and 2.18 as empty text."""

    def failures(answers: dict[str, str | None]) -> set[str]:
        run = playbook("-e", json.dumps(answers), inventory=inventory, book=f"{JOBS}/{book}", searched=False)
        return set(run.failures)

    expected = failures({})
    for blank in ("", None):
        assert failures(dict.fromkeys(OPTIONAL_TEXTS[book], blank)) == expected


@pytest.mark.parametrize("blank", ["", None])
def test_rehearsal_refuses_a_blank_private_key_before_it_contacts_a_host(inventory: Path, blank: str | None) -> None:
    answers = json.dumps({"rehearse_restore_private_key": blank})
    run = playbook("-e", answers, inventory=inventory, book="playbooks/rehearse_restore.yml", searched=False)
    assert "[MissingVariable]" in run.output
    assert run.contacted == set()
