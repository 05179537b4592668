# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download Debian packages with all their dependencies. It uses the controller's apt, with separate lists."""

from __future__ import annotations

import functools
import os
import posixpath
import re
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt

from . import tools
from .artifacts import PACKAGE, Artifact, Platform
from .store import Store, sha256

SUITES = {
    "debian-12": "bookworm",
    "debian-13": "trixie",
    "ubuntu-22.04": "jammy",
    "ubuntu-24.04": "noble",
    "ubuntu-26.04": "resolute",
}
_DEBIAN_ARCHITECTURES = {"arm": "armhf", "ppc64le": "ppc64el"}


def sources(platform: Platform) -> list[str]:
    """Return the lines of a sources.list for a system's official servers."""
    suite, family = SUITES[platform.system], platform.system.partition("-")[0]
    if family == "debian":
        server = "http://deb.debian.org/debian"
        lines = [f"{server} {suite} main", f"{server} {suite}-updates main", f"{server}-security {suite}-security main"]
    else:
        server = "archive.ubuntu.com/ubuntu" if platform.architecture == "amd64" else "ports.ubuntu.com/ubuntu-ports"
        lines = [f"http://{server} {suite}{part} main universe" for part in ("", "-updates", "-security")]
    return [f"deb [signed-by=/usr/share/keyrings/{family}-archive-keyring.gpg] {line}" for line in lines]


def fetch(store: Store, platform: Platform, names: Collection[str], lines: Sequence[str]) -> None:
    """Add these packages to the store, and keep those that it has for this platform.

    Raises:
        Refusal: apt cannot download them.
    """
    wanted = [Artifact(PACKAGE, name, "", platform.architecture, platform.system) for name in sorted(names)]
    if all(map(store.has, wanted)):
        return
    all_names = sorted({*names, *store.files.get(platform.packages, {}).get("packages", ())})
    try:
        store.add(platform.packages, lambda target: _fetch(store, platform, all_names, lines, target))
    except tools.Failed as error:
        action = "The controller needs apt, and the package with the keyring of this system. Check bundle_sources."
        subject = f"packages for {platform.system} {platform.architecture}"
        problem = Problem(CLUSTER, subject, f"an error ({error})", ", ".join(all_names), action, "PackageRepository")
        raise Refusal([problem]) from error


def _fetch(store: Store, platform: Platform, names: list[str], lines: Sequence[str], target: str) -> dict[str, Any]:
    """Add the packages that the store lacks, write their index to ``target``, and return the index's entry."""
    folder = os.path.dirname(target)
    cpu = _DEBIAN_ARCHITECTURES.get(platform.architecture, platform.architecture)
    Path(folder, "sources.list").write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    Path(folder, "status").touch()  # as on a host without any package
    settings = [f"Dir::State={folder}", f"Dir::State::status={folder}/status", f"APT::Architecture={cpu}"]
    settings += [f"APT::Architectures={cpu}", "APT::Update::Error-Mode=any", "Acquire::Retries=3", "Debug::NoLocking=1"]
    options = [*apt.apart(folder), *(f"--option={setting}" for setting in settings)]
    tools.run(["apt-get", "update", *options])
    simulation = tools.run(["apt-get", "install", "--simulate", "--no-install-recommends", *options, *names])
    resolved = ["=".join(pair) for pair in re.findall(r"^Inst (\S+) \((\S+)", simulation, re.MULTILINE)]
    records = {}
    for record in tools.run(["apt-cache", "show", *options, *resolved]).strip().split("\n\n"):
        fields = dict(re.findall(r"^(Package|Version|Filename|SHA256): (\S+)$", record, re.MULTILINE))
        name = posixpath.basename(fields["Filename"])
        path = posixpath.join(posixpath.dirname(platform.packages), name)
        records[path] = (fields, record.replace(f"Filename: {fields['Filename']}", f"Filename: {name}"))
    lacking = {
        path: fields
        for path, (fields, _record) in records.items()
        if store.files.get(path, {}).get("sha256") != fields["SHA256"] or store.fault(path)
    }
    if lacking:
        pinned = [f"{fields['Package']}={fields['Version']}" for fields in lacking.values()]
        tools.run(["apt-get", "download", *options, *pinned], folder=folder)
    files = {sha256(file): file for file in Path(folder).glob("*.deb")}
    for path, fields in lacking.items():
        store.add(path, functools.partial(os.rename, files[fields["SHA256"]]))
    Path(target).write_text("".join(f"{record}\n\n" for _fields, record in records.values()), encoding="utf-8")
    return {"packages": names, "needs": sorted(records)}
