# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of the hardened profile."""

from __future__ import annotations

import pytest
from hardened import Settings


@pytest.fixture(scope="module")
def hardened(tmp_path_factory):
    """Runs playbooks with the profile. The state of the test file decides whether the cluster already has it."""
    return Settings(tmp_path_factory.mktemp("hardened"), {"cluster_security_profile": "hardened"})
