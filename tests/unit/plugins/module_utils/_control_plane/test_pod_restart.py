# SPDX-License-Identifier: GPL-3.0-or-later
"""A static pod is outdated if a file that it reads is newer than its process."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, wait
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import pod_restart
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers, stopped_pods
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

# Not the name of a real program, because this machine may run a lab.
POD = "kube-of-this-test"


def test_pod_is_outdated_if_it_does_not_run_or_a_file_is_newer(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    certificate = tmp_path / "server.crt"
    certificate.touch()
    earlier = time.time() - 1  # start times of processes have a resolution of 10 ms
    os.utime(certificate, (earlier, earlier))
    for pod in (POD, "theirs"):
        (tmp_path / f"{pod}.yaml").write_text(pod_with(f"--tls-cert-file={certificate}"))
    monkeypatch.setattr(constants, "MANIFESTS", str(tmp_path))
    monkeypatch.setattr(pod_restart, "_KNOWN", (POD,))
    monkeypatch.setattr(pod_restart, "_FILES", re.compile(rf"{tmp_path}/[\w.]+\.crt"))
    assert pod_restart.outdated() == [POD]
    argv = [POD, "-c", "import time; time.sleep(60)"]
    with subprocess.Popen(argv, executable=sys.executable) as process:
        try:
            assert wait.until(lambda: stopped_pods.runs(POD), 30.0)
            assert pod_restart.outdated() == []
            later = time.time() + 1
            os.utime(certificate, (later, later))
            assert pod_restart.outdated() == [POD]
        finally:
            process.kill()


@pytest.mark.parametrize("pod", constants.CONTROL_PLANE_PODS)
@pytest.mark.parametrize("ready", [True, False])
def test_holds_the_lock_during_a_restart_while_the_host_serves(
    monkeypatch: pytest.MonkeyPatch, pod: str, ready: bool
) -> None:
    steps = []

    @contextlib.contextmanager
    def locked(_lock, _patience, **_options) -> Iterator[None]:
        steps.append("lock")
        yield
        steps.append("unlock")

    monkeypatch.setattr(pod_restart.guarded.Lock, "kept", locked)
    monkeypatch.setattr(api_servers, "own_etcd", lambda: pod_restart.EtcdCluster([], None))
    monkeypatch.setattr(api_servers, "restart_problems", lambda _api, _patience: [])
    monkeypatch.setattr(pod_restart.kube_api, "local_is_ready", lambda: ready)
    monkeypatch.setattr(api_servers, "answering_api", lambda: None)
    monkeypatch.setattr(pod_restart, "_restart", lambda name, *_others: steps.append(name))
    pod_restart.restart(pod, "cp1", lambda _command: None, 1.0)
    # Without an API server that is ready, etcd may have no quorum, and so no lock.
    assert steps == (["lock", pod, "unlock"] if ready else [pod])


@pytest.mark.parametrize("runs", [True, False])
def test_api_server_stops_before_etcd_and_is_ready_after_it(monkeypatch: pytest.MonkeyPatch, runs: bool) -> None:
    steps = []
    monkeypatch.setattr(stopped_pods, "pids", lambda _pod, **_flags: [1] if runs else [])
    # On an etcd host without an API server, a load balancer can answer.
    monkeypatch.setattr(pod_restart.kube_api, "local_is_ready", lambda: True)
    monkeypatch.setattr(api_servers, "answering_api", lambda: steps.append("connect"))
    monkeypatch.setattr(api_servers, "restart_problems", lambda _api, _patience: [])
    monkeypatch.setattr(pod_restart, "_end", lambda pod, pids: steps.append(f"end {len(pids)} {pod}"))
    monkeypatch.setattr(pod_restart, "_wait_until_started", lambda pod, *_others: steps.append(f"wait for {pod}"))
    monkeypatch.setattr(pod_restart, "_restart", lambda pod, *_others: steps.append(f"restart {pod}"))
    members = [Member("1", "cp1", (), (), False, healthy=True)]
    granted = {"ID": "1", "TTL": "60", "succeeded": True}
    cluster = SimpleNamespace(members=lambda: members, wait=lambda _problem: None, ask=lambda *_: granted)
    cluster.examined = cluster.members
    cluster.spare_election = lambda member: steps.append(f"hand over from {member.name}")
    monkeypatch.setattr(pod_restart, "own_member", lambda *_: ("cp1", cluster))
    pod_restart.restart("etcd", "cp1", lambda _command: None, 1.0)
    assert steps.pop(0) == "hand over from cp1"
    if runs:
        assert steps == ["connect", "end 1 kube-apiserver", "restart etcd", "wait for kube-apiserver"]
    else:
        assert steps == ["end 0 kube-apiserver", "restart etcd"]


def test_end_of_a_pod_is_noted_only_if_it_had_a_process(monkeypatch, tmp_path):
    monkeypatch.setattr(pod_restart.static_pods, "_ENDED", f"{tmp_path}/")
    pod = f"{POD}-that-ends"
    pod_restart._end(pod, [])
    assert pod_restart.static_pods.ended_seconds(pod) is None
    with subprocess.Popen([pod, "60"], executable="sleep") as process:
        pod_restart._end(pod, [process.pid])
    assert process.returncode < 0
    assert -1 < pod_restart.static_pods.ended_seconds(pod) < 60
