# SPDX-License-Identifier: GPL-3.0-or-later
"""The timer for certificates and the runs share one lease."""

import subprocess
import sys

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import lease_file
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._renewal import job, lease


@pytest.fixture
def file(tmp_path, monkeypatch):
    monkeypatch.setattr(lease_file, "FOLDER", str(tmp_path))
    monkeypatch.setattr(lease_file, "RENEWAL_SECONDS", 0.1)
    monkeypatch.setattr(lease_file, "LIFETIME_SECONDS", 3)
    return tmp_path / "kubeadm.ha.lease"


def test_lease_that_is_renewed_is_not_taken(file):
    with lease.held("cp1", 0), pytest.raises(Refusal, match="the timer of cp1"), lease.held("other", 2):
        pass
    assert not file.exists()


def test_lease_of_a_dead_controller_is_taken(file):
    file.write_text('{"id": "dead"}')
    with lease.held("cp1", 60):
        assert "the timer of cp1" in file.read_text()


def test_program_runs_without_ansible(tmp_path):
    root = job.__package__.rpartition(".")[0]
    code = f"""
import sys
sys.path[:] = {sys.path!r}
from {root}._system import zip_application
from {root}._renewal import job
sys.stdout.buffer.write(zip_application.build(job))
"""
    (tmp_path / "program").write_bytes(subprocess.check_output([sys.executable, "-c", code]))
    assert b"Renew" in subprocess.check_output([sys.executable, "-IS", tmp_path / "program", "--help"])
