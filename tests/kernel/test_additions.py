# SPDX-License-Identifier: GPL-3.0-or-later
"""Kernel settings and modules of the inventory, and the limits of inotify, on a machine with its own kernel."""

import json

import pytest
from preflight_runs import preflight
from support import lab

pytestmark = pytest.mark.state("empty")

INSTANCES, WATCHES = "fs.inotify.max_user_instances", "fs.inotify.max_user_watches"
# The kernel writes the first with an underscore, the second is an alias, and the third is built in.
MODULES = ["dm-crypt", "rtnl-link-vxlan", "unix"]
ADDED = ("-e", json.dumps({"cluster_sysctls": {"vm.max_map_count": 262144}, "cluster_kernel_modules": MODULES}))


def test_additions_outlast_a_reboot_and_leave_with_their_variables(unprepared):
    machine = unprepared

    def expect_settings():
        loaded = machine.file("/proc/modules").content_string.split()
        assert {"dm_crypt", "vxlan", "nf_conntrack", "br_netfilter"} <= set(loaded)
        wanted = {"vm.max_map_count": 262144, "net.ipv4.ip_forward": 1, INSTANCES: 8192, WATCHES: 2000000}
        assert {name: machine.sysctl(name) for name in wanted} == wanted

    machine.check_output(f"sysctl -w {WATCHES}=2000000")
    preflight(*ADDED)
    expect_settings()
    machine.check_output(f"echo {WATCHES}=2000000 > /etc/sysctl.d/50-own.conf")
    lab("vm", "reboot")
    expect_settings()
    assert preflight(*ADDED).changed == {"vm1": 0}

    preflight()
    assert not machine.run("grep -rE 'max_map_count|dm-crypt' /etc/sysctl.d /etc/modules-load.d").stdout
