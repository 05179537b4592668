# SPDX-License-Identifier: GPL-3.0-or-later
"""New workers, new control planes and changed settings on a running cluster, first in check mode."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

import pytest
from release import RELEASE, variables
from support import CONTROL_PLANES, HOSTS, NODES, api, eventually, extended, lab, node_is_ready, playbook, succeed

pytestmark = pytest.mark.state("stacked")

# One worker of each Debian release. containerd 2 does not support kubelets before 1.26.
NEW = ("w7", "trixie1", *(["forky1"] if RELEASE.minor >= 26 else []))
SETTINGS = (
    "--extra-vars={load_balancer_idle_timeout: 2h}",
    "--extra-vars={cluster_containerd_cri_settings: {restrict_oom_score_adj: true, max_concurrent_downloads: 7}}",
)


@contextlib.contextmanager
def disconnected(*others: str) -> Iterator[None]:
    """Disconnect hosts from the Ansible controller, but not from each other."""
    try:
        for name in others:
            lab("cut", name, "--from", "controller")
        yield
    finally:
        for name in others:
            lab("heal", name, "--from", "controller")


@pytest.mark.parametrize("new", NEW)
def test_new_worker_joins_with_limit_and_contacts_only_one_control_plane(tmp_path: Path, new: str) -> None:
    lab("up", new)
    inventory = extended(tmp_path, workers=[new, *(f"elsewhere{number}" for number in range(20))])
    if new == "forky1":  # the collection refuses Debian testing, which has no version number
        ignored = [*variables()["cluster_kubeadm_ignore_preflight_errors"], "OperatingSystem"]
        (inventory / "host_vars").mkdir()
        (inventory / "host_vars" / new).write_text(f"cluster_kubeadm_ignore_preflight_errors: {ignored}")
    with disconnected(*(name for name in HOSTS if name != "cp1")):
        checked = succeed(playbook("--limit", new, "--check", "--diff", inventory=inventory))
        run = succeed(playbook("--limit", new, "--diff", inventory=inventory))
    assert set(run.changed) == {new}
    assert run.changed[new] > 0
    assert (checked.changes, checked.subjects) == (run.changes, run.subjects)
    assert run.contacted == {new, "cp1"}
    eventually(lambda: node_is_ready(new), f"{new} is Ready")
    again = succeed(playbook("--limit", new, inventory=inventory))
    assert again.changed == {new: 0}
    nodes = {node["metadata"]["name"] for node in api().get("/api/v1/nodes")["items"]}
    assert new in nodes


def test_new_workers_leave(tmp_path: Path) -> None:
    inventory = extended(tmp_path, workers=[*NEW])
    for name in NEW:
        succeed(playbook("-e", f"remove_node_name={name}", inventory=inventory, book="playbooks/remove_node.yml"))
    assert {node["metadata"]["name"] for node in api().get("/api/v1/nodes")["items"]} == set(NODES)
    lab("power-off", *NEW)


def test_two_more_control_planes_join_in_parallel_and_leave(tmp_path: Path) -> None:
    """etcd adds only one member at a time, so each control plane has to wait for the others."""
    more = ["w8", "w9"]
    lab("up", *more)
    inventory = extended(tmp_path, control_plane=more)
    succeed(playbook(inventory=inventory))
    assert set(succeed(playbook(inventory=inventory)).changed.values()) == {0}
    pods = api().get("/api/v1/namespaces/kube-system/pods?labelSelector=component=etcd")["items"]
    assert {pod["spec"]["nodeName"] for pod in pods} == {*CONTROL_PLANES, *more}
    for name in more:
        succeed(playbook("-e", f"remove_node_name={name}", inventory=inventory, book="playbooks/remove_node.yml"))


def test_changed_settings_reach_a_running_cluster_as_check_mode_reports() -> None:
    checked = succeed(playbook("--check", "--diff", *SETTINGS))
    run = succeed(playbook("--diff", *SETTINGS))
    assert (checked.changes, checked.subjects) == (run.changes, run.subjects)
    assert {name for name, subject in run.subjects if subject == "/etc/haproxy/haproxy.cfg"} == {"lb1", "lb2"}
    assert {name for name, subject in run.subjects if subject == "/etc/containerd/config.toml"} == set(NODES)
    assert set(succeed(playbook(*SETTINGS)).changed.values()) == {0}
