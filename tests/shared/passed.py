# SPDX-License-Identifier: GPL-3.0-or-later
"""Computes a digest of all that can affect a suite or one of its test files.

`make test-all` stores each pass with its digest, and repeats the tests when the digest changes.
A file counts unless a rule here leaves it out, so a new kind of file repeats too much rather than too little.
"""

from __future__ import annotations

import hashlib
import os
import platform
import re
import subprocess
import sysconfig
from collections.abc import Mapping
from pathlib import Path

from reach import Reach, is_followed

READ_EVERYTHING = ("unit", "lint", "types", "docs", "sanity", "release")
SHARED_TESTS = ("tests/lab/", "tests/runner/", "tests/shared/")
FIXTURES = "tests/shared/lab_fixtures.py"
NOT_ON_HOSTS = ("docs/", "changelogs/", "molecule/", ".github/", ".config/")
ALSO_READ = {
    "e2e": ("README.md",),
    "integration": ("docs/site.md", "tests/bench/"),
    "kernel": ("molecule/", ".config/molecule/"),
    "operations": ("docs/pipelines.md",),
    "production": ("docs/applications.md", "docs/manifests.md"),
    "scenarios": ("molecule/", ".config/molecule/"),
    "variants": ("tests/unit/fixtures/haproxy/", "tests/unit/fixtures/kube_vip/"),
    "virtual_ip": ("docs/site.md", "tests/unit/fixtures/keepalived/"),
}

VARIABLES = ("KUBERNETES_VERSION", "KUBERNETES_PROGRAMS", "TOPOLOGY", "STACK", "PYTEST_ADDOPTS", "UNIT_EXAMPLES")
OWN_VARIABLES = {
    "chaos": ("CHAOS_CHAIN", "CHAOS_ONLY", "CHAOS_SECONDS"),
    "etcd": ("ETCD_SEED", "ETCD_SEQUENCES", "ETCD_PROGRAMS"),
    "external": ("ETCD_RELEASES",),
    "networks": ("NETWORK_IMAGES",),
    "offline": ("ADDONS",),
    "production": ("ADDONS",),
    "systems": ("CRIO_PROGRAMS", "CONTAINERD_PROGRAMS"),
    "upgrade": ("KUBESPRAY", "CONTAINERD_PROGRAMS"),
    "virtual_ip": ("NETWORK_IMAGES",),
}


def affects(path: str, name: str) -> bool:
    """Whether a path can change the result of a suite, such as ``etcd``, or a file, such as ``e2e/test_build.py``."""
    suite, _slash, file = name.partition("/")
    if file and re.fullmatch(rf"tests/{suite}/test_\w+\.py", path):
        return path == f"tests/{name}"
    if suite in READ_EVERYTHING or path.startswith(ALSO_READ.get(suite, ())):
        return True
    if path.endswith(".md") or path.startswith(NOT_ON_HOSTS):
        return False
    if path.startswith("tests/") and path.count("/") > 1:
        return path.startswith((*SHARED_TESTS, f"tests/{suite}/"))
    return True


class Digests:
    """The digests for the files that a clone has now. They depend neither on its folder nor on the times of files."""

    def __init__(self, root: Path, environment: Mapping[str, str]) -> None:
        self._root = root
        self._environment = environment
        self._packages = sorted(path.name for path in Path(sysconfig.get_path("purelib")).glob("*.dist-info"))
        self._files: dict[str, object] = {}
        for path in sorted(self._git("ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")):
            file = root / path
            if file.is_symlink():
                self._files[path] = str(file.readlink())
            elif file.is_file():
                self._files[path] = (os.access(file, os.X_OK), hashlib.sha256(file.read_bytes()).hexdigest())
        self._reach = Reach(root, self._files)

    def paths_of(self, name: str) -> list[str]:
        """The files that can affect a suite or a test file. Of playbooks and plugins, a file gets those it can run."""
        suite, _slash, file = name.partition("/")
        paths = [path for path in self._files if affects(path, name)]
        if not file or suite in READ_EVERYTHING:
            return paths
        own_folders = (f"tests/{suite}/", *ALSO_READ.get(suite, ()))
        reached = self._reach.of([FIXTURES, *(path for path in paths if path.startswith(own_folders))])
        return [path for path in paths if path in reached or not is_followed(path)]

    def of(self, name: str) -> str:
        suite = name.partition("/")[0]
        values = [self._environment.get(one, "") for one in (*VARIABLES, *OWN_VARIABLES.get(suite, ()))]
        files = {path: self._files[path] for path in self.paths_of(name)}
        parts = [platform.python_version(), self._packages, values, files]
        if suite == "release":  # it builds the last commit
            parts.append(self._git("rev-parse", "HEAD^{tree}"))
        return hashlib.sha256(repr(parts).encode()).hexdigest()

    def _git(self, *arguments: str) -> str:
        return subprocess.check_output(["git", *arguments], cwd=self._root, text=True)
