# SPDX-License-Identifier: GPL-3.0-or-later
"""Real failures on a cluster are in the result, with their code and their cause."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

import pytest
from support import Run, eventually, host, playbook, wait_until_ready

pytestmark = pytest.mark.state("stacked")

CONTROL_PLANES = ("cp1", "cp2", "cp3")


@contextlib.contextmanager
def stopped(component: str, names: tuple[str, ...]) -> Iterator[None]:
    manifest, aside = f"/etc/kubernetes/manifests/{component}.yaml", f"/root/{component}.yaml"
    for name in names:
        host(name).check_output(f"mv {manifest} {aside}")
    try:
        eventually(lambda: all(host(name).run(f"pgrep -x {component}").rc for name in names), f"{component} has ended")
        yield
    finally:
        for name in names:
            host(name).check_output(f"mv {aside} {manifest}")
        eventually(lambda: not any(host(name).run(f"pgrep -x {component}").rc for name in names), f"{component} runs")
        wait_until_ready()


def codes(run: Run) -> set[str]:
    return {error["code"] for error in run.result["errors"]}


def test_preview_on_a_cluster_without_a_scheduler_is_refused_quickly() -> None:
    with stopped("kube-scheduler", CONTROL_PLANES):
        run = playbook("--check", "-e", "reboot_force=true", book="playbooks/reboot.yml")
    assert (run.result["status"], bool(codes(run)), "TaskFailed" in codes(run)) == ("refused", True, False), run.output
    assert run.result["seconds"] < 120
    assert "Nothing was changed." in run.output


def test_maintenance_without_a_member_is_refused_with_its_reason() -> None:
    with stopped("etcd", ("cp3",)):
        run = playbook("-e", "etcd_maintenance_force=true", book="playbooks/etcd_maintenance.yml")
    assert (run.result["status"], codes(run)) == ("refused", {"EtcdQuorum"}), run.output
    assert run.result["next"]["playbook"] == "recover"


def test_failed_hook_ends_a_reboot_with_one_error(tmp_path: Path) -> None:
    hook = tmp_path / "hook.yml"
    hook.write_text("- name: Ask the storage\n  ansible.builtin.shell: echo degraded >&2; exit 4\n")
    variables = f"reboot_force=true cluster_hook_before_drain={hook}"
    run = playbook("--limit", "w1", "-e", variables, book="playbooks/reboot.yml")
    assert run.result["status"] == "failed", run.output
    (error,) = run.result["errors"]
    assert (error["host"], error["code"], "degraded" in error["found"]) == ("w1", "OpenHook", True)
