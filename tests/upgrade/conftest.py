# SPDX-License-Identifier: GPL-3.0-or-later
"""The version that a saved cluster is upgraded to."""

from __future__ import annotations

import pytest
from release import upgrade_target


@pytest.fixture(scope="module")
def target() -> str:
    """The lab's newest version. The running cluster still has its oldest one."""
    return upgrade_target()
