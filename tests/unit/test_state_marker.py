# SPDX-License-Identifier: GPL-3.0-or-later
"""pytest refuses a wrong marker ``state`` while it collects the tests, and so before it touches the lab."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

SHARED = Path(__file__).parents[1] / "shared"


def collect(folder, line):
    (folder / "test_it.py").write_text(f"import pytest\n{line}\ndef test_it(): pass\n")
    environment = os.environ | {"PYTHONPATH": str(SHARED), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "lab_fixtures", "--collect-only"]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("pytestmark = pytest.mark.state('stackd')", "found 'stackd', expected"),
        ("pytestmark = pytest.mark.state('stacked', readonly=True)", "readonly"),
        ("pytestmark = pytest.mark.state('stacked', 'hardened')", "positional arguments"),
        ("pytestmark = pytest.mark.state('stacked', bytecode=False)", "needs the state empty"),
        ("pytestmark = [pytest.mark.state('stacked'), pytest.mark.state('empty')]", "once for the whole file"),
        ("@pytest.mark.state('stacked')", "once for the whole file"),
    ],
)
def test_wrong_marker_is_refused(tmp_path, line, message):
    done = collect(tmp_path, line)
    assert done.returncode == pytest.ExitCode.USAGE_ERROR
    assert message in done.stderr


def test_right_marker_is_accepted(tmp_path):
    done = collect(tmp_path, "pytestmark = pytest.mark.state('stacked', read_only=True, older=True)")
    assert done.returncode == pytest.ExitCode.OK, done.stderr
