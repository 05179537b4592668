# SPDX-License-Identifier: GPL-3.0-or-later
"""Operations are interrupted at a sample of points. Each also runs alone, such as with `-k settings`."""

from __future__ import annotations

import pytest
from chaos_states import STACKED
from operations import Upgrade
from sample_points import OPERATIONS, expect_completion
from scenarios import Operation

pytestmark = pytest.mark.state(STACKED)


@pytest.mark.parametrize("kind", [kind for kind in OPERATIONS if kind is not Upgrade], ids=lambda kind: kind.name)
def test_next_run_completes_an_interrupted_operation(kind: type[Operation]) -> None:
    expect_completion(kind())
