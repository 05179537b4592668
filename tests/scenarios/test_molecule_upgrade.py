# SPDX-License-Identifier: GPL-3.0-or-later
"""The Molecule scenario `upgrade`, which starts at the lab's oldest version."""

from __future__ import annotations

import subprocess
from collections.abc import Callable

import pytest
from release import upgrade_target
from support import ROOT, ansible_environment

pytestmark = pytest.mark.state("empty", older=True)


def test_scenario(boot: Callable[..., None]) -> None:
    boot("cp1")
    upgrade_target()  # skips the test if the lab has only one version
    subprocess.run(["molecule", "test", "--scenario-name", "upgrade"], cwd=ROOT, env=ansible_environment(), check=True)
