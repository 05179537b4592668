# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with an older version, in a lab with a newer one: three control planes, two workers, two load balancers."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from release import upgrade_target
from support import lab, playbook, succeed


@pytest.fixture(scope="session")
def target(boot: Callable[..., None], keeps_lab: bool) -> str:
    """The lab's newest version. The running cluster still has the version of RELEASE."""
    if not keeps_lab:
        lab("down")  # other tests have other clusters
    boot()
    version = upgrade_target()
    succeed(playbook())
    return version
