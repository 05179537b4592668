# SPDX-License-Identifier: GPL-3.0-or-later
"""A virtual machine with settings that prevent Kubernetes, and runs of the role preflight that correct them."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
import testinfra
from preflight_runs import Runs, preflight
from support import STATE, lab

# Every kind of swap: from fstab, from units of an administrator and of a package, and from a zram service.
# Also wrong sysctls in the file that Debian reads last, and the wrong iptables variant.
WRONG_SETTINGS = r"""
set -eu
for number in 1 2 3; do
    fallocate -l 8M /swap$number
    chmod 600 /swap$number
    mkswap /swap$number
done
echo '/swap1 none swap sw 0 0' >> /etc/fstab
printf '[Swap]\nWhat=/swap2\n[Install]\nWantedBy=swap.target\n' > /etc/systemd/system/swap2.swap
printf '[Swap]\nWhat=/swap3\n[Install]\nWantedBy=swap.target\n' > /usr/lib/systemd/system/swap3.swap
service=/usr/lib/systemd/system/zramswap.service
zram='modprobe zram; echo 16M > /sys/block/zram0/disksize; mkswap /dev/zram0; swapon /dev/zram0'
printf "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -ec '$zram'\n" > $service
printf '[Install]\nWantedBy=multi-user.target\n' >> $service
systemctl daemon-reload
systemctl enable --quiet --now swap2.swap swap3.swap zramswap.service
swapon -a
printf 'net.ipv4.ip_forward = 0\nnet.bridge.bridge-nf-call-iptables=0\n' > /etc/sysctl.conf
ln -sf ../sysctl.conf /etc/sysctl.d/99-sysctl.conf
for tool in iptables ip6tables arptables ebtables; do
    update-alternatives --quiet --set $tool /usr/sbin/$tool-nft
done
"""


@pytest.fixture(scope="module")
def unprepared() -> Iterator[testinfra.host.Host]:
    """The machine after its boot, with the wrong settings."""
    try:
        lab("vm", "up")
        machine = testinfra.get_host("ssh://vm1", ssh_config=str(STATE / "vm" / "ssh_config"))
        machine.check_output(WRONG_SETTINGS)
        yield machine
    finally:
        lab("vm", "down")


@pytest.fixture(scope="module")
def runs(unprepared: testinfra.host.Host) -> Runs:
    """Run the role in check mode, then for real, and a second time."""
    before = unprepared.file("/proc/swaps").content_string
    checked = preflight("--check")
    between = unprepared.file("/proc/swaps").content_string
    return Runs(unprepared, before, checked, between, preflight(), preflight())


@pytest.fixture(scope="module", params=["now", "after a reboot"])
def prepared(request: pytest.FixtureRequest, runs: Runs) -> testinfra.host.Host:
    """The machine after the role, and after a reboot."""
    if request.param != "now":
        lab("vm", "reboot")
    return runs.machine
