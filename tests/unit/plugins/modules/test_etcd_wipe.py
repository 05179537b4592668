# SPDX-License-Identifier: GPL-3.0-or-later
"""An unused etcd member is stopped, and its data is kept. Members of a quorum stay."""

from __future__ import annotations

import itertools
import os
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node, stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore
from ansible_collections.kubeadm.ha.plugins.modules import control_plane_pods, etcd_wipe
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

CA = "sha256:0123456789ab" + 52 * "0"
# Larger than any process ID.
NO_PROCESS = 1 << 22
PODS = (stopped_pods.ETCD, *stopped_pods.CONTROL_PLANE)


class Killed(BaseException):
    """The module's process was killed."""


class Host:
    """A control plane. Its kubelet runs the pods that have a manifest.

    Attributes:
        agreeing: the voters that have a quorum.
        stubborn: programs that do not end.
    """

    def __init__(self, root: Path) -> None:
        self.root, self.data = root, root / "etcd"
        self.manifests, self.aside = root / "manifests", root / "aside"
        self.agreeing: tuple[str, ...] = ()
        self.stubborn: set[str] = set()
        self.manifests.mkdir()
        (self.data / "member").mkdir(parents=True)
        (self.data / "member" / "db").write_text("votes")
        for pod in PODS:
            (self.manifests / f"{pod}.yaml").write_text(
                pod_with("--name=cp2", f"--data-dir={self.data}") + f"# {pod}\n"
            )

    def pids(self, program: str, **_flags: str) -> list[int]:
        return [NO_PROCESS] if program in self.stubborn or (self.manifests / f"{program}.yaml").exists() else []

    def options(self, **more: Any) -> dict[str, Any]:
        said = {"cluster_id": "0123456789ab", "data_dir": str(self.data), "endpoints": [], "timeout_seconds": 0}
        return {**said, **more}

    def wipe(self, check_mode: bool = False) -> dict[str, Any]:
        etcd_wipe.check(self.options())
        return etcd_wipe.wipe(self.options(), check_mode)

    def files(self) -> dict[str, str]:
        """The content of all files by their path, without the copies of manifests for the next join."""
        found = (path for path in self.root.rglob("*") if path.is_file() and path.parent.name != "aside-until-join")
        return {str(path.relative_to(self.root)): path.read_text() for path in found}


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host(tmp_path)
    monkeypatch.setattr(constants, "MANIFESTS", str(made.manifests))
    monkeypatch.setattr(constants, "ETCD_MANIFEST", str(made.manifests / "etcd.yaml"))
    monkeypatch.setattr(own_node, "identity", lambda: "cp2")
    monkeypatch.setattr(stopped_pods, "FOLDER", str(made.aside))
    monkeypatch.setattr(stopped_pods, "pids", made.pids)
    monkeypatch.setattr(restore, "kubernetes_ca", lambda: CA)
    monkeypatch.setattr(restore, "client_context", lambda: None)
    monkeypatch.setattr(restore, "voters_that_agree", lambda *_look: made.agreeing)
    return made


def test_member_is_stopped_and_all_its_files_are_kept(host: Host) -> None:
    before = host.files()
    checked = host.wipe(check_mode=True)
    assert host.files() == before
    made = host.wipe()
    assert (checked["changed"], checked["diff"]) == (True, made["diff"])
    kept = Path(made["kept"])
    assert kept.parent == host.root
    assert {path.name for path in kept.iterdir()} == {"member", *(f"{pod}.yaml" for pod in PODS)}
    assert (kept / "member/db").read_text() == "votes"
    assert sorted(host.files().values()) == sorted(before.values())
    assert not list(host.data.iterdir()) and not list(host.manifests.iterdir()) and not host.aside.exists()
    assert host.wipe() == {"changed": False}


