# SPDX-License-Identifier: GPL-3.0-or-later
"""The role preflight on a virtual machine, whose kernel has its own swap, modules and boots."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from preflight_runs import INVENTORY, PLAYBOOK, Runs, preflight, run
from release import RELEASE
from support import ROOT, STATE, Run, ansible_environment, playbook
from testinfra.host import Host

pytestmark = pytest.mark.state("empty")

SETTINGS = ("net.bridge.bridge-nf-call-iptables", "net.bridge.bridge-nf-call-ip6tables", "net.ipv4.ip_forward")


def diffs(run: Run) -> str:
    """The part of the output with the tasks and their diffs."""
    return run.output[run.output.index("TASK [") : run.output.index("PLAY RECAP")]


def node_info() -> dict[str, Any]:
    """The result of the module node_info."""
    done = subprocess.run(
        ["ansible", "vm1", "-i", INVENTORY, "--one-line", "-m", "kubeadm.ha.node_info", "-a"]
        + [f"endpoint=10.0.2.15:6443 version={RELEASE.version} timeout_seconds=1"],
        cwd=ROOT,
        env=ansible_environment(),
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout[done.stdout.index("{") :])


def test_node_info_describes_the_machine(unprepared: Host) -> None:
    found = node_info()
    machine = found["machine"]
    assert machine["product_uuid"] == unprepared.check_output("cat /sys/class/dmi/id/product_uuid")
    assert machine["cgroups"]["version"] == 2
    assert {"cpu", "cpuset", "memory", "pids"} <= set(machine["cgroups"]["controllers"])
    assert unprepared.check_output("cat /proc/1/comm") == "systemd"
    assert not machine["container"]
    assert machine["kernel"] == unprepared.check_output("uname -r")
    assert machine["addresses"] == ["10.0.2.15"] == [found["address"]]
    assert machine["default_route"]
    assert machine["owners"]["22"].startswith("sshd, process ")
    assert "systemd-timesyncd" not in machine["services"]


def test_plan_reports_all_problems_of_the_machine(unprepared: Host) -> None:
    unprepared.check_output(
        "systemd-run --quiet --collect --unit=port-in-use python3 -m http.server --bind 127.0.0.1 10259"
    )
    unprepared.check_output("mkdir --parents /var/lib/etcd/lost+found")
    try:
        plan = run("playbooks/plan.yml")
    finally:
        unprepared.check_output("systemctl stop port-in-use && rmdir /var/lib/etcd/lost+found")
    assert plan.code != 0
    refused = re.findall(r"^  Error: vm1: (.*)$", plan.output, re.MULTILINE)
    assert [re.findall(r"\[([\w-]+)\]", line)[0] for line in refused] == [
        "DirAvailable--var-lib-etcd",
        "DiskSpace",
        "Mem",
        "Port-10259",
    ]
    assert "found in use by python3, process " in refused[-1]
    assert "  Warning: vm1: clock: found no service that synchronizes it" in plan.output


def test_plan_reports_a_wrong_clock(unprepared: Host, tmp_path: Path) -> None:
    """The plan compares clocks, so the inventory also contains this machine."""
    everything = yaml.safe_load((INVENTORY / "hosts.yml").read_text())
    everything["all"]["vars"] |= {
        "ansible_ssh_common_args": f"-F {STATE / 'vm' / 'ssh_config'}",
        "cluster_kubernetes_version": RELEASE.version,
        "cluster_control_plane_endpoint": "127.0.0.1:6443",  # an address that both hosts can check
    }
    here = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    everything["all"]["children"]["workers"] = {"hosts": {"controller": {**here, "cluster_node_address": "192.0.2.1"}}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(everything))
    unprepared.check_output("date --set='1 day'")
    try:
        plan = playbook(inventory=tmp_path, book="playbooks/plan.yml")
    finally:
        unprepared.check_output("date --set='1 day ago'")
    assert plan.code != 0
    assert re.search(r"vm1: clock: found 86\d{3} s ahead of the other hosts", plan.output), plan.output


def test_refuses_a_sysctl_file_that_would_override_the_settings_at_boot(unprepared: Host) -> None:
    path = "/etc/sysctl.d/zzz-hardening.conf"
    before = unprepared.file("/proc/swaps").content_string
    unprepared.check_output(f"echo 'net.ipv4.ip_forward = 0' > {path}")
    try:
        refused = run(str(PLAYBOOK))
    finally:
        unprepared.check_output(f"rm {path}")
    assert refused.code != 0
    assert f"sysctl net.ipv4.ip_forward: found 0 in {path}" in refused.output
    assert "[SysctlOverride]" in refused.output
    assert refused.changed == {"vm1": 0}
    assert unprepared.file("/proc/swaps").content_string == before


def test_machine_had_every_kind_of_swap(runs: Runs) -> None:
    found = {line.split()[0] for line in runs.swaps_before.splitlines()[1:]}
    assert found == {"/swap1", "/swap2", "/swap3", "/dev/zram0"}


def test_check_mode_changes_nothing_and_reports_the_same_changes_as_the_run(runs: Runs) -> None:
    assert runs.swaps_after_check == runs.swaps_before
    assert diffs(runs.checked) == diffs(runs.done)
    assert runs.done.changed == {"vm1": 1}
    units = [f"unit {name}" for name in ("swap1.swap", "swap2.swap", "swap3.swap", "zramswap.service")]
    for subject in ("swap /swap1", "/etc/fstab", *units, "kernel module br_netfilter", "sysctl net.ipv4.ip_forward"):
        assert subject in diffs(runs.checked)


def test_second_run_changes_nothing(runs: Runs) -> None:
    assert runs.again.changed == {"vm1": 0}


def test_swap_is_off(prepared: Host) -> None:
    assert len(prepared.file("/proc/swaps").content_string.splitlines()) == 1


@pytest.mark.parametrize("module", ["br_netfilter", "overlay"])
def test_module_is_loaded(prepared: Host, module: str) -> None:
    assert f"\n{module} " in "\n" + prepared.file("/proc/modules").content_string


@pytest.mark.parametrize("setting", SETTINGS)
def test_sysctl_is_active_despite_other_files(prepared: Host, setting: str) -> None:
    assert prepared.sysctl(setting) == 1


@pytest.mark.parametrize("tool", ["iptables", "ip6tables", "arptables", "ebtables"])
def test_tool_uses_the_legacy_variant(prepared: Host, tool: str) -> None:
    assert prepared.check_output(f"readlink /etc/alternatives/{tool}") == f"/usr/sbin/{tool}-legacy"


def test_no_unit_failed(prepared: Host) -> None:
    assert prepared.check_output("systemctl list-units --failed --plain --no-legend") == ""


def test_host_names_resolve(prepared: Host) -> None:
    assert prepared.check_output("getent hosts cp1").split()[0] == "192.0.2.11"


@pytest.mark.parametrize("prepared", ["after a reboot"], indirect=True)
def test_run_after_a_reboot_changes_nothing(prepared: Host) -> None:
    assert preflight("--check").changed == {"vm1": 0}
