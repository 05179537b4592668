# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster for the operations: three control planes with stacked etcd, two workers and two load balancers."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from small_cluster import build_and_upgrade
from support import Run, playbook, succeed


@pytest.fixture(scope="module", autouse=True)
def verbose() -> Iterator[None]:
    """Run Ansible with the highest verbosity, so that the search for secrets covers the complete output."""
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("ANSIBLE_VERBOSITY", "4")
        yield


@pytest.fixture(scope="session")
def hosts(boot: Callable[..., None]) -> None:
    """The lab's default hosts."""
    boot()


@pytest.fixture(scope="session")
def build(hosts: None) -> Run:
    return succeed(playbook("-vvvv"))


@pytest.fixture(scope="session")
def cluster(build: Run) -> None:
    """A running cluster."""


@pytest.fixture(scope="session")
def small_upgrade(hosts, tmp_path_factory):
    """The future result of ``build_and_upgrade``."""
    with ThreadPoolExecutor(1) as pool:
        yield pool.submit(build_and_upgrade, *map(tmp_path_factory.mktemp, ("release", "inventory")))


@pytest.fixture(scope="module", autouse=True)
def upgrade_beside_other_tests(request):
    """The upgrade has its own hosts. It begins late, because restarts of control planes need the processor."""
    needed = any("small_upgrade" in test.fixturenames for test in request.session.items)
    if needed and request.path.name.startswith("test_9"):
        request.getfixturevalue("small_upgrade")
