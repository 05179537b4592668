# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters that are lost and restored."""

import pytest
from restores import DEFAULT, Cluster
from support import lab, succeed


@pytest.fixture(scope="session")
def stacked(boot, tmp_path_factory):
    """The default cluster of the lab. Each test leaves it working."""
    cluster = Cluster(tmp_path_factory.mktemp("stacked"), DEFAULT)
    boot(*cluster.hosts)
    succeed(cluster.run("site"))
    return cluster


@pytest.fixture(autouse=True)
def stacked_ends_with_its_last_test(request, keeps_lab):
    """An idle cluster would take the processors from the clusters of the later tests."""
    users = [test for test in request.session.items if "stacked" in test.fixturenames]
    hosts = request.getfixturevalue("stacked").hosts if request.node in users[-1:] else ()
    yield
    if hosts and not keeps_lab:
        lab("power-off", *hosts)
