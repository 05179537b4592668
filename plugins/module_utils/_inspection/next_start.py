# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what would be different after a restart of this node. ``startup`` has what would not start at all."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import subprocess
import time
from collections.abc import Collection, Iterator

from .._common import constants, yaml_text
from .._common.files import read_text
from .._common.problems import Problem
from .._load_balancer import virtual_ip_probe
from .._node import static_pods
from .._system import commands, logind, settings, sysctls, systemd
from . import kubelet_start

_FILES = {
    "kubelet": (constants.KUBELET_CONFIGURATION,),
    "containerd": ("/etc/containerd/config.toml", "/etc/containerd/conf.d/*.toml"),
    "crio": ("/etc/crio/crio.conf", "/etc/crio/crio.conf.d/*"),
}
_LOAD_BALANCERS = {"haproxy": constants.HAPROXY, "keepalived": constants.KEEPALIVED}
_READ_ONCE = ("audit-policy-file", "admission-control-config-file", "token-auth-file", "config")
_CREDENTIALS_READ_ONCE = ("kubeconfig", "service-account-signing-key-file", "etcd-cafile", "trusted-ca-file")
_SYSCTLS = ("net.ipv4.ip_forward", "net.bridge.bridge-nf-call-iptables")
_CODE = "RestartChanges"
FORMER_CREDENTIALS = "CertificateNotRenewed"


def changes(programs: Collection[str], containerd: str) -> list[Problem]:
    """Return the problems, with an empty host. See ``startup.obstacles`` for the arguments."""
    problems = [*_at_boot(), *_static_pods(), *_kube_vip()] if "kubelet" in programs else []
    if "kubelet" in programs and _delays_shutdown():
        problems += logind.missing_delay()
    for service in sorted(_FILES.keys() & {*programs}):
        with contextlib.suppress(OSError, subprocess.SubprocessError):
            problems += _service(service)
    for service in sorted(_LOAD_BALANCERS.keys() & {*programs}):
        with contextlib.suppress(OSError, subprocess.SubprocessError):
            problems += _load_balancer(service)
    if re.search(r"""(?m)^disabled_plugins = .*[."']cri[."']""", containerd):
        found, action = "cri in disabled_plugins", "No pod runs after its next start. Run site.yml."
        problems.append(Problem("", _FILES["containerd"][0], found, "an enabled plugin cri", action, "DamagedFile"))
    return problems


def _delays_shutdown() -> bool:
    """Return whether the kubelet runs with times for a shutdown, and has had the time to ask logind for them."""
    try:
        configuration = yaml_text.read(constants.KUBELET_CONFIGURATION)
    except yaml_text.Malformed:  # another check reports it
        return False
    has_times = (
        configuration.get("shutdownGracePeriod", "0s") != "0s" or "shutdownGracePeriodByPodPriority" in configuration
    )
    return has_times and static_pods.started_before("kubelet", time.time() - 10)


def _unread(program: str, subject: str) -> Problem:
    action = f"It takes effect at the next restart. Check it, and restart {program} at a time that you choose."
    return Problem("", subject, f"a change since {program} started", "what it runs with", action, _CODE)


def _unread_credentials(pod: str, path: str) -> Problem:
    action = "It still uses the former ones, which can expire earlier."
    action += " Run certificates.yml -e certificates_renew=true, which restarts it."
    return Problem("", path, f"new credentials since {pod} started", "what it runs with", action, FORMER_CREDENTIALS)


def _service(name: str) -> Iterator[Problem]:
    properties = "MainPID,ExecStart,Environment,EnvironmentFiles,DropInPaths"
    systemctl_output = commands.output("systemctl", "show", f"--property={properties}", name)
    unread = list(_changes_of_service(name, systemctl_output))
    yield from unread
    is_damaged = any(problem.code == "DamagedFile" for problem in unread)
    if unread and not is_damaged and name == "kubelet" and (obstacle := kubelet_start.obstacle(systemctl_output)):
        yield obstacle


