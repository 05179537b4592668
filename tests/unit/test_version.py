# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in the documentation install the present version."""

import re
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
VERSION = yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]


@pytest.mark.parametrize("page", ["README.md", "docs/install.md", "docs/awx.md"])
def test_commands_have_the_present_version(page):
    assert {*re.findall(r"kubeadm.ha(?:-ee)?[- :](\d+\.\d+\.\d+)", (ROOT / page).read_text())} == {VERSION}
