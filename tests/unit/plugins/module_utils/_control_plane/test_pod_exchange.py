# SPDX-License-Identifier: GPL-3.0-or-later
"""The exchange of the control plane pods waits neither for watches nor for the kubelet's next turn."""

import shutil
import signal
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import pod_exchange, pod_restart
from ansible_collections.kubeadm.ha.plugins.module_utils._node import stopped_pods
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod

# After SIGTERM, it closes its listener, finishes a request, and then waits for its watches.
SERVER = """
import signal, socket, time
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
with socket.create_server(("127.0.0.1", 0)) as listener:
    print(listener.getsockname()[1], flush=True)
    signal.sigwait([signal.SIGTERM])
time.sleep(0.5)
print("answered", flush=True)
time.sleep(60)
"""
RESTART = ["systemctl", "restart", "kubelet.service"]


@pytest.fixture
def server(monkeypatch, tmp_path):
    with subprocess.Popen([sys.executable, "-c", SERVER], stdout=subprocess.PIPE, text=True) as process:
        port = process.stdout.readline().strip()
        (tmp_path / "kube-apiserver.yaml").write_text(pod(f"--secure-port={port}"))
        monkeypatch.setattr(constants, "MANIFESTS", str(tmp_path))
        monkeypatch.setattr(pod_restart, "_pids", lambda _pod: [process.pid] if process.poll() is None else [])
        monkeypatch.setattr(pod_restart, "_api_server_stops_in_order", lambda: False)
        monkeypatch.setattr(pod_restart, "_REQUEST_SECONDS", 2.0)
        monkeypatch.setattr(pod_restart, "_GRACE_SECONDS", 2.0)
        yield process
        process.kill()


def test_former_server_is_killed_after_its_requests(server):
    with pod_restart.without_wait_for_watches():
        server.terminate()
    assert server.wait(10) == -signal.SIGKILL
    assert server.stdout.read() == "answered\n"


def test_server_keeps_running_if_the_kubelet_does_not_stop_it(server):
    with pod_restart.without_wait_for_watches():
        pass
    assert server.poll() is None


def test_server_that_stops_in_order_gets_its_time(server, monkeypatch):
    monkeypatch.setattr(pod_restart, "_api_server_stops_in_order", lambda: True)
    with pod_restart.without_wait_for_watches():
        server.terminate()
    assert server.stdout.readline() == "answered\n"
    assert server.poll() is None


def recorded_in(commands):
    def run(command):
        commands.append(command)
        return 0, "", ""

    return run


@pytest.mark.parametrize(("is_replaced", "expected"), [(False, [RESTART]), (True, [])])
def test_no_new_kubelet_starts_only_to_spare_a_wait(monkeypatch, tmp_path, is_replaced, expected):
    program, commands = Path(shutil.copy(shutil.which("sleep"), tmp_path)), []
    with subprocess.Popen([program, "60"]) as kubelet:
        monkeypatch.setattr(stopped_pods, "pids", lambda _program: [kubelet.pid])
        if is_replaced:
            program.unlink()
        stopped_pods.hasten_kubelet("cp1", recorded_in(commands))
        kubelet.kill()
    assert commands == expected


@pytest.mark.parametrize(("is_prompt", "expected"), [(True, []), (False, [RESTART])])
def test_kubelet_restarts_once_if_the_mirror_pods_are_late(monkeypatch, tmp_path, is_prompt, expected):
    commands, after_restart = [], iter([False, False, True])
    (tmp_path / "kube-scheduler.yaml").write_text(pod(image="scheduler:v1.33.4"))
    monkeypatch.setattr(constants, "MANIFESTS", str(tmp_path))
    rendered = {"kube-scheduler": pod(image="scheduler:v1.34.3")}
    monkeypatch.setattr(pod_exchange.manifest_rewrite, "rendered", lambda *_: rendered)
    monkeypatch.setattr(pod_exchange, "_certificates_of_the_pods", dict)
    monkeypatch.setattr(pod_exchange.signing, "renew", lambda *_: None)
    monkeypatch.setattr(pod_exchange, "_MIRROR_SECONDS", 0.0)
    monkeypatch.setattr(pod_exchange, "_api_shows", lambda *_: next(after_restart) if commands else is_prompt)
    monkeypatch.setattr(pod_restart, "has_restarted", lambda *_: True)
    monkeypatch.setattr(stopped_pods, "pids", lambda _program: [])
    pod_exchange.exchange(SimpleNamespace(), "cp1", "", "", recorded_in(commands))
    assert commands == expected
