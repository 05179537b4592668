# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures that boot the lab's hosts, and markers that select tests by subject."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

import exercised
import pytest

pytest.register_assert_rewrite("secrecy")

SUBJECTS = {
    "certificates": "certificat|pki|x509|authority|expiry|kubeconfig",
    "container_runtime": "runtime|containerd|crio|docker|registry|mirror",
    "etcd": "etcd|member|quorum|learner|raft",
    "load_balancer": "load_balancer|balanc|haproxy|virtual_ip|keepalived|kube_vip",
    "network": "network|subnet|route|cni|dns",
    "packages": "package|apt|binar|program|installation",
    "snapshot": "snapshot|restore|age",
    "upgrade": "upgrade",
}
"""By marker, words in the names of tests and their files. Example: `pytest tests/unit -m load_balancer`."""

COMPLETE: dict[str, bool] = {}
"""By file, whether all its tests have run and passed."""


def pytest_configure(config: pytest.Config) -> None:
    for subject in SUBJECTS:
        config.addinivalue_line("markers", f"{subject}: tests on this subject")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        name = f"{item.path.stem}::{item.name}"
        for subject, pattern in SUBJECTS.items():
            if re.search(rf"(?:^|_|::)(?:{pattern})", name):
                item.add_marker(subject)


def pytest_deselected(items: list[pytest.Item]) -> None:
    COMPLETE.update({item.nodeid.partition("::")[0]: False for item in items})


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    COMPLETE[report.fspath] = COMPLETE.get(report.fspath, True) and report.passed


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--keep-lab", action="store_true", help="use the running lab and leave it running")


@pytest.fixture(scope="session")
def keeps_lab(request: pytest.FixtureRequest) -> bool:
    """Whether the tests use the running lab in its present state and leave it running."""
    return bool(request.config.getoption("--keep-lab"))


@pytest.fixture(scope="session")
def boot(keeps_lab: bool, pytestconfig: pytest.Config) -> Iterator[Callable[..., None]]:
    """Boots the named lab hosts, or all default hosts. The session begins and ends without hosts."""
    from support import lab  # suites without hosts do not need its dependencies

    if not keeps_lab:
        lab("down")
    yield lambda *names: lab("up", *names)
    if not keeps_lab:
        lab("down")
        if not any("::" in argument for argument in pytestconfig.args):
            exercised.expect_modules_of(path for path, complete in COMPLETE.items() if complete)
