# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of the available updates are for security, and which ones need a reboot."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator

from .._common.files import read_text
from .._common.problems import Problem, Refusal
from .._system.systemd import Runner

SCRIPTS = "/var/lib/dpkg/info"

_TAKE_EFFECT_AT_BOOT = (
    r"linux-(image|modules).*|kernel(-.*)?|(.*-)?firmware(-.*)?|(.*-)?microcode(_ctl)?|dbus.*|.*-dkms"
)
# Running pods keep the old runc. The scripts of the others restart the network, or load the firewall's rules again.
_AFFECT_PODS = r"runc|ifupdown2?|netplan\.io|nftables|ufw|firewalld|(iptables|netfilter)-(persistent|services)"
_ALWAYS_NEED_REBOOT = re.compile(f"{_TAKE_EFFECT_AT_BOOT}|{_AFFECT_PODS}")
_LIST_FILES = {"apt": ["dpkg-query", "--listfiles"], "dnf": ["rpm", "--query", "--list"]}


def needing_reboot(packages: Collection[str], manager: str, run: Runner) -> list[str]:
    """Return the installed packages whose update would disturb the running host, or would not reach it."""
    if not packages:
        return []
    loaded = _files_of_services(run)
    return [
        package
        for package in packages
        if _ALWAYS_NEED_REBOOT.fullmatch(package)
        or _asks_for_reboot(package)
        or _has_any(run([*_LIST_FILES[manager], package])[1].splitlines(), loaded)
    ]


def _files_of_services(run: Runner) -> set[str]:
    """Return the programs and libraries of systemd and of the enabled services.

    Other processes come and go, so a plan and its run would not agree on them.
    """
    units = run(["systemctl", "show", "--property=MainPID,SubState,UnitFileState", "*.service"])[1].split("\n\n")
    services = [dict(line.split("=", 1) for line in unit.splitlines()) for unit in units if unit.strip()]
    lasting = [one["MainPID"] for one in services if (one["SubState"], one["UnitFileState"]) == ("running", "enabled")]
    maps = "".join(read_text(f"/proc/{process}/maps") or "" for process in ("1", *lasting))
    return set(re.findall(r"^\S+ ..x. .*? (/\S+)", maps, re.MULTILINE))


def _has_any(files: Collection[str], loaded: Collection[str]) -> bool:
    """Packages can name a file by a folder that is a link, such as /lib."""
    names = {os.path.basename(path) for path in loaded}
    return any(os.path.realpath(path) in loaded for path in files if os.path.basename(path) in names)


def _asks_for_reboot(package: str) -> bool:
    """The script of the new version is not on the host yet, so that of the installed one stands for it."""
    return "reboot-required" in (read_text(f"{SCRIPTS}/{package}.postinst") or "")


def for_security(packages: Collection[str], manager: str, run: Runner, apt_options: Collection[str]) -> set[str]:
    """Return the packages that lack a security fix.

    Raises:
        Refusal: no repository of the host tells which updates are for security.
    """
    if manager == "dnf":
        if not run(["dnf", "--quiet", "updateinfo", "list", "--all", "--security"])[1].strip():
            raise _no_source("one with security advisories")
        listed = run(["dnf", "--quiet", "check-update", "--security"])[1]
        return {*packages} & set(re.findall(r"^(\S+)\.\w+\s", listed, re.MULTILINE))
    suites = run(["apt-get", "indextargets", "--format=$(RELEASE)", *apt_options])[1].split()
    if not any(suite.endswith("-security") for suite in suites):
        raise _no_source("a suite whose name ends with -security")
    return {package for package in packages if _lacks_fix(package, run, apt_options)}


def _lacks_fix(package: str, run: Runner, apt_options: Collection[str]) -> bool:
    """The newest version can be in another suite than the fix, which it includes."""
    installed = run(["dpkg-query", "--show", "--showformat=${Version}", package])[1]
    fixed = _security_versions(run(["apt-cache", "madison", *apt_options, package])[1])
    return any(run(["dpkg", "--compare-versions", version, "gt", installed])[0] == 0 for version in fixed)


def _security_versions(madison: str) -> Iterator[str]:
    for version, suite in re.findall(r"\| +(\S+) \| \S+ ([^/ ]+).* Packages$", madison, re.MULTILINE):
        if suite.endswith("-security"):
            yield version


def _no_source(expected: str) -> Refusal:
    action = "Add the distribution's repository for security, or install all updates with reboot_update."
    return Refusal([Problem("", "repositories", "none for security updates", expected, action, "NoSecurityUpdates")])
