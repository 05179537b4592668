# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change the text of Linux's configuration files. The module ``node_settings`` reads and writes the files."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from . import systemd

HEADER = "# Written by kubeadm.ha.\n"
# Its name comes after 99-sysctl.conf, which is a link to /etc/sysctl.conf in some distributions.
SYSCTL_CONF = "/etc/sysctl.d/99-zz-kubeadm-ha.conf"
NETWORK_MANAGER_CONF = "/etc/NetworkManager/conf.d/99-kubeadm-ha.conf"
HOSTS_BEGIN = "# BEGIN kubeadm.ha\n"
HOSTS_END = "# END kubeadm.ha\n"

# The folders of sysctl.d(5). If several folders have a file with the same name, only the first one is read.
SYSCTL_FOLDERS = ("/etc/sysctl.d", "/run/sysctl.d", "/usr/local/lib/sysctl.d", "/usr/lib/sysctl.d", "/lib/sysctl.d")


def active_swaps(proc_swaps: str) -> list[str]:
    """The devices and files in use as swap, from /proc/swaps (proc(5)): a header, then one per line.

    Spaces in a name are octal escapes.
    """
    names = [line.split()[0] for line in proc_swaps.splitlines()[1:] if line.strip()]
    return [re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), name) for name in names]


def without_swap(fstab: str) -> str:
    """The text of fstab(5) with its swap entries as comments. Other lines do not change."""
    return "".join(f"# {line}" if _is_swap(line) else line for line in fstab.splitlines(keepends=True))


def _is_swap(line: str) -> bool:
    fields = line.split()
    return len(fields) >= 3 and not fields[0].startswith("#") and fields[2] == "swap"


@dataclass(frozen=True)
class Unit:
    """A systemd unit that activates swap at boot.

    Attributes:
        name: its full name.
        state: the state of its file, such as enabled or generated, or empty.
        path: the path of its file, or empty.
    """

    name: str
    state: str
    path: str

    @property
    def remedy(self) -> str | None:
        """The command that prevents its start at boot: mask or disable. None if it does not start.

        A unit of the administrator cannot be masked, because the mask would replace its file.
        """
        if not self.path or self.state.startswith("masked"):
            return None
        if not self.path.startswith("/etc/systemd/system/"):
            return "mask"
        return "disable" if self.state.startswith("enabled") else None


def units(shown: str) -> list[Unit]:
    """The units in the output of ``systemctl show --property=Id,LoadState,UnitFileState,FragmentPath``."""
    found = {
        unit["Id"]: Unit(unit["Id"], unit.get("UnitFileState", ""), unit.get("FragmentPath", ""))
        for unit in systemd.properties(shown)
        if unit.get("Id") and unit.get("LoadState") not in ("masked", "not-found")
    }
    return [found[name] for name in sorted(found)]


def sysctl_conf(values: Mapping[str, object]) -> str:
    """A file for sysctl.d(5)."""
    return HEADER + "".join(f"{name} = {value}\n" for name, value in sorted(values.items()))


def sysctl_path(name: str) -> str:
    """The path of a sysctl. If its first separator is a dot, dots and slashes are swapped (sysctl.d(5))."""
    first = next((character for character in name if character in "./"), "/")
    return "/proc/sys/" + (name if first == "/" else name.translate(str.maketrans("./", "/.")))


def same_value(one: object, other: object) -> bool:
    """Whether two values are equal except for white space. The kernel separates numbers with tabs."""
    return str(one).split() == str(other).split()


def sysctl_order(paths: Iterable[str]) -> list[str]:
    """The files in ``SYSCTL_FOLDERS`` in the order of systemd-sysctl: by name, without the folder."""
    chosen: dict[str, str] = {}
    for path in sorted(paths, key=lambda path: SYSCTL_FOLDERS.index(os.path.dirname(path))):
        chosen.setdefault(os.path.basename(path), path)
    return [chosen[name] for name in sorted(chosen)]


def sysctl_settings(text: str) -> dict[str, str]:
    """The settings in a file for sysctl.d(5), by path in /proc/sys. Names override patterns, which are ignored."""
    found = {}
    for line in text.splitlines():
        name, equals, value = line.strip().partition("=")
        name = name.strip().lstrip("-")
        if equals and name[:1] not in ("#", ";") and not set(name) & set("*?["):
            found[sysctl_path(name)] = value.strip()
    return found


def undone_sysctls(wanted: Mapping[str, object], later: Mapping[str, str]) -> list[tuple[str, str, str]]:
    """Settings that other files override at boot.

    Args:
        wanted: values by name.
        later: the texts of the files that are read later, by path and in their order.

    Returns:
        For each setting: its name, the value at boot, and the file that sets it.
    """
    last: dict[str, tuple[str, str]] = {}
    for path, text in later.items():
        last.update((setting, (value, path)) for setting, value in sysctl_settings(text).items())
    return [
        (name, *last[sysctl_path(name)])
        for name, value in sorted(wanted.items())
        if sysctl_path(name) in last and not same_value(last[sysctl_path(name)][0], value)
    ]


def advertised_interfaces(routes: str) -> list[str]:
    """The interfaces whose default route the kernel has from a router advertisement, from /proc/net/ipv6_route."""
    rows = [line.split() for line in routes.splitlines()]
    from_advertisement = 0x40000  # RTF_ADDRCONF
    return sorted({row[9] for row in rows if len(row) > 9 and row[1] == "00" and int(row[8], 16) & from_advertisement})


def accept_ra(interface: str) -> str:
    """The name of the sysctl ``accept_ra`` of an interface."""
    return f"net.ipv6.conf.{interface.replace('.', '/')}.accept_ra"


def network_manager_conf(interfaces: Iterable[str]) -> str:
    """A file for NetworkManager.conf(5) that adds to the unmanaged devices of other files."""
    return f"{HEADER}[keyfile]\nunmanaged-devices+={';'.join(f'interface-name:{name}' for name in interfaces)}\n"


def with_hosts(hosts: str, entries: Mapping[str, str], *, complete: bool) -> str:
    """The text of hosts(5) with these entries in the block of the collection.

    Args:
        hosts: the current text.
        entries: addresses by name.
        complete: remove all other entries from the block.
    """
    before, begin, rest = hosts.partition(HOSTS_BEGIN)
    block, _end, after = rest.partition(HOSTS_END)
    if not begin and before and not before.endswith("\n"):
        before += "\n"
    kept = {} if complete else {name: row[0] for row in map(str.split, block.splitlines()) for name in row[1:]}
    names = {**kept, **entries}
    lines = "".join(f"{address} {name}\n" for name, address in sorted(names.items()))
    return f"{before}{HOSTS_BEGIN}{lines}{HOSTS_END}{after}"


def permissive_selinux(config: str) -> str:
    """The text of /etc/selinux/config (selinux(8)) with permissive instead of enforcing."""
    return re.sub(r"(?m)^(\s*SELINUX\s*=\s*)enforcing\b", r"\1permissive", config)


def modules_conf(names: list[str]) -> str:
    """A file for modules-load.d(5)."""
    return HEADER + "".join(f"{name}\n" for name in sorted(names))


def alternative_in_use(query: str) -> tuple[str | None, list[str]]:
    """The current value and the choices, from ``update-alternatives --query`` (update-alternatives(1))."""
    current, choices = None, []
    for line in query.splitlines():
        key, _separator, value = line.partition(": ")
        if key == "Value":
            current = value.strip()
        elif key == "Alternative":
            choices.append(value.strip())
    return current, choices
