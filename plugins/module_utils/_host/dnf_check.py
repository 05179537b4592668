# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets dnf ask the repositories for what a host lacks. Its cache does not change."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Mapping

from . import platforms
from .container_runtimes import CONTAINERD, RUNTIMES

# The default of the role container_runtime.
DOCKER_REPOSITORY = "https://download.docker.com/linux/rhel/$releasever/$basearch/stable/"
_PATIENCE_SECONDS = 120


def unavailable(packages: Mapping[str, str]) -> dict[str, str]:
    """Like ``package_check.unavailable``, whose names and default URLs are those for apt.

    Of the host's own repositories, it asks only for the modules of the running kernel.
    """
    if not packages or not shutil.which("dnf"):
        return {}
    urls = {name: re.sub(r"/deb/$", "/rpm/", url) for name, url in packages.items() if url}
    if CONTAINERD in packages and not shutil.which(CONTAINERD):
        urls.setdefault(CONTAINERD, DOCKER_REPOSITORY)
    lacking = {name: url for name, url in urls.items() if not _is_installed(name)}
    # Everyone on the host can read arguments, so URLs with a password are left out.
    errors = {url: _failure(url) for url in {*lacking.values()} if "@" not in url}
    found = {name: f"{url} ({errors[url]})" for name, url in lacking.items() if errors.get(url)}
    for name in platforms.kernel_packages() if "kmod" in packages else ():
        done = _dnf("repoquery", "--quiet", name)
        if done and done.returncode == 0 and not done.stdout.strip():
            found[name] = ""
    return found


def _is_installed(name: str) -> bool:
    rpm = RUNTIMES[name].packages["rpm"] if name in RUNTIMES else name
    done = _run("rpm", "--query", rpm)
    return done is not None and done.returncode == 0


def _failure(url: str) -> str:
    limits = [f"--setopt=asked.{limit}" for limit in ("skip_if_unavailable=0", "timeout=5", "retries=1")]
    done = _dnf("makecache", f"--repofrompath=asked,{url}", "--repo=asked", *limits)
    if done is None or done.returncode == 0:
        return ""
    reason = re.search(r"^ +- (.+?) for \S+://", done.stderr, re.MULTILINE)
    return reason[1] if reason else done.stderr.strip().rpartition("\n")[2]


def _dnf(*arguments: str) -> subprocess.CompletedProcess[str] | None:
    with tempfile.TemporaryDirectory() as folder:
        places = [f"--setopt={name}={folder}" for name in ("cachedir", "logdir", "persistdir")]
        return _run("dnf", *arguments, *places)


def _run(*argv: str) -> subprocess.CompletedProcess[str] | None:
    """None if the program is missing or too slow."""
    environment = {**os.environ, "LC_ALL": "C"}
    try:
        # pylint: disable-next=ansible-bad-function  # run_command needs the module, which the facts do not have
        return subprocess.run(
            argv, capture_output=True, text=True, check=False, env=environment, timeout=_PATIENCE_SECONDS
        )
    except (OSError, subprocess.SubprocessError):
        return None
