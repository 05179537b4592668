# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets apt ask the repositories for packages that a host lacks. The lists of the host do not change."""

from __future__ import annotations

import glob
import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Collection, Mapping

from . import apt, dnf_check

# Ansible's module apt first updates lists that are older than the roles allow with cache_valid_time.
_LISTS = ("/var/lib/apt/periodic/update-success-stamp", "/var/lib/apt/lists")
_VALID_SECONDS = 86400
_INDEXES = "/var/lib/apt/lists/*_Packages*"

# `apt-get update` would run hooks. On Ubuntu, one of them marks the lists of the host as updated.
_HELPER = "/usr/lib/apt/apt-helper"
_LIMITS = ("Acquire::Retries=0", "Acquire::http::Timeout=3", "APT::Sandbox::User=root")
_PATIENCE_SECONDS = "10"
_UPDATE_SECONDS = "60"
_URI = re.compile(r"^'(http\S+/InRelease)'", re.MULTILINE)
_ANSWER = re.compile(r"^Get:\d+ (\S+)", re.MULTILINE)
# "Connection timed out" comes from a server that accepted the connection, and is only slow.
_ERROR = re.compile(r"^Err:\d+ (\S+)\n  (?!Connection timed out)(.+)", re.MULTILINE)
# apt-get ends with the status 0 if a server does not answer.
_ANY_ERROR = re.compile(r"^Err:", re.MULTILINE)
_ORIGIN = re.compile(r"^ *(\S+) \| +\S+ \| +(\S+) ([^\s/]*).* Packages$", re.MULTILINE)


def unavailable(packages: Mapping[str, str], *, fetches_lists: bool = False) -> dict[str, str]:
    """Packages that are not installed, and that apt cannot install.

    Args:
        packages: names, each with the URL of its flat repository. An empty URL means the repositories of the host.
        fetches_lists: if the old lists of the host lack a package, look into new ones. This takes some seconds.

    Returns:
        By name, the repository that does not answer, with the reason. Empty if no repository has the package.
    """
    if not (shutil.which("apt-get") and os.path.exists(_HELPER)):
        return dnf_check.unavailable(packages)
    status = apt.parse_status(_run("dpkg-query", "--show", f"--showformat={apt.STATUS_FORMAT}", *packages))
    lacking = {name: url for name, url in packages.items() if name not in status}
    return _ask(lacking, fetches_lists=fetches_lists) if lacking else {}


def _ask(packages: Mapping[str, str], *, fetches_lists: bool) -> dict[str, str]:
    own = {name for name, url in packages.items() if not url}
    sources: dict[str, set[str]] = {}
    for name, url, suite in _ORIGIN.findall(_run("apt-cache", "madison", *own)):
        sources.setdefault(name, set()).add(f"{url}/dists/{suite}/InRelease" if suite else f"{url}/InRelease")
    unknown = own - sources.keys()
    if unknown:
        sources.update(dict.fromkeys(unknown, {*_URI.findall(_run("apt-get", "update", "--print-uris"))}))
    for name in packages.keys() - own:
        sources[name] = {f"{packages[name].rstrip('/')}/{file}" for file in ("InRelease", "Release")}

    answered, errors = _fetch({uri for uris in sources.values() for uri in uris})
    found = {}
    for name, uris in sources.items():
        # A repository of the host can work without this file, or with a password.
        works = {uri for uri in uris if name in own and errors.get(uri, "")[:3] in ("401", "404")}
        failed = sorted(uris & errors.keys())
        if failed and not uris & (answered | works):
            found[name] = f"{failed[0]} ({errors[failed[0]].strip(' :')})"
        elif name in unknown and _lists_are_valid():
            found[name] = ""
    if fetches_lists and unknown and not found and not _lists_are_valid():
        return dict.fromkeys(sorted(_not_in_new_lists(unknown)), "")
    return found


def _not_in_new_lists(names: set[str]) -> set[str]:
    """Update a copy of the lists. If this fails for any repository, that one may have the packages."""
    with tempfile.TemporaryDirectory() as folder:
        options = [*apt.with_copied_lists(folder), *(f"--option={limit}" for limit in _LIMITS)]
        update = _completed("timeout", _UPDATE_SECONDS, "apt-get", "update", *options)
        if update.returncode or _ANY_ERROR.search(update.stdout):
            return set()
        return names - {name for name, _url, _suite in _ORIGIN.findall(_run("apt-cache", *options, "madison", *names))}


def _fetch(uris: Collection[str]) -> tuple[set[str], dict[str, str]]:
    """The URIs that answer, and the errors of others. After some seconds, the rest is in neither."""
    # Everyone on the host can read arguments, so URIs with a password are left out.
    remote = sorted(uri for uri in uris if uri.startswith("http") and "@" not in uri)
    with tempfile.TemporaryDirectory() as folder:
        files = [word for number, uri in enumerate(remote) for word in (uri, f"{folder}/{number}", "")]
        options = [f"--option={limit}" for limit in _LIMITS]
        output = _run("timeout", _PATIENCE_SECONDS, _HELPER, *options, "download-file", *files)
    return {*uris} - {*remote} | {*_ANSWER.findall(output)}, dict(_ERROR.findall(output))


def _lists_are_valid() -> bool:
    updated = next((os.path.getmtime(path) for path in _LISTS if os.path.exists(path)), 0)
    return time.time() - updated < _VALID_SECONDS and bool(glob.glob(_INDEXES))


def _run(*argv: str) -> str:
    return _completed(*argv).stdout


def _completed(*argv: str) -> subprocess.CompletedProcess[str]:
    environment = {**os.environ, **apt.ENVIRONMENT}
    # pylint: disable-next=ansible-bad-function  # run_command needs the module, which the facts do not have
    return subprocess.run(argv, capture_output=True, text=True, check=False, env=environment)
