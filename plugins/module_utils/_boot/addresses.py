# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the addresses that the boot does not bring back.

Hosts have many ways to get an address. So one counts as lost only if nothing speaks for its return.
"""

from __future__ import annotations

import contextlib
import glob
import json
import os
import re
import time
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from .._common.files import read_text
from .._common.names import find_address
from .._common.problems import Problem
from .._system import commands, netlink
from . import units
from .loss import Loss

_SETTINGS = ("/etc/*[Nn]etwork*", "/etc/netplan", "/etc/systemd/network", "/etc/sysconfig/network*", "/etc/dhcpcd.conf")
# An endless lease of DHCP looks like a static address.
_LEASES = ("/var/lib/dhcp", "/var/lib/dhclient", "/var/lib/NetworkManager/*.lease", "/run/systemd/netif/leases")
_SCRIPTS = ("/etc/rc.local", "/etc/systemd/system/*.service", "/etc/cloud/cloud.cfg.d", "/etc/keepalived")
_GENERATED_AT_BOOT = ("/run/systemd/network", "/run/netplan", "/proc/cmdline")
_HOOKS_OF_PACKAGES = re.compile(r"^/etc/network/?$|/if-[a-z-]+\.d|dispatcher|/conf\.d")
_SLACK_SECONDS = 5  # the times are from different clocks
_KINDS_OF_VPNS = ("tun", "wireguard")  # their programs set the address


@dataclass(frozen=True)
class Evidence:
    """What speaks for the return of addresses.

    Attributes:
        named: the addresses in settings of the network, in leases and in scripts.
        added_at: by address, when its interface got it, in seconds since the start of the kernel.
        settings_changed_at: when the settings of the network were last changed, in the same seconds.
    """

    named: frozenset[str]
    added_at: Mapping[str, float]
    settings_changed_at: float


def losses(run: commands.Runner, boot: units.LastBoot, wanted: Iterable[str]) -> Iterator[Loss]:
    """Judge those of the wanted addresses that this host has."""
    addresses = {str(find_address(address)) for address in wanted}
    interfaces = json.loads(commands.output_of(run, "ip", "-details", "-json", "address"))
    evidence = Evidence(_named(), netlink.address_times(), _last_change())
    for interface in interfaces:
        for address in interface.get("addr_info", ()):
            if address.get("local") in addresses and not returns(interface, address, evidence, boot):
                found = f"an address on {interface['ifname']} that is neither from DHCP nor in the network's settings"
                action = "The node would be without it after the reboot. Add it to these settings."
                yield Loss(Problem("", address["local"], found, "one that returns", action, "AddressAtBoot"))


def returns(interface: Mapping[str, Any], address: Mapping[str, Any], evidence: Evidence, boot: units.LastBoot) -> bool:
    """Judge one address in the form of ``ip -details -json address``."""
    if address.get("dynamic") or address["local"] in evidence.named or interface.get("link_type") == "loopback":
        return True
    if interface.get("linkinfo", {}).get("info_kind") in _KINDS_OF_VPNS:
        return True
    # Whatever has set it at the last boot does so again, also from outside a container, if nothing has changed.
    added_at = evidence.added_at.get(address["local"], 0)
    return max(added_at, evidence.settings_changed_at) <= boot.ended + _SLACK_SECONDS


def named_in(text: str) -> set[str]:
    """Return the addresses outside of comments, as the kernel writes them."""
    text = re.sub(r"(?m)^\s*[#;].*", "", text)
    words = re.findall(r"\d+\.\d+\.\d+\.\d+|[0-9a-fA-F]*:[0-9a-fA-F:]+", text)
    return {str(address) for address in map(find_address, words) if address}


def _named() -> frozenset[str]:
    named: set[str] = set()
    for path in _paths((*_SETTINGS, *_LEASES, *_SCRIPTS, *_GENERATED_AT_BOOT)):
        with contextlib.suppress(OSError, UnicodeError):
            text = (read_text(path) or "") if os.path.isfile(path) else ""
            if path.endswith(".service"):  # many units name the address only to use it
                text = "\n".join(re.findall(r"(?m)^Exec.*\bip\b.* a(?:dd|ddr|ddress)? .*", text))
            named |= named_in(text)
    return frozenset(named)


def _last_change() -> float:
    kernel_started_at = time.time() - time.monotonic()
    settings = (path for path in _paths(_SETTINGS) if not _HOOKS_OF_PACKAGES.search(path))
    return max((os.lstat(path).st_mtime for path in settings), default=0) - kernel_started_at


def _paths(patterns: Iterable[str]) -> list[str]:
    """Return these files and folders, and all that is in them."""
    return [
        path
        for pattern in patterns
        for below in ("", "/**")
        for path in glob.glob(pattern + below, recursive=True)
        if os.path.lexists(path)
    ]
