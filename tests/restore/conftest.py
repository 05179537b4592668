# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters that are lost and restored."""

import pytest
from restores import DEFAULT, Cluster


@pytest.fixture(scope="module")
def stacked(tmp_path_factory):
    """The cluster of a file with the state ``stacked``."""
    return Cluster(tmp_path_factory.mktemp("stacked"), DEFAULT)
