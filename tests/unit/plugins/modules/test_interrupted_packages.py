# SPDX-License-Identifier: GPL-3.0-or-later
"""An interrupted dpkg is finished, and nothing happens otherwise."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest import mock

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt
from ansible_collections.kubeadm.ha.plugins.modules import interrupted_packages


class ModuleEnded(Exception):
    """The module has returned its result."""


def run(notes: Path, answers: list[tuple[int, str, str]], *, check_mode: bool = False) -> tuple[dict[str, Any], int]:
    """Run the module. Return its result, and the number of dpkg's runs."""
    said: dict[str, Any] = {}

    def end(**result: Any) -> None:
        said.update(result)
        raise ModuleEnded

    module = mock.Mock(params={"timeout_seconds": 5}, check_mode=check_mode, exit_json=end, fail_json=end)
    module.run_command.side_effect = answers
    with (
        mock.patch.object(apt, "NOTES", str(notes)),
        mock.patch.object(apt.time, "sleep"),
        mock.patch.object(interrupted_packages, "AnsibleModule", return_value=module),
        pytest.raises(ModuleEnded),
    ):
        interrupted_packages.main()
    return said, module.run_command.call_count


def test_host_without_an_interrupted_dpkg_does_not_change(tmp_path: Path) -> None:
    assert run(tmp_path / "none", []) == ({"changed": False}, 0)
    (tmp_path / "tmp.i").touch()
    assert run(tmp_path, []) == ({"changed": False}, 0)


def test_interrupted_dpkg_is_finished_after_other_users_of_apt(tmp_path: Path) -> None:
    (tmp_path / "0003").touch()
    locked = (2, "", "dpkg: error: dpkg frontend lock was locked by another process with pid 7\n")
    said, calls = run(tmp_path, [locked, (0, "", "")])
    assert (said["changed"], calls) == (True, 2)


def test_check_mode_shows_the_change(tmp_path: Path) -> None:
    (tmp_path / "0003").touch()
    said, calls = run(tmp_path, [], check_mode=True)
    assert (said["changed"], calls) == (True, 0)


def test_error_has_the_output_of_dpkg(tmp_path: Path) -> None:
    (tmp_path / "0003").touch()
    said, _calls = run(tmp_path, [(1, "", "dpkg: error processing package haproxy (--configure)\n")])
    assert "error processing package haproxy" in said["msg"]
