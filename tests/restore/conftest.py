# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters that are lost and restored."""

import pytest
from restores import DEFAULT, Cluster
from support import succeed


@pytest.fixture(scope="session")
def stacked(boot, tmp_path_factory):
    """The default cluster of the lab. Each test leaves it working."""
    cluster = Cluster(tmp_path_factory.mktemp("stacked"), DEFAULT)
    boot(*cluster.hosts)
    succeed(cluster.run("site"))
    return cluster
