# SPDX-License-Identifier: GPL-3.0-or-later
"""The module etcd_image with real etcd. A process stands for the container, and a script for crictl."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from conftest import LocalEtcd, Member

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import command
from ansible_collections.kubeadm.ha.plugins.module_utils._node import stopped_pods
from ansible_collections.kubeadm.ha.plugins.modules import etcd_image
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import patch_module_args

OLD, BROKEN = "registry.k8s.io/etcd:3.5.24-0", "quay.io/coreos/etcd:v3.5.99"
MANIFEST = """\
spec:
  containers:
  - command:
    - etcd
    - --name={name}
    - --listen-client-urls={url}
    image: {image}
    imagePullPolicy: IfNotPresent
"""
CRICTL = """\
#!/bin/sh
case $1 in --*) shift ;; esac
case $1 in
inspecti) grep --quiet "^$2$" {images} ;;
pull) echo "$2" >> {images} ;;
esac
"""

Run = Callable[..., dict[str, Any]]


@pytest.fixture
def member(local_etcd: LocalEtcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Member:
    """The first of three members, with a manifest whose changes restart it."""
    local_etcd.begin(3)
    own = local_etcd.processes["m0"]
    manifest, images = tmp_path / "etcd.yaml", tmp_path / "images"
    manifest.write_text(MANIFEST.format(name=own.name, url=own.client_url, image=OLD))
    images.touch()
    (tmp_path / "crictl").write_text(CRICTL.format(images=images))
    (tmp_path / "crictl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")

    def write(path: str, content: bytes, _mode: int) -> None:
        Path(path).write_bytes(content)
        own.kill()
        if BROKEN.encode() not in content:
            own.start()

    monkeypatch.setattr(etcd_image, "write_atomic", write)
    # The processes of a lab on this machine must continue.
    monkeypatch.setattr(
        stopped_pods, "pids", lambda program, **_flags: [own.pid] if program == "etcd" and own.pid else []
    )
    monkeypatch.setattr(stopped_pods, "restart_kubelet", lambda _host, _run: None)
    monkeypatch.setattr(etcd_image, "ETCD_MANIFEST", str(manifest))
    monkeypatch.setattr(constants, "ETCD_MANIFEST", str(manifest))
    monkeypatch.setattr(etcd, "local_context", lambda: local_etcd.context)
    monkeypatch.setattr(command, "LOCK", str(tmp_path / "lock"))
    return own


@pytest.fixture
def run(member: Member, capsys: pytest.CaptureFixture[str]) -> Run:
    def module(**options: Any) -> dict[str, Any]:
        capsys.readouterr()
        with patch_module_args(options), pytest.raises(SystemExit):
            etcd_image.main()
        return json.loads(capsys.readouterr().out)

    return module


def image(local_etcd: LocalEtcd) -> str:
    """An image with the version of the local etcd."""
    return f"quay.io/coreos/etcd:v{local_etcd.cluster().members()[0].version}"


def manifest() -> str:
    return Path(constants.ETCD_MANIFEST).read_text()


def test_member_restarts_once_with_the_image(local_etcd: LocalEtcd, run: Run) -> None:
    wanted = image(local_etcd)
    assert run(image=wanted, restart=False)["changed"]
    assert OLD in manifest()
    checked = run(image=wanted, _ansible_check_mode=True)
    assert (checked["changed"], checked["before"]) == (True, OLD)
    assert OLD in manifest()
    done = run(image=wanted)
    assert (done["changed"], done["before"]) == (True, OLD)
    assert f"    image: {wanted}\n    imagePullPolicy" in manifest()
    assert local_etcd.is_healthy()
    assert not run(image=wanted)["changed"]


def test_old_manifest_returns_if_the_member_does_not_start(local_etcd: LocalEtcd, run: Run) -> None:
    before = manifest()
    failed = run(image=BROKEN, timeout_seconds=3)
    assert "[EtcdMemberUnhealthy]" in failed["msg"]
    assert manifest() == before
    local_etcd.wait_until(lambda: local_etcd.is_healthy(["m0", "m1", "m2"]))


def test_member_keeps_running_without_the_quorum_of_the_others(local_etcd: LocalEtcd, run: Run) -> None:
    wanted = image(local_etcd)
    local_etcd.processes["m1"].kill()
    local_etcd.wait_until(local_etcd.accepts_writes)  # the killed member may have been the leader
    assert "[EtcdQuorum]" in run(image=wanted, timeout_seconds=3)["msg"]
    assert OLD in manifest()
