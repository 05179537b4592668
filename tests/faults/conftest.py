# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with one fault after the other. Each fault is repaired before the next.

It starts with two control planes and a worker, and grows. Each node's name is a prefix of another one.
"""

from __future__ import annotations

from collections.abc import Callable

import pytest
from faults import Cluster
from support import host


@pytest.fixture(scope="module")
def cluster(boot: Callable[..., None], tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """The cluster of the state ``TWO_CONTROL_PLANES``. The hosts cp3 and w2 run, and can join it."""
    boot("cp3", "w2")
    host("w2").check_output("hostname Node-Of-W2 && hostname > /etc/hostname")
    return Cluster(tmp_path_factory.mktemp("inventories"))
