# SPDX-License-Identifier: GPL-3.0-or-later
"""Booleans of SELinux, with the files of a host that has it."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.kubeadm.ha.plugins.modules import node_settings


@pytest.mark.parametrize(
    ("now", "kept", "changes"), [(None, "", 0), ("0 0", "", 1), ("1 1", "", 1), ("0 0", "b=1", 1), ("1 1", "b=1", 0)]
)
def test_boolean_is_on_now_and_after_a_reboot(
    now: str | None, kept: str, changes: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(node_settings, "SELINUX_BOOLEANS", str(tmp_path))
    monkeypatch.setattr(node_settings, "SELINUX_KEPT", str(tmp_path / "kept"))
    (tmp_path / "kept").write_text(kept)
    if now:
        (tmp_path / "b").write_text(now)
    assert len([*node_settings.Settings(None).selinux_booleans(["b"])]) == changes


@pytest.mark.parametrize(("needed", "is_refused"), [({}, False), ({"absent": "/missing"}, True)])
def test_missing_optional_module_is_a_warning_unless_it_is_also_needed(needed, is_refused):
    module = Mock(check_mode=False, run_command=Mock(return_value=(1, "", "not found")))
    host = node_settings.Settings(module)
    assert "kernel module absent" not in [change.subject for change in host.modules(needed, ["absent"])]
    assert (bool(host.problems), module.warn.called) == (is_refused, not is_refused)
