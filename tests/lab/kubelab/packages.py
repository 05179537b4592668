# SPDX-License-Identifier: GPL-3.0-or-later
"""The packages of this machine that the lab needs, and Debian's repositories."""

from __future__ import annotations

import platform
import re
import shutil
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path

from . import progress, shell
from .errors import LabError
from .settings import SUITE

TOOLS = {
    "mmdebstrap": "mmdebstrap",
    "systemd-nspawn": "systemd-container",
    "ip": "iproute2",
    "iptables": "iptables",
    "ssh": "openssh-client",
    "gpg": "gnupg",
    "nsenter": "util-linux",
    "journalctl": "systemd",
}
"""By command, its Debian package."""

VIRTUAL_TOOLS = {
    "mmdebstrap": "mmdebstrap",
    "mke2fs": "e2fsprogs",
    "qemu-img": "qemu-utils",
    "qemu-system-x86_64": "qemu-system-x86",
    "ssh": "openssh-client",
}
"""The same for the virtual machine."""

VAGRANT_TOOLS = {
    "mmdebstrap": "mmdebstrap",
    "mke2fs": "e2fsprogs",
    "qemu-img": "qemu-utils",
    "qemu-system-x86_64": "qemu-system-x86",
    "vagrant": "vagrant-libvirt",
    "libvirtd": "libvirt-daemon-system",
    "dnsmasq": "dnsmasq-base",
}
"""The same for machines of Vagrant."""

UNKNOWN = "(none)"
_known: dict[str, str] = {}


def install_missing(log: Path, tools: Mapping[str, str] | None = None) -> None:
    """Install missing tools on this machine, by default those in ``TOOLS``."""
    missing = sorted({package for command, package in (tools or TOOLS).items() if not shutil.which(command)})
    if not missing:
        return
    if not shutil.which("apt-get"):
        raise LabError(
            "this machine",
            found=f"no apt-get, and no {', no '.join(missing)}",
            expected="Debian 12 or 13",
            do="run the lab on such a machine",
        )
    with progress.step(f"install {' '.join(missing)}"):
        refresh(log)
        shell.run(["apt-get", "install", "--yes", "--no-install-recommends", *missing], log)


def refresh(log: Path) -> None:
    """Fetch the package lists."""
    shell.run(["apt-get", "update"], log)


def candidates(names: Iterable[str], log: Path) -> dict[str, str]:
    """By package name, the version that apt would install, or UNKNOWN.

    The result is cached. Each call of apt takes a second, so pass many names at once.
    On another release than the lab's, they are not those of the hosts, and only decide when the cache is renewed.
    """
    if new := set(names) - _known.keys():
        _known.update(_ask(new))
        if UNKNOWN in _known.values():
            refresh(log)
            _known.update(_ask(new))
    return {name: _known[name] for name in names}


def _ask(names: Iterable[str]) -> dict[str, str]:
    text = shell.output(["env", "LC_ALL=C", "apt-cache", "policy", *names])
    return dict.fromkeys(names, UNKNOWN) | dict(re.findall(r"^(\S+):\n.*\n  Candidate: (\S+)", text, re.MULTILINE))


@cache
def debian_sources(suite: str = SUITE) -> list[str]:
    """The package sources of this machine in the one-line format, also for another Debian release.

    Empty if this machine does not run Debian.
    """
    own = platform.freedesktop_os_release().get("VERSION_CODENAME", SUITE)
    fields = "$(REPO_URI)|$(CODENAME)|$(ORIGIN)|$(COMPONENT)|$(SIGNED_BY)"
    lines = []
    for target in shell.output(["apt-get", "indextargets", "--format", fields, "Created-By: Packages"]).splitlines():
        uri, release, origin, component, keyring = target.split("|")
        if origin == "Debian" and release.startswith(own) and component == "main":
            if uri.startswith("mirror+file:"):  # as on cloud images. Hosts do not have this file.
                uri = re.findall(r"(?m)^\w+:\S+", Path(uri.partition(":")[2]).read_text())[0]
            keyring = keyring.replace("debian-archive-keyring.pgp", "debian-archive-keyring.gpg")  # also in Debian 12
            signed = f"[signed-by={keyring}] " if keyring.startswith("/") else ""
            lines.append(f"deb {signed}{uri} {release.replace(own, suite, 1)} {component}")
    return lines if any(f" {suite} " in line for line in lines) else []


@cache
def apt_settings() -> str:
    """The settings of this machine's apt for the access to mirrors, in the format of apt.conf."""
    wanted = re.compile(r"Acquire::(?:https?|ftp|Retries|Check-Valid-Until|Check-Date|ForceIPv4|Languages|Proxy)\b")
    lines = shell.output(["apt-config", "dump", "--no-empty"]).splitlines()
    return "".join(f"{line}\n" for line in lines if wanted.match(line))
