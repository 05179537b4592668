# SPDX-License-Identifier: GPL-3.0-or-later
"""The Molecule scenarios on the lab. `tests/kernel` runs the one for Vagrant, and the upgrade has its own file."""

from __future__ import annotations

import subprocess

import pytest
from support import ROOT, ansible_environment

pytestmark = pytest.mark.state("empty")

SCENARIOS = sorted({path.parent.name for path in ROOT.glob("molecule/*/molecule.yml")} - {"upgrade", "vagrant"})


@pytest.mark.parametrize("name", SCENARIOS)
def test_scenario(name: str) -> None:
    subprocess.run(["molecule", "test", "--scenario-name", name], cwd=ROOT, env=ansible_environment(), check=True)
