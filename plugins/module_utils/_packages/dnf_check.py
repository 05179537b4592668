# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let dnf ask the repositories for what a host lacks. Its cache does not change."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Mapping

from .._runtime.container_runtimes import CONTAINERD, RUNTIMES
from .._system import platforms

# The default of the role container_runtime.
DOCKER_REPOSITORY = "https://download.docker.com/linux/rhel/$releasever/$basearch/stable/"
_TIMEOUT_SECONDS = 120


def unavailable(packages: Mapping[str, str]) -> dict[str, str]:
    """Do for dnf what ``package_check.unavailable`` does for apt. The names and default URLs are those for apt.

    Of the host's own repositories, it asks only for the modules of the running kernel.
    """
    if not packages or not shutil.which("dnf"):
        return {}
    urls = {name: re.sub(r"/deb/$", "/rpm/", url) for name, url in packages.items() if url}
    if CONTAINERD in packages and not shutil.which(CONTAINERD):
        urls.setdefault(CONTAINERD, DOCKER_REPOSITORY)
    lacking = {name: url for name, url in urls.items() if not _is_installed(name)}
    # Everyone on the host can read arguments, so URLs with a password are left out.
    errors = {url: _repository_error(url) for url in {*lacking.values()} if "@" not in url}
    failures = {name: f"{url} ({errors[url]})" for name, url in lacking.items() if errors.get(url)}
    for name in platforms.kernel_packages() if "kmod" in packages else ():
        process = _dnf("repoquery", "--quiet", name)
        if process and process.returncode == 0 and not process.stdout.strip():
            failures[name] = ""
    return failures


def _is_installed(name: str) -> bool:
    rpm = RUNTIMES[name].packages["rpm"] if name in RUNTIMES else name
    process = _run("rpm", "--query", rpm)
    return process is not None and process.returncode == 0


def _repository_error(url: str) -> str:
    limits = [f"--setopt=asked.{limit}" for limit in ("skip_if_unavailable=0", "timeout=5", "retries=1")]
    process = _dnf("makecache", f"--repofrompath=asked,{url}", "--repo=asked", *limits)
    if process is None or process.returncode == 0:
        return ""
    reason = re.search(r"^ +- (.+?) for \S+://", process.stderr, re.MULTILINE)
    return reason[1] if reason else process.stderr.strip().rpartition("\n")[2]


def _dnf(*arguments: str) -> subprocess.CompletedProcess[str] | None:
    with tempfile.TemporaryDirectory() as folder:
        folder_options = [f"--setopt={name}={folder}" for name in ("cachedir", "logdir", "persistdir")]
        return _run("dnf", *arguments, *folder_options)


def _run(*argv: str) -> subprocess.CompletedProcess[str] | None:
    """Run a command, or return None if the program is missing or too slow."""
    environment = {**os.environ, "LC_ALL": "C"}
    try:
        # pylint: disable-next=ansible-bad-function  # run_command needs the module, which the facts do not have
        return subprocess.run(
            argv, capture_output=True, text=True, check=False, env=environment, timeout=_TIMEOUT_SECONDS
        )
    except (OSError, subprocess.SubprocessError):
        return None
