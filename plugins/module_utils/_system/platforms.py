# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What depends on the processor, the kernel and the distribution of this host."""

from __future__ import annotations

import glob
import os
import platform
import re
import shutil

ARCHITECTURE = "{architecture}"
"""In the URL of a download, it stands for the architecture of the host."""

# By the kernel's name of a processor: its name in the downloads of Kubernetes, if that is another one.
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64", "armv7l": "arm", "armv8l": "arm"}
# From version 10 on, the Red Hat family has the modules for bridges and iptables in a package that images lack.
# The kernels of Oracle, and those with other page sizes, have other packages.
_WITH_EXTRA_MODULES = re.compile(r"\.el1[0-9][0-9_.]*\.[a-z0-9_]+$")
KERNEL_PACKAGE = "kernel-modules-extra"


def architecture() -> str:
    """Return the architecture of this host, as downloads name it."""
    return _ARCHITECTURES.get(platform.machine(), platform.machine())


def for_this_host(url: str) -> str:
    """Return the URL with this host's architecture in the place of ``ARCHITECTURE``."""
    return url.replace(ARCHITECTURE, architecture())


def kernel_packages(root: str = "") -> list[str]:
    """Return the packages with modules that the running kernel lacks.

    They have its version. Without one, dnf would install the modules of the newest kernel.
    """
    release = platform.release()
    if not _WITH_EXTRA_MODULES.search(release) or os.path.exists(f"{root}/proc/sys/net/bridge"):
        return []
    installed = glob.glob(f"{root}/lib/modules/{release}/kernel/net/bridge/br_netfilter.ko*")
    return [] if installed else [f"{KERNEL_PACKAGE}-{release}"]


def package_manager() -> str:
    """The Ansible module that installs packages on this host; ``auto`` for an unknown package manager."""
    tools = {"apt": "apt-get", "dnf": "dnf", "yum": "yum", "zypper": "zypper"}
    return next((name for name, tool in tools.items() if shutil.which(tool)), "auto")
