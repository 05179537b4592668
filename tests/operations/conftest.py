# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings for all tests of operations."""

from __future__ import annotations

from collections.abc import Iterator

import pytest


@pytest.fixture(scope="module", autouse=True)
def verbose(lab_of_the_file: None) -> Iterator[None]:
    """Run Ansible with the highest verbosity, so that the search for secrets covers the complete output."""
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("ANSIBLE_VERBOSITY", "4")
        yield
