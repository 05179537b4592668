# SPDX-License-Identifier: GPL-3.0-or-later
"""Applications on three control planes, two workers and two load balancers."""

import contextlib

import pytest
from support import KUBECONFIG, answers, playbook, succeed


@pytest.fixture(scope="session", autouse=True)
def cluster(boot, keeps_lab):
    if not (keeps_lab and KUBECONFIG.exists() and answers()):
        boot()
        succeed(playbook())


@pytest.fixture
def undo():
    with contextlib.ExitStack() as stack:
        yield stack.callback
