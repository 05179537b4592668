# SPDX-License-Identifier: GPL-3.0-or-later
"""A running cluster with the default profile, which gets the hardened one later."""

from __future__ import annotations

import pytest
from hardened import Settings, with_issuer
from support import KUBECONFIG, answers, playbook, succeed


@pytest.fixture(scope="session")
def cluster(boot, keeps_lab):
    boot()
    if not (keeps_lab and KUBECONFIG.exists() and answers()):
        succeed(playbook())


@pytest.fixture(scope="session")
def issuer(tmp_path_factory):
    with with_issuer(tmp_path_factory.mktemp("issuer")) as running:
        yield running


@pytest.fixture(scope="session")
def hardened(cluster, tmp_path_factory):
    return Settings(tmp_path_factory.mktemp("hardened"), {"cluster_security_profile": "hardened"})
