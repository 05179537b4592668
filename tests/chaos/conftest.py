# SPDX-License-Identifier: GPL-3.0-or-later
"""The sample's scenarios share one cluster: a build, new nodes, the replacement of a control plane, and operations."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from interruptions import require_own_lab
from operations import Settings
from scenarios import Build, Replace, ScaleUp
from support import lab, playbook, succeed


@pytest.fixture(scope="module")
def own_lab(keeps_lab: bool) -> Iterator[None]:
    """A lab for the tests of one file, removed after it."""
    require_own_lab()
    if not keeps_lab:
        lab("down")
    yield
    if not keeps_lab:
        lab("down")


@pytest.fixture(scope="module")
def build(own_lab: None) -> Build:
    scenario = Build()
    scenario.begin()
    return scenario


@pytest.fixture(scope="module")
def scale_up(build: Build) -> ScaleUp:
    """Adds nodes to the cluster from the interrupted build."""
    scenario = ScaleUp()
    scenario.use_running_cluster()
    lab("up", *scenario.new)
    return scenario


@pytest.fixture(scope="module")
def replace(scale_up: ScaleUp) -> Replace:
    """Replaces a control plane of the extended cluster."""
    scenario = Replace()
    scenario.workers = scale_up.workers
    scenario.use_running_cluster()
    return scenario


@pytest.fixture(scope="module")
def cluster(own_lab: None) -> None:
    """The cluster of the other samples, or a new one if they do not run."""
    operation = Settings()
    lab("up", *operation.hosts)
    succeed(playbook(inventory=operation.inventory))