def _load_balancer(name: str) -> Iterator[Problem]:
    """A reload keeps the process, so only systemd knows when it has last read its file."""
    path = _LOAD_BALANCERS[name]
    unit = systemd.show(lambda argv: (0, commands.output(*argv), ""), name)
    if unit.is_older_than(os.stat(path).st_mtime):
        action = (
            "It takes effect at the next reload or restart. Run site.yml, which writes the file from the inventory."
        )
        yield Problem("", path, f"a change since {name} read it", "what it runs with", action, _CODE)


def _changes_of_service(name: str, systemctl_output: str) -> Iterator[Problem]:
    unit = dict(line.partition("=")[::2] for line in systemctl_output.splitlines())
    pid = int(unit.get("MainPID", 0))
    running = os.readlink(f"/proc/{pid}/exe")
    for path in re.findall(r"\bpath=(/\S+)", unit.get("ExecStart", "")):
        if not os.path.exists(path):
            yield Problem(
                "", path, "no file", f"one, without which {name} cannot start", "Run site.yml.", "MissingFiles"
            )
        elif not os.access(path, os.X_OK):
            found, expected = "a file that is not executable", f"one with which {name} starts again"
            yield Problem("", path, found, expected, f"Run `chmod 755 {path}`.", "DamagedFile")
        elif running.endswith(" (deleted)"):
            yield _unread(name, path)
    files = [*_FILES[name], *re.findall(r"(?m)^EnvironmentFiles=(\S+)", systemctl_output)]
    # site.yml writes its own drop-in of the kubelet without a restart, with the same meaning as before.
    files += [path for path in unit.get("DropInPaths", "").split() if not path.endswith("/10-kubeadm.conf")]
    for path in (path for pattern in files for path in sorted(glob.glob(pattern))):
        if _changed_since_start(path, pid):
            yield _unread(name, path)


def _changed_since_start(path: str, pid: int) -> bool:
    try:
        ticks = int((read_text(f"/proc/{pid}/stat") or "").rpartition(")")[2].split()[19])
        changed_at = os.stat(path).st_mtime
    except (OSError, IndexError):  # the process has ended, or the file is missing
        return False
    started_at = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")
    return changed_at > started_at + 2


def _static_pods() -> Iterator[Problem]:
    for pod in static_pods.NAMES:
        manifest = read_text(f"{constants.MANIFESTS}/{pod}.yaml") or ""
        if not manifest:
            continue
        pids = [pid for pid, _flags in static_pods.processes(pod) if static_pods.is_trusted(pid, pod)]
        for flag, value in static_pods.flags_of(manifest).items():
            if flag not in (*_READ_ONCE, *_CREDENTIALS_READ_ONCE):
                continue
            path = static_pods.host_path_of(manifest, value)
            if any(_changed_since_start(path, pid) for pid in pids):
                yield _unread(pod, path) if flag in _READ_ONCE else _unread_credentials(pod, path)


def _kube_vip() -> Iterator[Problem]:
    if manifest := read_text(virtual_ip_probe.KUBE_VIP_MANIFEST):
        from .._load_balancer import kube_vip  # most hosts have none, and need not compile it

        path = static_pods.host_path_of(manifest, constants.ADMIN_CONF)
        if any(_changed_since_start(path, pid) for pid in kube_vip.processes()):
            yield _unread_credentials(kube_vip.POD, path)


def _at_boot() -> Iterator[Problem]:
    enabled = {name: 1 for name in _SYSCTLS if read_text(settings.sysctl_path(name)) == "1\n"}
    for name, value, path in settings.undone_sysctls(enabled, sysctls.files()):
        action = "Pods lose their network after a reboot. Remove it from this file."
        yield Problem("", f"sysctl {name}", f"{value} in {path}", "1, as now", action, "SysctlOverride")
    fstab = re.sub(r"(?m)^.*\bnoauto\b.*$", "", read_text("/etc/fstab") or "")
    is_allowed = (yaml_text.load_if_valid(read_text(constants.KUBELET_CONFIGURATION)) or {}).get("failSwapOn") is False
    if settings.without_swap(fstab) != fstab and not is_allowed:
        action = "The kubelet does not start with swap. Remove the entry before the next reboot."
        yield Problem("", "/etc/fstab", "an entry for swap", "none", action, "Swap")
