# SPDX-License-Identifier: GPL-3.0-or-later
"""Each module and each playbook has a test file that runs it, and no such file depends on its place in a suite."""

import re
from pathlib import Path

from canary import WITHOUT_HOSTS
from exercised import BY_FILE, UNRECORDED

ROOT = Path(__file__).parents[2]
ONLY_READING = {"health.yml", "plan.yml", "rehearse_restore.yml"}


def test_lists_have_exactly_the_modules_and_the_playbooks_that_change_something():
    modules = {path.stem for path in ROOT.glob("plugins/modules/**/*.py")}
    playbooks = {path.name for path in ROOT.glob("playbooks/*.yml")} - ONLY_READING - set(WITHOUT_HOSTS)
    assert set().union(*BY_FILE.values(), *UNRECORDED.values()) == modules | playbooks


def test_lists_name_only_existing_tests():
    assert [path for path in (*BY_FILE, *UNRECORDED) if not (ROOT / path).exists()] == []


def test_no_file_name_sets_an_order():
    assert [path for path in ROOT.glob("tests/*/test_*.py") if re.match(r"test_(\d+|[a-z])_", path.name)] == []