def test_data_on_its_own_file_system_is_kept_there(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    rename = os.rename

    def across(source: str, target: str) -> None:
        if not str(target).startswith(f"{host.data}/"):
            raise OSError(18, "Invalid cross-device link")
        rename(source, target)

    monkeypatch.setattr(os, "rename", across)
    kept = Path(host.wipe()["kept"])
    assert kept.parent == host.data and (kept / "member/db").exists()


def test_member_of_a_quorum_is_an_error(host: Host) -> None:
    before = host.files()
    host.agreeing = ("cp1", "cp2", "cp3")
    with pytest.raises(Refusal, match=r"cp2: etcd member: found cp2, .*\(cp1, cp2, cp3\).*\[EtcdMemberInUse\]"):
        host.wipe()
    assert host.files() == before
    host.agreeing = ("cp1", "cp3")
    assert host.wipe()["changed"]


def test_other_confirmed_cluster_is_an_error(host: Host) -> None:
    before = host.files()
    with pytest.raises(Refusal, match=r"found ba9876543210, expected 0123456789ab .Confirmation."):
        etcd_wipe.check(host.options(cluster_id="ba9876543210"))
    assert host.files() == before


def test_data_stays_if_etcd_does_not_stop(host: Host) -> None:
    host.stubborn = {"etcd"}
    with pytest.raises(Refusal, match=r"cp2: static pods: found etcd running after 0 s"):
        host.wipe()
    assert (host.data / "member/db").exists()


CHANGES: list[tuple[Any, str]] = [(os, "replace"), (os, "rename"), (os, "unlink"), (os, "makedirs"), (shutil, "copy2")]


def kill_before_change(monkeypatch: pytest.MonkeyPatch, at: int) -> None:
    """Kill the process before its change with this number."""
    counter = itertools.count()

    def before(change: Callable[..., Any]) -> Callable[..., Any]:
        def changed(*arguments: Any, **options: Any) -> Any:
            if next(counter) >= at:
                raise Killed
            return change(*arguments, **options)

        return changed

    for place, name in CHANGES:
        monkeypatch.setattr(place, name, before(getattr(place, name)))


def test_next_run_finishes_a_killed_one(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    whole = host.root
    for at in range(100):
        host.root = whole / str(at)
        shutil.copytree(whole / "etcd", host.root / "etcd")
        shutil.copytree(whole / "manifests", host.root / "manifests")
        host.data, host.manifests, host.aside = (host.root / name for name in ("etcd", "manifests", "aside"))
        for path in host.manifests.iterdir():
            path.write_text(path.read_text().replace(f"{whole}/etcd", str(host.data)))
        before = host.files()
        with monkeypatch.context() as patched:
            patched.setattr(constants, "MANIFESTS", str(host.manifests))
            patched.setattr(constants, "ETCD_MANIFEST", str(host.manifests / "etcd.yaml"))
            patched.setattr(stopped_pods, "FOLDER", str(host.aside))
            try:
                with monkeypatch.context() as strike:
                    kill_before_change(strike, at)
                    host.wipe()
            except Killed:
                host.wipe()
            else:
                assert at > 10
                return
            assert sorted(host.files().values()) == sorted(before.values())
            assert not list(host.data.iterdir()) and not list(host.manifests.iterdir()) and not host.aside.exists()
    raise AssertionError("it never ends")


def test_stopped_pods_start_again_with_the_same_manifest(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    before = host.files()
    assert control_plane_pods.stop("cp2", 0, True) == list(stopped_pods.CONTROL_PLANE)
    assert control_plane_pods.stop("cp2", 0, False) == list(stopped_pods.CONTROL_PLANE)
    assert [path.name for path in host.manifests.iterdir()] == ["etcd.yaml"]
    assert control_plane_pods.stop("cp2", 0, False) == []

    class Api:
        def get(self, path: str) -> dict[str, Any]:
            assert path == "/readyz" and host.pids("kube-apiserver") and not host.pids("kube-scheduler")
            return {"text": "ok"}

    monkeypatch.setattr(control_plane_pods.kube_api, "local_admin", lambda _timeout: Api())
    assert control_plane_pods.start("cp2", 0, True) == list(stopped_pods.CONTROL_PLANE)
    assert control_plane_pods.start("cp2", 0, False) == list(stopped_pods.CONTROL_PLANE)
    assert host.files() == before
    assert control_plane_pods.start("cp2", 0, False) == []
