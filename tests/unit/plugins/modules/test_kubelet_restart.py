# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubelet and other clients restart if no API server answers, so that they have no old data."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node, stopped_pods
from ansible_collections.kubeadm.ha.plugins.modules import kubelet_restart
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import patch_module_args


@dataclass
class Node:
    """The programs of a node, whether an API server answers, and the commands."""

    running: tuple[str, ...] = ("kubelet", "kube-proxy")
    answers: bool = False
    code: int = 0
    done: list[str] = field(default_factory=list)


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch) -> Node:
    made = Node()

    def info(_server: str, _timeout: float) -> None:
        if not made.answers:
            raise RequestFailed("nobody")

    def run(_module: AnsibleModule, argv: list[str]) -> tuple[int, str, str]:
        made.done.append(" ".join(argv))
        return made.code, "", "no such unit"

    monkeypatch.setattr(own_node, "identity", lambda: "w1")
    monkeypatch.setattr(kube_api, "cluster_info", info)
    monkeypatch.setattr(stopped_pods, "pids", lambda name, **_flags: [1] if name in made.running else [])
    monkeypatch.setattr(stopped_pods, "end", lambda _host, names, _seconds: made.done.append(f"end {' '.join(names)}"))
    monkeypatch.setattr(AnsibleModule, "run_command", run)
    return made


def call(capsys: pytest.CaptureFixture[str], *, check_mode: bool = False) -> dict[str, Any]:
    arguments = {"endpoint": "192.0.2.10:6443", "_ansible_check_mode": check_mode}
    with patch_module_args(arguments), pytest.raises(SystemExit):
        kubelet_restart.main()
    return json.loads(capsys.readouterr().out)


def test_kubelet_restarts_before_the_other_programs_end(node: Node, capsys: pytest.CaptureFixture[str]) -> None:
    checked = call(capsys, check_mode=True)
    assert not node.done
    made = call(capsys)
    assert node.done == ["systemctl restart kubelet.service", "end kube-proxy coredns"]
    assert made["programs"] == checked["programs"] == ["kubelet", "kube-proxy"]
    assert made["changed"] and checked["changed"] and made["diff"] == checked["diff"]


@pytest.mark.parametrize(("answers", "running"), [(True, ("kubelet", "kube-proxy")), (False, ("kube-proxy",))])
def test_node_with_an_api_server_or_without_a_kubelet_does_not_change(
    node: Node, capsys: pytest.CaptureFixture[str], answers: bool, running: tuple[str, ...]
) -> None:
    node.answers, node.running = answers, running
    assert not call(capsys)["changed"]
    assert not node.done


def test_failed_restart_of_the_kubelet_is_an_error(node: Node, capsys: pytest.CaptureFixture[str]) -> None:
    node.code = 1
    said = call(capsys)
    assert said["failed"] and "w1: kubelet: found a failed restart (no such unit), expected" in said["msg"]
