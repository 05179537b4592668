# SPDX-License-Identifier: GPL-3.0-or-later
"""One cluster is built, gets new nodes, and has a control plane replaced. Each run is interrupted at some points."""

from __future__ import annotations

import pytest
from points import Point
from sample_points import BUILD, REPLACE, SCALE_UP, expect_interruption
from scenarios import Build, Replace, ScaleUp
from support import lab

pytestmark = pytest.mark.state("empty")


@pytest.fixture(scope="module")
def build() -> Build:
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


@pytest.mark.parametrize("point", BUILD, ids=lambda point: point.key)
def test_interrupted_build(build: Build, point: Point) -> None:
    expect_interruption(build, point)


def test_next_run_completes_the_build(build: Build) -> None:
    build.finish()


@pytest.mark.parametrize("point", SCALE_UP, ids=lambda point: point.key)
def test_interrupted_scale_up(scale_up: ScaleUp, point: Point) -> None:
    expect_interruption(scale_up, point)


def test_next_run_completes_the_scale_up(scale_up: ScaleUp) -> None:
    scale_up.finish()


@pytest.mark.parametrize("point", REPLACE, ids=lambda point: point.key)
def test_interrupted_replacement(replace: Replace, point: Point) -> None:
    expect_interruption(replace, point)


def test_next_run_completes_the_replacement(replace: Replace) -> None:
    replace.finish()
