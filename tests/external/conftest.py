# SPDX-License-Identifier: GPL-3.0-or-later
"""The third cluster, which all tests share: external etcd, and a virtual IP on two load balancers."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from external import FIGURES, HOSTS, site, write_inventory
from support import CheckModeRun, Run, listing, succeed


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    if FIGURES:
        terminalreporter.section("measurements")
        for line in FIGURES:
            terminalreporter.write_line(line)


@pytest.fixture(scope="session")
def hosts(boot: Callable[..., None]) -> None:
    """The hosts of all groups."""
    boot(*HOSTS)
    write_inventory()


@pytest.fixture(scope="session")
def checked(hosts: None, keeps_lab: bool) -> CheckModeRun:
    """The build in check mode, on bare hosts."""
    if keeps_lab:
        pytest.skip("with --keep-lab, the hosts are not bare")
    before = {name: listing(name) for name in HOSTS}
    return CheckModeRun(succeed(site("--check", "--diff")), before)


@pytest.fixture(scope="session")
def build(hosts: None) -> Run:
    """The run that builds the cluster. Its high verbosity extends the search for secrets."""
    return succeed(site("-vvvv", "--diff"))


@pytest.fixture(scope="session")
def cluster(build: Run) -> None:
    """A running cluster."""
