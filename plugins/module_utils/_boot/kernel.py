# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out whether the kernel that will boot has the modules that the node uses."""

from __future__ import annotations

import glob
import os
import re
import shutil
from collections.abc import Collection, Iterator

from .._common.files import find_program, read_text
from .._common.problems import Problem, some
from .._node import reboot
from .._system import commands
from .loss import Loss

CODE = "KernelModule"
_OWN_LIST = "etc/modules-load.d/kubeadm-ha.conf"
_OF_NODES = ("overlay", "br_netfilter", "bridge", "veth", "nf_conntrack", "nf_tables", "vxlan", "ipip", "ip_vs")
_LISTS = (
    *(
        "etc/modules",
        "etc/modules-load.d/*.conf",
        "usr/lib/modules-load.d/*.conf",
        "usr/local/lib/modules-load.d/*.conf",
    ),
    "etc/sysconfig/modules/*.modules",
)
# The kernel loads the others when a program needs them.
_NOT_ON_DEMAND = "br_netfilter"


def losses(run: commands.Runner, root: str = "/") -> Iterator[Loss]:
    """Judge the host whose files are below ``root``. Containers have no kernel of their own."""
    running = os.uname().release
    release = next_release(run, running, root)
    loaded = {line.split()[0] for line in (read_text(f"{root}proc/modules") or "").splitlines()}
    needed = loaded & {*_OF_NODES, *_words(root, [_OWN_LIST])}
    missing = [name for name in sorted(needed) if not _can_load(run, name, release, root)]
    if missing:
        action = "Install the package with its modules, or allow them in /etc/modprobe.d. Or boot another kernel."
        found = f"no loadable module {some(missing)}"
        yield Loss(Problem("", f"kernel {release}", found, "those that the node uses now", action, CODE))
    if _NOT_ON_DEMAND in needed and _NOT_ON_DEMAND not in _words(root, _LISTS):
        found, action = "no entry in /etc/modules-load.d", "Pods would not reach Services. Run site.yml."
        yield Loss(Problem("", f"kernel module {_NOT_ON_DEMAND}", found, "one, as it is loaded now", action, CODE))
    if _has_ram_disk(running, root) and not _has_ram_disk(release, root):
        action = "Check the free space in /boot, and install the kernel again."
        yield Loss(Problem("", f"kernel {release}", "no initial RAM disk", "one in /boot", action, CODE))


def next_release(run: commands.Runner, running: str, root: str) -> str:
    """Return the release of the kernel that will boot. Only the Red Hat family has a program that tells it."""
    if grubby := shutil.which("grubby"):
        code, output, _error = run([grubby, "--default-kernel"])
        if code == 0 and "vmlinuz-" in output:
            return output.strip().partition("vmlinuz-")[2]
    installed = [path.partition("vmlinuz-")[2] for path in glob.glob(f"{root}boot/vmlinuz-*")]
    if running not in installed and not os.path.isdir(f"{root}lib/modules/{running}/kernel"):  # it was removed
        return reboot.newer_kernel("", installed) or running
    return reboot.newer_kernel(running, reboot.installed_kernels(f"{root}boot/vmlinuz-*")) or running


def _can_load(run: commands.Runner, name: str, release: str, root: str) -> bool:
    modprobe = find_program("modprobe") or "modprobe"
    options = [f"--dirname={root}", f"--set-version={release}", "--show-depends"]
    code, output, _error = run([modprobe, *options, name])
    return code == 0 and re.search(r"(?m)^install \S*/(false|true)\s*$", output) is None


def _words(root: str, patterns: Collection[str]) -> set[str]:
    texts = (read_text(path) or "" for pattern in patterns for path in glob.glob(root + pattern))
    return {word.replace("-", "_") for text in texts for word in re.sub(r"[#;].*", "", text).split()}


def _has_ram_disk(release: str, root: str) -> bool:
    return any(os.path.exists(f"{root}boot/{name}") for name in (f"initrd.img-{release}", f"initramfs-{release}.img"))
