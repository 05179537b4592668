# SPDX-License-Identifier: GPL-3.0-or-later
"""A kubelet keeps its certificate until it has another one."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.modules import kubelet_certificate


@pytest.mark.parametrize(("replace_client", "at_restarts"), [(False, [True]), (True, [False, True])])
def test_old_certificate_stays_until_there_is_a_new_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, replace_client: bool, at_restarts: list[bool]
) -> None:
    """The kubelet renews an expired certificate itself. It requests a new one only if the old one is not there."""
    link, former = tmp_path / "current.pem", tmp_path / "former.pem"
    seen: list[bool] = []
    former.touch()
    link.symlink_to(former)
    monkeypatch.setattr(kubelet_certificate, "CLIENT", str(link))
    monkeypatch.setattr(constants, "BOOTSTRAP_CONF", str(tmp_path / "bootstrap.conf"))
    monkeypatch.setattr(kubelet_certificate, "bootstrap_kubeconfig", str)
    monkeypatch.setattr(kubelet_certificate.stopped_pods, "restart_kubelet", lambda *_: seen.append(link.exists()))
    monkeypatch.setattr(kubelet_certificate.guarded.wait, "until", lambda *_: False)
    params = {"token": "a.b", "replace_client": replace_client, "timeout_seconds": 0}
    module: Any = SimpleNamespace(params=params, run_command=None)
    with pytest.raises(Refusal) as refusal:
        kubelet_certificate.renew(module, None, [str(link)])
    assert [problem.code for problem in refusal.value.problems] == ["CertificateNotRenewed"]
    assert seen == at_restarts
    assert link.resolve() == former
    assert not (tmp_path / "bootstrap.conf").exists()


def test_missing_certificate_is_not_taken_for_the_new_one(tmp_path, monkeypatch):
    """In a CA rotation, a worker has none for a moment. It would get that of the former CA back."""
    link = tmp_path / "current.pem"
    for name in ("former", "new"):
        (tmp_path / name).touch()
    link.symlink_to(tmp_path / "former")
    lost = replace(expiry.LOST, path=str(link))

    def looks():
        yield [replace(lost, ends=lost.ends + timedelta(1))]
        yield [lost]
        link.symlink_to(tmp_path / "new")
        yield [replace(lost, ends=lost.ends + timedelta(2))]

    monkeypatch.setattr(expiry, "LOST", lost)
    monkeypatch.setattr(kubelet_certificate.certificates, "find", looks().__next__)
    monkeypatch.setattr(kubelet_certificate, "CLIENT", str(link))
    monkeypatch.setattr(constants, "BOOTSTRAP_CONF", str(tmp_path / "bootstrap.conf"))
    monkeypatch.setattr(kubelet_certificate, "bootstrap_kubeconfig", str)
    monkeypatch.setattr(kubelet_certificate.stopped_pods, "restart_kubelet", lambda *_: None)
    params = {"token": "a.b", "replace_client": True, "timeout_seconds": 30}
    kubelet_certificate.renew(SimpleNamespace(params=params, run_command=None), None, [str(link)])
    assert link.resolve().name == "new"
