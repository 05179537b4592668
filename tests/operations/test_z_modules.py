# SPDX-License-Identifier: GPL-3.0-or-later
"""The runs of tests/e2e and tests/operations, in one session, have executed the modules."""

from __future__ import annotations

import pytest
from exercised import ELSEWHERE, RAN, UNRECORDED, other_place
from support import ROOT

MODULES = sorted(path.stem for path in (ROOT / "plugins/modules").glob("*.py"))


@pytest.mark.parametrize("module", MODULES)
def test_module_really_ran(module, keeps_lab, request):
    if keeps_lab or not any(test.path.name == "test_6_modules.py" for test in request.session.items):
        pytest.skip("needs all of tests/e2e and tests/operations in one session")
    if module not in RAN and other_place(module):
        pytest.skip(f"not in this session; see {other_place(module)}")
    assert module in RAN, (
        f"Call {module} in tests/e2e/test_6_modules.py, or name its test in tests/shared/exercised.py."
    )


def test_lists_name_only_existing_modules_and_tests():
    for path, names in (*ELSEWHERE.items(), *UNRECORDED.items()):
        assert (ROOT / path).exists()
        assert {*names} <= {*MODULES}
