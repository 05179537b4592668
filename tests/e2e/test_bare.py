# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan reports all problems of all hosts at once, before anything changes."""

from __future__ import annotations

import pytest
from support import host, playbook

pytestmark = pytest.mark.state("empty")


def test_plan_reports_all_problems_of_all_hosts_at_once(boot, keeps_lab: bool) -> None:
    if keeps_lab:
        pytest.skip("with --keep-lab, the hosts are not bare")
    boot()
    unit = "--quiet --collect --unit=port-in-use python3 -m http.server --bind 127.0.0.1"
    for name, port in (("cp1", 2379), ("w1", 10250)):
        host(name).check_output(f"systemd-run {unit} {port}")
    host("cp2").check_output("mkdir /var/lib/etcd/lost+found")
    route = host("w2").check_output("ip route show default")
    host("w2").check_output("ip route del default")
    try:
        refused = playbook(book="playbooks/plan.yml")
        ignored = playbook("-e", '{"cluster_kubeadm_ignore_preflight_errors": ["all"]}', book="playbooks/plan.yml")
    finally:
        for name in ("cp1", "w1"):
            host(name).check_output("systemctl stop port-in-use")
        host("cp2").check_output("rmdir /var/lib/etcd/lost+found")
        host("w2").check_output(f"ip route add {route}")
    assert refused.code != 0
    errors = refused.output.partition("Nothing was changed.\n")[2].partition("\n\n")[0].splitlines()
    starts = (
        "cp1: port 2379: found in use by python3, process ",
        "cp2: /var/lib/etcd: found lost+found, expected an empty folder, or none [DirAvailable--var-lib-etcd].",
        "w1: port 10250: found in use by python3, process ",
        "w2: default route: found none, ",
    )
    assert [line for line in errors if not line.startswith(tuple(f"  Error: {start}" for start in starts))] == []
    assert len(errors) == len(starts)
    for start in starts:
        assert f"  Warning: {start}" in ignored.output
    assert ignored.code == 0, ignored.output[-3000:]
