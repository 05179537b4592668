# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports and errors quote logs without their secrets."""

from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import host, logs
from ansible_collections.kubeadm.ha.plugins.module_utils._node import pod_logs
from ansible_collections.kubeadm.ha.plugins.module_utils._system import systemd

pytestmark = pytest.mark.parametrize(
    "line",
    [
        "Error: refused --oidc-client-secret=plum7731",
        "Error: refused abcdef.plum7731plum7731",
        "Error: refused &Container{Env:[]EnvVar{EnvVar{Name:DSN,Value:plum7731,ValueFrom:nil,}}}",
    ],
)


def is_quoted_safely(text):
    return "refused" in text and "plum7731" not in text


@pytest.mark.parametrize("quote", [pod_logs.last_message, logs.of_static_pod])
def test_log_of_a_static_pod(tmp_path, line, quote):
    folder = tmp_path / "kube-system_etcd-cp1_0/etcd"
    folder.mkdir(parents=True)
    (folder / "0.log").write_text(f"2026-01-02T03:04:05Z stderr F {line}\n")
    assert is_quoted_safely(quote("etcd", str(tmp_path)))


def test_journal_in_the_health_report(monkeypatch, line):
    monkeypatch.setattr(host.commands, "output", lambda program, *_: line if program == "journalctl" else "")
    assert is_quoted_safely(str(host._service("kubelet", "no answer")))


def test_journal_of_a_service_that_does_not_start(line):
    module = SimpleNamespace(run_command=lambda _argv: (0, line, ""))
    assert is_quoted_safely(systemd.Service.journal(SimpleNamespace(module=module, name="kubelet")))
