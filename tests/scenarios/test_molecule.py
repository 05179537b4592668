# SPDX-License-Identifier: GPL-3.0-or-later
"""The Molecule scenarios on the lab. `tests/kernel` runs the one for Vagrant."""

from __future__ import annotations

import subprocess
from collections.abc import Callable

import pytest
from release import upgrade_target
from support import ROOT, ansible_environment

SCENARIOS = sorted({path.parent.name for path in ROOT.glob("molecule/*/molecule.yml")} - {"vagrant"})


@pytest.mark.parametrize("name", SCENARIOS)
def test_scenario(boot: Callable[..., None], name: str) -> None:
    if name == "upgrade":
        boot("cp1")
        upgrade_target()
    subprocess.run(["molecule", "test", "--scenario-name", name], cwd=ROOT, env=ansible_environment(), check=True)
