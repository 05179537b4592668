# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether this host needs a reboot, and which packages have updates."""

from __future__ import annotations

import glob
import os
import re
import shutil
import time
from collections.abc import Iterable, Mapping

from .._common.files import read_text
from .._common.problems import some
from .._runtime.container_runtimes import CONTAINERD, RUNTIMES
from .._runtime.runtime_releases import number
from .._system.systemd import Runner

# Debian's packages create these files. The second one has their names.
REQUIRED, REQUIRED_BY = "/run/reboot-required", "/run/reboot-required.pkgs"
POSTPONED, POSTPONED_REASON = "/run/kubeadm.ha-reboot", "forced by an earlier run"
KERNELS = "/boot/vmlinuz-*"

# Packages of Kubernetes, and of runtimes whose version has to fit it. Other operations upgrade them, with their checks.
_NOT_OURS = re.compile(r"kube(adm|let|ctl)|kubernetes-cni|cri-tools|cri-o.*|docker.*|moby-.*|podman.*")
_UPDATE = re.compile(r"^Inst (\S+) \[[^]]*] \((\S+)", re.MULTILINE)


def reasons(run: Runner) -> list[str]:
    """Why this host needs a reboot; empty if it needs none.

    Args:
        run: runs a command.
    """
    found = [POSTPONED_REASON] * os.path.exists(POSTPONED)
    if os.path.exists(REQUIRED):
        packages = sorted({*(read_text(REQUIRED_BY) or "").split()})
        found.append(f"{REQUIRED}{f' ({some(packages)})' if packages else ''}")
    kernel = newer_kernel(os.uname().release, installed_kernels())
    if kernel:
        found.append(f"kernel {kernel} instead of {os.uname().release}")
    running, installed = _output(run, "systemctl", "show", "--property=Version", "--value"), _systemd(run)
    if running and installed and running != installed:
        found.append(f"systemd {installed} instead of {running}")
    return found + _red_hat(run)


def newer_kernel(running: str, installed: Iterable[str]) -> str:
    """The newest of these kernels if it is newer than the running one, or empty."""
    newest = max(installed, key=_numbers, default="")
    return newest if _numbers(newest) > _numbers(running) else ""


def updates_of_apt(simulation: str) -> dict[str, str]:
    """The new version of each package in the output of ``apt-get --simulate upgrade``, without Kubernetes."""
    return {name: version for name, version in _UPDATE.findall(simulation) if is_ours(name)}


def unconfigured(simulation: str) -> list[str]:
    """The packages in the same output whose installation has failed or was interrupted."""
    installed, configured = (re.findall(rf"^{verb} (\S+)", simulation, re.MULTILINE) for verb in ("Inst", "Conf"))
    return [name for name in configured if name not in installed and is_ours(name)]


def updates_of_dnf(listed: str) -> dict[str, str]:
    """The new version of each package in the output of ``dnf check-update``, without Kubernetes."""
    rows = [line.split() for line in listed.partition("Obsoleting Packages")[0].splitlines()]
    versions = {row[0].rpartition(".")[0]: row[1] for row in rows if len(row) == 3}
    return {name: version for name, version in versions.items() if is_ours(name)}


def is_ours(package: str) -> bool:
    """Whether a reboot may update this package."""
    return _NOT_OURS.fullmatch(package) is None


def major_upgrades(updates: Mapping[str, str], containerd: str) -> dict[str, str]:
    """The updates that would replace this release of containerd by another major version.

    Such a release may not read the configuration, or not work with the kubelet. upgrade.yml checks both.
    """
    releases = {name: number(updates[name]) for name in RUNTIMES[CONTAINERD].packages.values() if name in updates}
    major = containerd.partition(".")[0]
    return {name: release for name, release in releases.items() if major and release.partition(".")[0] != major}


def installed_kernels(pattern: str = "") -> list[str]:
    """The kernels that were installed since the boot. The boot loader may have a reason to skip an older one."""
    booted = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    paths = glob.glob(pattern or KERNELS)
    return [path.partition("vmlinuz-")[2] for path in paths if os.stat(path).st_ctime > booted]


def _numbers(version: str) -> list[int]:
    return [int(digits) for digits in re.findall(r"\d+", version)]


def _systemd(run: Runner) -> str:
    """The installed version of systemd in the form of the running one."""
    found = re.search(r"\((.+?)\)", _output(run, "systemctl", "--version"))
    return found[1] if found else ""


def _red_hat(run: Runner) -> list[str]:
    """The packages that Red Hat's program needs-restarting names, if the host has it."""
    code, output, _error = run(["needs-restarting", "-r"]) if shutil.which("needs-restarting") else (0, "", "")
    packages = re.findall(r"^\s+\* (\S+)", output, re.MULTILINE)
    return [f"needs-restarting ({some(packages)})"] if code == 1 else []


def _output(run: Runner, *command: str) -> str:
    code, output, _error = run([*command])
    return output.strip() if code == 0 else ""
