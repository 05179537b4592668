# SPDX-License-Identifier: GPL-3.0-or-later
"""The status of AWX's jobs when no host answers. Workflows and notifications act on it."""

from __future__ import annotations

from pathlib import Path

import pytest
from support import JOBS, playbook, succeed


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
def test_playbook_reports_the_problem_and_its_job_fails(inventory: Path, book: str, code: str) -> None:
    assert code in succeed(playbook(inventory=inventory, book=f"playbooks/{book}", searched=False)).output
    job = playbook(inventory=inventory, book=f"{JOBS}/{book}", searched=False)
    assert job.code != 0
    assert code in job.output
    assert "[NeedsAttention]" in job.output
