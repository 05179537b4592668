# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses what runs. A name is a step (``lint``), a suite without hosts (``etcd``) or a file (``e2e/test_x.py``)."""

from __future__ import annotations

import hashlib
import re
from pathlib import Path

TESTS = Path("tests")

CHECKS = ["unit", "types"]
STEPS_IN_IDLE_TIME = ["lint", "docs", "sanity"]
"""They have no time limits, so they can wait for a processor."""
SUITES_WITHOUT_HOSTS = ["etcd", "kubeadm", "integration"]
# They share a saved cluster, which counts only for the version of Ansible that has built it.
FILES_WITH_NEWEST_ANSIBLE = ["external/test_build.py", "external/test_failover.py"]
CLUSTER_FILES_OF_CI = [
    "e2e/test_build.py",
    "operations/test_total_loss.py",
    "operations/test_upgrade.py",
    *FILES_WITH_NEWEST_ANSIBLE,
]

UNDIVIDED = [*CHECKS, *SUITES_WITHOUT_HOSTS, *STEPS_IN_IDLE_TIME]
"""`make test-all` runs each of these as a whole, and all other suites file by file."""

_USES_ANSIBLE = re.compile(
    r"from ansible\.|ansible-playbook|plugins\.(action|callback|filter|lookup)|helpers\.(ansible_core|role_variables)"
)


class UsageError(Exception):
    """The input is wrong, so nothing runs."""


def suite_of(name: str) -> str:
    return name.partition("/")[0]


def unit_files_with_ansible() -> list[str]:
    """Return the unit tests that use Ansible's controller. The others test decisions, and code that runs on hosts."""
    files = (path for path in TESTS.glob("unit/**/test_*.py") if _USES_ANSIBLE.search(path.read_text()))
    return sorted(str(path.relative_to(TESTS)) for path in files)


def select(suites: str) -> list[str]:
    """Return the names for a value of SUITES, in its order. An empty value selects everything."""
    files = sorted(str(path.relative_to(TESTS)) for path in TESTS.glob("*/**/test_*.py"))
    everything = [*UNDIVIDED, *(file for file in files if suite_of(file) not in UNDIVIDED)]
    selected = []
    for word in suites.split():
        wanted = str(Path(word)).removeprefix("tests/")
        found = [wanted] if wanted in files else [name for name in everything if suite_of(name) == wanted]
        if not found:
            known = ", ".join(sorted({suite_of(name) for name in everything}))
            raise UsageError(f"SUITES: found {word!r}, expected a test file (SUITE/test_NAME.py) or one of {known}")
        selected += found
    return list(dict.fromkeys(selected)) or everything


def part_of(names: list[str], part: str) -> list[str]:
    """Return the names in a part such as ``2/5``. Only its name decides the part of a file, so new files move none."""
    match = re.fullmatch(r"(\d+)/(\d+)", part)
    if not match or not 1 <= int(match[1]) <= int(match[2]):
        raise UsageError(f"PART: found {part!r}, expected NUMBER/PARTS with a number from 1 to PARTS, such as 2/5")
    number, parts = int(match[1]), int(match[2])
    return [name for name in names if int(hashlib.sha256(name.encode()).hexdigest(), 16) % parts == number - 1]
