# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints a digest of all that can affect a suite: ``passed.py SUITE``, in the root of a clone.

`make test-all` stores the digest of each suite that has passed, and repeats the suite when the digest changes.
A file counts unless a rule here leaves it out, so a new kind of file repeats too much rather than too little.
"""

from __future__ import annotations

import hashlib
import os
import subprocess
import sys
import sysconfig
from collections.abc import Mapping
from pathlib import Path

READ_EVERYTHING = ("unit", "lint", "types", "docs", "sanity", "release")
READ_BY_ALL = ("docs/messages.md",)  # the plan takes the known codes from this page
SHARED_TESTS = ("tests/lab/", "tests/shared/")
NOT_ON_HOSTS = ("docs/", "changelogs/", "molecule/", ".github/", ".config/")
ALSO_READ = {
    "e2e": ("README.md",),
    "integration": ("docs/site.md", "tests/bench/"),
    "kernel": ("molecule/", ".config/molecule/"),
    "production": ("docs/applications.md",),
    "scenarios": ("molecule/", ".config/molecule/"),
    "variants": ("tests/unit/fixtures/haproxy/", "tests/unit/fixtures/kube_vip/"),
    "virtual_ip": ("tests/unit/fixtures/keepalived/",),
}

VARIABLES = ("KUBERNETES_VERSION", "KUBERNETES_PROGRAMS", "TOPOLOGY", "PYTEST_ADDOPTS", "UNIT_EXAMPLES")
OWN_VARIABLES = {
    "chaos": ("CHAOS_CHAIN", "CHAOS_ONLY", "CHAOS_SECONDS"),
    "etcd": ("ETCD_SEED", "ETCD_SEQUENCES"),
    "networks": ("NETWORK_IMAGES",),
    "offline": ("ADDONS",),
    "production": ("ADDONS",),
    "systems": ("CRIO_PROGRAMS",),
    "upgrade": ("KUBESPRAY",),
}


def affects(path: str, suite: str) -> bool:
    if suite in READ_EVERYTHING or path.startswith((*READ_BY_ALL, *ALSO_READ.get(suite, ()))):
        return True
    if path.endswith(".md") or path.startswith(NOT_ON_HOSTS):
        return False
    if path.startswith("tests/") and path.count("/") > 1:
        return path.startswith((*SHARED_TESTS, f"tests/{suite}/"))
    return True


def digest(root: Path, name: str, environment: Mapping[str, str]) -> str:
    """The name of suites that share a session is like ``e2e+operations``."""

    def git(*arguments: str) -> str:
        return subprocess.check_output(["git", *arguments], cwd=root, text=True)

    suites = name.split("+")
    variables = [*VARIABLES, *(one for suite in suites for one in OWN_VARIABLES.get(suite, ()))]
    packages = sorted(path.name for path in Path(sysconfig.get_path("purelib")).glob("*.dist-info"))
    parts: list[object] = [sys.version, packages, [environment.get(one, "") for one in variables]]
    if "release" in suites:  # it builds the last commit
        parts.append(git("rev-parse", "HEAD^{tree}"))
    for path in sorted(git("ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")):
        if any(affects(path, suite) for suite in suites):
            file = root / path
            if file.is_symlink():
                parts.append((path, str(file.readlink())))
            elif file.is_file():
                parts.append((path, os.access(file, os.X_OK), hashlib.sha256(file.read_bytes()).hexdigest()))
    return hashlib.sha256(repr(parts).encode()).hexdigest()


if __name__ == "__main__":
    print(digest(Path.cwd(), sys.argv[1], os.environ))
