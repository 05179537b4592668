# SPDX-License-Identifier: GPL-3.0-or-later
"""What keeps a reset from deleting files. Immutable files need root, so tests/operations has those."""

from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._system import attributes, undeletable


def test_ordinary_and_missing_files_are_no_obstacle(tmp_path):
    (tmp_path / "config.yaml").touch()
    assert undeletable.problems([str(tmp_path), str(tmp_path / "missing")]) == []


def test_file_that_not_even_root_can_open_has_no_attributes():
    """The kernel refuses this file as it refuses the BPF map that Calico pins on each node."""
    path = Path("/proc/sys/vm/compact_memory")
    with pytest.raises(PermissionError):
        path.read_bytes()
    assert attributes.protecting(str(path)) == []
