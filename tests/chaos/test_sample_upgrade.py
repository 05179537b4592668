# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade is interrupted at a sample of points."""

from __future__ import annotations

import pytest
from chaos_states import STACKED
from operations import Upgrade
from sample_points import expect_completion

pytestmark = pytest.mark.state(STACKED, older=True)


def test_next_run_completes_an_interrupted_upgrade() -> None:
    expect_completion(Upgrade())
