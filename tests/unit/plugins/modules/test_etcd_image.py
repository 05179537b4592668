# SPDX-License-Identifier: GPL-3.0-or-later
"""An image that cannot be used is refused before etcd's manifest changes. tests/etcd/test_image.py has the restart."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import command
from ansible_collections.kubeadm.ha.plugins.modules import etcd_image
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import patch_module_args

CRICTL = "#!/bin/sh\necho 'registry.example.com: no such host' >&2\nexit 1\n"


@pytest.mark.parametrize(
    ("image", "code"), [("registry.example.com/etcd:v3.5.26", "ImagePull"), ("etcd:latest", "InvalidVariable")]
)
def test_image_is_refused_before_a_change(
    image: str, code: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "crictl").write_text(CRICTL)
    (tmp_path / "crictl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setattr(command, "LOCK", str(tmp_path / "lock"))
    monkeypatch.setattr(etcd_image, "restart", lambda *_arguments: pytest.fail("it changed the manifest"))
    with patch_module_args({"image": image}), pytest.raises(SystemExit):
        etcd_image.main()
    assert f"[{code}]" in json.loads(capsys.readouterr().out)["msg"]
